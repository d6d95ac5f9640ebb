"""Types and process statistics that both engines share."""

import os
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

CORES = len(os.sched_getaffinity(0))


class BenchError(Exception):
    """A job failed or timed out. The benchmark reports this and continues."""


class Run(TypedDict):
    """One timed run over a backlog."""

    seconds: float
    cpu_seconds: float
    peak_mb: float
    rows: int  # in the final result
    changes: int  # that the sink received


@dataclass(frozen=True)
class Sample:
    """The progress of a sink (a row count, or a timestamp in milliseconds) at a time.monotonic() reading."""

    time: float
    progress: int


def peak_resident_mb(pid: int) -> float:
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("VmHWM:"):
            return int(line.split()[1]) / 1024
    raise BenchError("the process has exited")


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    user, system = int(fields[11]), int(fields[12])
    return (user + system) / os.sysconf("SC_CLK_TCK")

"""The contents of results.json."""

from typing import TypedDict

from changelog import Answer
from measurement import Run
from steady import Latency


class Parameters(TypedDict):
    """Results can be merged only if these are equal."""

    machine: str
    events: int
    check_events: int
    rate: int
    steady_seconds: float


class BacklogResult(TypedDict, total=False):
    version: str
    answer: Answer
    runs: list[Run]
    error: str


class SteadyResult(TypedDict, total=False):
    version: str
    runs: list[dict[str, Latency]]
    error: str


class Results(TypedDict):
    """The measurements, by query and then by engine."""

    parameters: Parameters
    backlog: dict[str, dict[str, BacklogResult]]
    steady: dict[str, dict[str, SteadyResult]]

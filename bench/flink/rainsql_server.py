"""Runs the queries of queries/nexmark as jobs in a private `rainsql serve`."""

import http.client
import json
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from measurement import BenchError, cpu_seconds, peak_resident_mb

QUERIES = Path(__file__).resolve().parents[2] / "queries/nexmark"
POLL_SECONDS = 0.005


def query_text(name: str) -> str:
    """Returns a query without its semicolon, so that verbs can be appended."""
    return (QUERIES / f"{name}.rql").read_text().rstrip().removesuffix(";")


class Server:
    """A client of a server that runs at most one job."""

    def __init__(self, pid: int, port: int, timeout: float) -> None:
        self.pid = pid
        self.timeout = timeout
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
        self.sources = (QUERIES / "follow.rql").read_text()

    def request(self, method: str, path: str, body: str | None = None) -> tuple[int, bytes]:
        try:
            self.connection.request(method, path, body and body.encode())
            response = self.connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            raise BenchError(f"{method} {path}: {error!r}") from error

    def query(self, text: str) -> list[dict[str, Any]]:
        status, body = self.request("POST", "/query", text)
        if status != http.client.OK:
            raise BenchError(json.loads(body)["error"])
        return [json.loads(line) for line in body.splitlines()]

    def read_file(self, name: str) -> bytes:
        """Returns the committed contents of a file in the store, which are empty before the first commit."""
        status, body = self.request("GET", f"/files/{name}")
        if status == http.client.NOT_FOUND:
            return b""
        if status != http.client.OK:
            raise BenchError(json.loads(body)["error"])
        return body

    def read_output(self, name: str) -> bytes:
        """Returns the output of a finished job, which must have written something."""
        if contents := self.read_file(name):
            return contents
        raise BenchError(f"the job was drained without writing {name}")

    def column_names(self, query: str) -> list[str]:
        return [column["column_name"] for column in self.query(f"{self.sources} DESCRIBE (\n{query})")]

    def start_job(self, query: str) -> None:
        self.query(f"{self.sources} CREATE JOB bench AS\n{query}")

    def run_job(self, query: str) -> dict[str, float]:
        """Runs a job until it has read all files and closed its windows, and returns what that cost."""
        start, cpu_before = time.monotonic(), cpu_seconds(self.pid)
        self.query(f"{self.sources} CREATE JOB bench AS\n{query}; DROP JOB bench DRAIN")
        # DRAIN returns immediately. The job disappears once its last epoch has committed.
        while jobs := self.query("SHOW JOBS"):
            elapsed = time.monotonic() - start
            if jobs[0]["status"] == "failing":
                raise BenchError(jobs[0]["reason"])
            if elapsed > self.timeout:
                raise BenchError(f"timed out after {self.timeout:g} s")
            time.sleep(max(POLL_SECONDS, elapsed / 200))
        return {
            "seconds": time.monotonic() - start,
            "cpu_seconds": cpu_seconds(self.pid) - cpu_before,
            "peak_mb": peak_resident_mb(self.pid),
        }


@contextmanager
def serve(binary: Path, inputs: Path, timeout: float) -> Iterator[Server]:
    """Starts a server in the directory of the input files, with an empty store on the same disk."""
    with tempfile.TemporaryDirectory(dir=inputs.parent, prefix="rainsql-") as scratch:
        log = Path(scratch, "log")
        command = [str(binary), "serve", "--listen", "127.0.0.1:0", "--data", f"{scratch}/store"]
        with log.open("w") as output:
            process = subprocess.Popen(command, cwd=inputs, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        try:
            deadline = time.monotonic() + timeout
            while not (address := re.search(r"127\.0\.0\.1:(\d+)/", log.read_text())):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise BenchError(f"rainsql serve did not start: {log.read_text()}")
                time.sleep(POLL_SECONDS)
            yield Server(process.pid, int(address[1]), timeout)
        finally:
            process.kill()
            process.wait()

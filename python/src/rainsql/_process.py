"""Runs the binary for one script and reads its output."""

from __future__ import annotations

import io
import os
import subprocess
import sys
import tempfile
import weakref
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import cast

import pyarrow as pa
import pyarrow.ipc

from rainsql._errors import Error
from rainsql._program import program

# The binary prints plans as text even with --format arrow. An Arrow stream starts with this byte,
# which never occurs in UTF-8.
_ARROW_START = b"\xff"


class Process:
    """A running script. It is canceled when nothing refers to it."""

    def __init__(
        self, flags: Sequence[str], env: Mapping[str, str], query: str, prelude: str = "", inputs: object = None
    ) -> None:
        """Start the script and wait for its columns or its end. `inputs` is kept alive while the script runs."""
        directory = tempfile.TemporaryDirectory(prefix="rainsql-")
        self._directory = Path(directory.name)
        command = [program(), *flags, "--format", "arrow"]
        # A separate file for the prelude keeps the line numbers in error messages correct.
        for name, text in ({"session": prelude, "query": query} if prelude else {"query": query}).items():
            (self._directory / name).write_bytes(text.encode())
            command += ["-f", str(self._directory / name)]
        with (self._directory / "messages").open("wb") as messages:
            self._child = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=messages, env=os.environ | dict(env)
            )
        self._output = cast("io.BufferedReader", self._child.stdout)
        self.cancel = weakref.finalize(self, _stop, self._child, directory, inputs)
        self._reader: pa.RecordBatchReader | None = None
        self.schema = pa.schema([])
        self.plan = ""
        try:
            self._open()
        except BaseException:
            self.cancel()
            raise

    @property
    def has_rows(self) -> bool:
        """Whether the script returns rows. If not, it has already ended."""
        return self._reader is not None

    def _open(self) -> None:
        text = bytearray()
        while (ahead := self._output.peek(1)) and not ahead.startswith(_ARROW_START):
            text += self._output.read(len(ahead.partition(_ARROW_START)[0]))
        if not ahead:
            self.plan = text.decode(errors="replace")
            self._finish()
            return
        sys.stderr.write(text.decode(errors="replace"))
        try:
            self._reader = pa.ipc.open_stream(self._output)
        except (pa.ArrowInvalid, OSError):
            self._finish()
            raise
        self.schema = self._reader.schema

    def read(self) -> pa.RecordBatch | None:
        """Return the next batch, or None once the script has succeeded."""
        assert self._reader is not None
        try:
            return self._reader.read_next_batch()
        except StopIteration:
            self._finish(show_rest=True)
            return None
        except (pa.ArrowInvalid, OSError):  # the stream is cut off if the query fails
            self._finish()
            raise

    def _finish(self, *, show_rest: bool = False) -> None:
        """Wait for the end of the script, and raise its error or show its notices."""
        rest = self._output.read()
        status = self._child.wait()
        if not self.cancel.alive:
            raise Error("the query was canceled")
        messages = (self._directory / "messages").read_text(encoding="utf-8", errors="replace")
        messages = messages.replace(f"{self._directory}{os.sep}", "").strip()
        self.cancel()
        if status != 0:
            raise Error(messages or f"rainsql exited with status {status}")
        if show_rest:
            sys.stderr.write(rest.decode(errors="replace"))
        if messages:
            print(messages, file=sys.stderr)


def _stop(child: subprocess.Popen[bytes], directory: tempfile.TemporaryDirectory[str], _inputs: object) -> None:
    if child.poll() is None:
        child.kill()
        child.wait()
    if child.stdout:
        child.stdout.close()
    directory.cleanup()

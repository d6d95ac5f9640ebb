"""Connections, and the results of their queries."""

from __future__ import annotations

import io
import os
import re
import subprocess
import sys
import tempfile
import threading
import weakref
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Any, cast

import pyarrow as pa
import pyarrow.ipc

from rainsql._program import program

if TYPE_CHECKING:
    import pandas
    import polars

NAME = re.compile(r"[^\W\d]\w*")


class Error(Exception):
    """A query failed. The message is rainsql's error, including the line and column."""


class Result:
    """The rows of a query.

    The query runs as its rows are read. If the result is a stream or is larger than memory, iterate over its batches.
    To cancel the query, call `close` or leave the with statement. The other methods read all rows and cache them.
    """

    def __init__(self, process: subprocess.Popen[bytes], folder: tempfile.TemporaryDirectory[str]) -> None:
        """Take over a process that writes Arrow to its standard output."""
        assert process.stdout is not None and process.stderr is not None
        self._process, self._folder = process, folder
        self._said = b""
        self._listener = threading.Thread(target=self._listen, daemon=True)
        self._listener.start()
        self._table: pa.Table | None = None
        self._end = weakref.finalize(self, _end, process, folder)
        try:
            self._reader: Any = pa.ipc.open_stream(cast("io.IOBase", process.stdout))
        except (pa.ArrowInvalid, OSError):  # there are no rows, or an error
            self._reader = None
            self._finish()

    def _listen(self) -> None:
        assert self._process.stderr is not None
        self._said = self._process.stderr.read()

    def _finish(self) -> None:
        """Wait for the end of the query, and raise its error or show its notices."""
        code = self._process.wait()
        self._listener.join()
        said = self._said.decode(errors="replace").replace(self._folder.name + os.sep, "").strip()
        self._end()
        if code != 0:
            raise Error(said or f"rainsql exited with status {code}")
        if said:
            print(said, file=sys.stderr)

    @property
    def schema(self) -> pa.Schema:
        """The names and types of the columns."""
        if self._table is not None:
            return self._table.schema
        return self._reader.schema if self._reader is not None else pa.schema([])

    def __iter__(self) -> Iterator[pa.RecordBatch]:
        """Yield batches of rows as they arrive."""
        if self._table is not None:
            yield from self._table.to_batches()
            return
        if self._reader is None:
            return
        reader, self._reader = self._reader, None
        try:
            yield from reader
        except (pa.ArrowInvalid, OSError):  # the stream is cut off if the query fails
            self._finish()
            raise
        self._finish()

    def arrow(self) -> pa.Table:
        """Return all rows as an Arrow table."""
        if self._table is None:
            schema = self.schema
            self._table = pa.Table.from_batches(list(self), schema)
        return self._table

    def df(self) -> pandas.DataFrame:
        """Return all rows as a pandas DataFrame."""
        return self.arrow().to_pandas()

    def pl(self) -> polars.DataFrame:
        """Return all rows as a Polars DataFrame."""
        import polars

        frame = polars.from_arrow(self.arrow())
        assert isinstance(frame, polars.DataFrame)
        return frame

    def fetchall(self) -> list[tuple[Any, ...]]:
        """Return all rows as tuples."""
        columns = [column.to_pylist() for column in self.arrow().columns]
        return list(zip(*columns, strict=True))

    def close(self) -> None:
        """Cancel the query if it is still running."""
        self._reader = None
        self._end()

    def __enter__(self) -> Result:
        """Return the result, which is closed when the with statement ends."""
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """End the query."""
        self.close()

    def __repr__(self) -> str:
        """Show the first rows."""
        return str(self.arrow().slice(0, 20).to_pandas()) if self.schema.names else "no rows"

    def _repr_html_(self) -> str:
        return str(self.arrow().slice(0, 20).to_pandas().to_html()) if self.schema.names else "no rows"


def _end(process: subprocess.Popen[bytes], folder: tempfile.TemporaryDirectory[str]) -> None:
    if process.poll() is None:
        process.kill()
        process.wait()
    folder.cleanup()


class Connection:
    """A connection that runs queries either locally or on a cluster."""

    def __init__(
        self,
        address: str | None = None,
        *,
        certs: str | None = None,
        token: str | None = None,
        data: str | None = None,
        settings: Mapping[str, str] | None = None,
    ) -> None:
        """See `connect`."""
        self._cluster = address is not None
        self._flags: list[str] = []
        for flag, value in (("--connect", address), ("--certs", certs), ("--data", data)):
            if value is not None:
                self._flags += [flag, str(value)]
        for name, value in (settings or {}).items():
            self._flags += ["--set", f"{name}={value}"]
        self._token = token

    def sql(self, query: str, params: Mapping[str, object] | None = None, **tables: object) -> Result:
        """Run a query in RQL or SQL.

        `params` sets the $name parameters. Pass DataFrames and Arrow tables as keywords, or use their variable names.
        """
        return self._run(query, params or {}, tables, _variables(1))

    def _run(
        self, query: str, params: Mapping[str, object], tables: Mapping[str, object], variables: Mapping[str, object]
    ) -> Result:
        found = dict(tables)
        if self._cluster and found:
            raise Error(f"{', '.join(found)}: a cluster cannot read in-memory tables; upload them as files first")
        if not self._cluster:
            for name in set(NAME.findall(query)) - set(found):
                if _is_table(variables.get(name)):
                    found[name] = variables[name]
        folder = tempfile.TemporaryDirectory(prefix="rainsql-")
        names = Path(folder.name) / "tables"
        script = Path(folder.name) / "query"
        with names.open("w", encoding="utf-8") as lets:
            for i, (name, value) in enumerate(found.items()):
                path = Path(folder.name) / f"{i}.arrow"
                _write(value, path)
                lets.write(f"LET \"{name}\" = (FROM '{path.as_posix()}');\n")
        script.write_text(query, encoding="utf-8")
        scripts = ["-f", str(names)] if found else []
        flags = [f"--param={name}={value}" for name, value in params.items()]
        command = [program(), *self._flags, *flags, "--format", "arrow", *scripts, "-f", str(script)]
        env = dict(os.environ)
        if self._token is not None:  # arguments are visible to other users
            env["RAINSQL_TOKEN"] = self._token
        process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=env
        )
        return Result(process, folder)


def _variables(depth: int) -> dict[str, object]:
    """Return the variables of the frame that is `depth` levels above the caller."""
    frame = sys._getframe(depth + 1)
    return {**frame.f_globals, **frame.f_locals}


def _is_table(value: object) -> bool:
    if isinstance(value, pa.Table | pa.RecordBatch):
        return True
    kind = type(value)  # check the name to avoid importing either package
    return kind.__name__ == "DataFrame" and kind.__module__.split(".")[0] in ("pandas", "polars")


def _write(value: Any, path: Path) -> None:  # noqa: ANN401 - a pyarrow, pandas or Polars table
    """Write a table as an Arrow file."""
    if isinstance(value, pa.RecordBatch):
        value = pa.Table.from_batches([value])
    elif not isinstance(value, pa.Table):
        value = value.to_arrow() if hasattr(value, "to_arrow") else pa.Table.from_pandas(value, preserve_index=False)
    with pa.ipc.new_file(str(path), value.schema) as writer:
        writer.write_table(value)


def connect(
    address: str | None = None,
    *,
    certs: str | None = None,
    token: str | None = None,
    data: str | None = None,
    settings: Mapping[str, str] | None = None,
) -> Connection:
    """Return a connection.

    `address` is the HOST:PORT of a server; without it, queries run locally. `certs` and `token` authenticate you to the
    cluster, `data` is the directory of the local file store, and `settings` takes the same settings as SET.
    """
    return Connection(address, certs=certs, token=token, data=data, settings=settings)


def sql(query: str, params: Mapping[str, object] | None = None, **tables: object) -> Result:
    """Run a query on local files. See `Connection.sql`."""
    return Connection()._run(query, params or {}, tables, _variables(1))

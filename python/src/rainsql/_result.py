"""The result of a query."""

from __future__ import annotations

import html
from collections import deque
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from rainsql import _frames
from rainsql._display import Preview
from rainsql._errors import Error
from rainsql._process import Process

if TYPE_CHECKING:
    import pandas
    import polars

Row = tuple[Any, ...]
ColumnDescription = tuple[str, pa.DataType, None, None, None, None, None]

_SHOWN_ROWS = 20
_CONVERTED_ROWS = 2048  # fetchone converts this many rows to tuples at a time


class Result:
    """The rows of a query.

    The query runs as its rows are read. If the result is a stream or is larger than memory, iterate over its batches,
    which does not cache them. To cancel the query, call `close` or leave the with statement.
    """

    def __init__(self, process: Process, column_name: Callable[[str], str], *, continuous: bool) -> None:
        """Take over a process. Use `sql` to create a result."""
        self._process = process
        self._schema = pa.schema([field.with_name(column_name(field.name)) for field in process.schema])
        self._running = process.has_rows
        self._continuous = continuous and process.has_rows
        self._failure: str | None = None
        self._cache: deque[pa.RecordBatch] = deque()
        self._discarded = False  # some rows were returned without being cached
        self._cursor: int | None = None  # the index in the cache of the next batch for fetchmany
        self._offset = 0  # the next row of that batch
        self._rows: deque[Row] = deque()  # converted, but not yet fetched
        if process.plan:
            self._cache.append(pa.record_batch({"explain_key": ["plan"], "explain_value": [process.plan]}))
            self._schema = self._cache[0].schema

    @property
    def schema(self) -> pa.Schema:
        """The names and types of the columns."""
        return self._schema

    @property
    def columns(self) -> list[str]:
        """The names of the columns."""
        return self._schema.names

    @property
    def description(self) -> list[ColumnDescription] | None:
        """The columns in DB-API form, with Arrow types. It is None if the statement returns no result."""
        return [(field.name, field.type, None, None, None, None, None) for field in self._schema] or None

    @property
    def continuous(self) -> bool:
        """Whether the query follows a stream without a LIMIT, and therefore runs until it is canceled."""
        return self._continuous

    def _read(self) -> bool:
        """Add the next batch to the cache, and report whether there was one."""
        if self._failure is not None:
            raise Error(self._failure)
        if not self._running:
            return False
        try:
            batch = self._process.read()
        except BaseException as error:  # even after KeyboardInterrupt, the position in the stream is lost
            self._fail(str(error) if isinstance(error, Error) else f"the query was interrupted by {error!r}")
            raise
        if batch is None:
            self._running = False
            return False
        if batch.schema.names != self.columns:
            batch = pa.RecordBatch.from_arrays(batch.columns, schema=self._schema)
        self._cache.append(batch)
        return True

    def _fail(self, message: str) -> None:
        self._failure, self._running = self._failure or message, False
        self._process.cancel()

    def _require_all_rows(self) -> None:
        if self._discarded:
            raise Error(self._failure or "the rows that were already read are not cached; run the query again")

    def __iter__(self) -> Iterator[pa.RecordBatch]:
        """Yield batches of rows as they arrive. A second loop continues where an unfinished loop stopped."""
        if not self._running and self._failure is None and not (self._discarded and self._cache):
            self._require_all_rows()
            yield from list(self._cache)
            return
        while self._cache or self._read():
            batch = self._cache.popleft()
            self._discarded = self._discarded or batch.num_rows > 0
            self._cursor = None
            yield batch

    def arrow(self) -> pa.Table:
        """Return all rows as an Arrow table."""
        self._require_all_rows()
        while self._read():
            pass
        return pa.Table.from_batches(self._cache, self._schema)

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        """Export the rows through the Arrow C stream interface."""
        rows: Any = pa.RecordBatchReader.from_batches(self._schema, iter(self)) if self._continuous else self.arrow()
        return rows.__arrow_c_stream__(requested_schema)

    def df(self, *, date_as_object: bool = True) -> pandas.DataFrame:
        """Return all rows as a pandas DataFrame. If `date_as_object` is false, dates are `datetime64`."""
        return _frames.to_pandas(self.arrow(), date_as_object=date_as_object)

    def pl(self) -> polars.DataFrame:
        """Return all rows as a Polars DataFrame."""
        return _frames.to_polars(self.arrow())

    def fetchone(self) -> Row | None:
        """Return the next row, or None after the last row."""
        rows = self.fetchmany(1)
        return rows[0] if rows else None

    def fetchmany(self, size: int = 1) -> list[Row]:
        """Return the next `size` rows, or fewer at the end of the result."""
        while len(self._rows) < size and self._convert_rows():
            pass
        return [self._rows.popleft() for _ in range(min(size, len(self._rows)))]

    def _convert_rows(self) -> bool:
        """Convert the next rows to tuples, and report whether the result had more."""
        if self._cursor is None:
            self._require_all_rows()
            self._cursor = 0
        if self._cursor == len(self._cache) and not self._read():
            return False
        batch = self._cache[self._cursor]
        self._rows.extend(_tuples(batch.slice(self._offset, _CONVERTED_ROWS)))
        self._offset += _CONVERTED_ROWS
        if self._offset >= batch.num_rows:
            self._offset = 0
            if self._continuous:  # the cache would grow without limit
                self._cache.popleft()
                self._discarded = True
            else:
                self._cursor += 1
        return True

    def fetchall(self) -> list[Row]:
        """Return all rows as tuples. After `fetchone` or `fetchmany`, return the remaining rows."""
        if self._cursor is None:
            return _tuples(self.arrow())
        while self._convert_rows():
            pass
        return self.fetchmany(len(self._rows))

    def close(self) -> None:
        """Cancel the query if it is still running."""
        if self._running:
            self._fail("the result was closed before all of its rows were read")

    def __enter__(self) -> Result:
        """Return the result, which is closed when the with statement ends."""
        return self

    def __exit__(self, *exception: object) -> None:
        """End the query."""
        self.close()

    def show(self, *, max_rows: int = _SHOWN_ROWS) -> None:
        """Print the first rows and the number of rows."""
        preview = self._preview(max_rows)
        print(preview if isinstance(preview, str) else preview.text())

    def __repr__(self) -> str:
        """Show the first rows."""
        preview = self._preview(_SHOWN_ROWS)
        return preview if isinstance(preview, str) else preview.text()

    def _repr_html_(self) -> str:
        preview = self._preview(_SHOWN_ROWS)
        return f"<pre>{html.escape(preview)}</pre>" if isinstance(preview, str) else preview.html()

    def _preview(self, max_rows: int) -> Preview | str:
        if self._process.plan or not self.columns:
            return self._process.plan.rstrip() or "no rows"
        if self._discarded or self._failure is not None:
            return f"<rainsql.Result: {self._failure or 'the rows that were already read are not cached'}>"
        if self._continuous:
            while sum(batch.num_rows for batch in self._cache) < max_rows and self._read():
                pass
            return Preview(pa.Table.from_batches(self._cache, self._schema).slice(0, max_rows), None)
        # Read to the end: a notebook keeps its results, and a paused query would keep the store locked.
        table = self.arrow()
        return Preview(table.slice(0, max_rows), table.num_rows)


def _tuples(rows: pa.Table | pa.RecordBatch) -> list[Row]:
    return list(zip(*(column.to_pylist() for column in rows.columns), strict=True))

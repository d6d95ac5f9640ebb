"""Passes in-memory tables to the binary as Arrow files."""

from __future__ import annotations

import os
import sys
import tempfile
import weakref
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.ipc

from rainsql._errors import Error
from rainsql._result import Result

# A reader yields its rows once, and would otherwise look like an empty table to a second query.
_consumed: weakref.WeakSet[pa.RecordBatchReader] = weakref.WeakSet()


def _is_instance(value: object, package: str, *classes: str) -> bool:
    """Check for classes of an optional package without importing it."""
    module = sys.modules.get(package)
    return module is not None and isinstance(value, tuple(getattr(module, name) for name in classes))


def is_plain_frame(value: object) -> bool:
    """Report whether a value is an Arrow table or batch, or a DataFrame class from pandas or Polars itself."""
    kind = type(value)
    is_frame = kind.__name__ == "DataFrame" and kind.__module__.split(".")[0] in ("pandas", "polars")
    return is_frame or isinstance(value, pa.Table | pa.RecordBatch)


def is_table(value: object) -> bool:
    """Report whether a query can read a value as a table."""
    if isinstance(value, pa.ChunkedArray) or any(_is_instance(value, name, "Series") for name in ("pandas", "polars")):
        return False
    return (
        hasattr(type(value), "__arrow_c_stream__")
        or _is_instance(value, "pandas", "DataFrame")
        or _is_instance(value, "polars", "DataFrame", "LazyFrame")
    )


def to_arrow(name: str, value: Any) -> pa.Table:  # noqa: ANN401 - the table libraries are optional
    """Return the rows of a table. `name` appears in error messages."""
    if isinstance(value, Result):
        if value.continuous:
            raise Error(f"{name}: the result of a continuous query cannot be used as a table; define it with LET")
        return value.arrow()
    if isinstance(value, pa.RecordBatchReader):
        if value in _consumed:
            raise Error(f"{name}: an earlier query consumed this reader; use register() to read it more than once")
        _consumed.add(value)
    if _is_instance(value, "polars", "LazyFrame"):
        value = value.collect()
    try:
        if _is_instance(value, "pandas", "DataFrame"):
            return pa.Table.from_pandas(value, preserve_index=False)
        if hasattr(value, "to_arrow"):
            value = value.to_arrow()
        if isinstance(value, pa.Table):
            return value
        if is_table(value):
            return pa.RecordBatchReader.from_stream(value).read_all()
    except (pa.ArrowException, ValueError, OverflowError) as error:
        raise Error(f"{name}: cannot convert the table to Arrow: {error}") from error
    raise Error(f"{name}: expected a DataFrame, a result or an Arrow stream, not {type(value).__name__}")


def is_repeatable(value: object) -> bool:
    """Report whether a table is known to return its rows each time it is read."""
    return (
        isinstance(value, pa.Table | pa.RecordBatch | Result)
        or _is_instance(value, "pandas", "DataFrame")
        or _is_instance(value, "polars", "DataFrame", "LazyFrame")
    )


class TableFile:
    """A private temporary Arrow file, which is removed when nothing refers to it."""

    def __init__(self, table: pa.Table) -> None:
        """Write the table."""
        descriptor, name = tempfile.mkstemp(prefix="rainsql-", suffix=".arrow")
        os.close(descriptor)
        self.path = Path(name)
        weakref.finalize(self, _remove, self.path, os.getpid())
        options = pa.ipc.IpcWriteOptions(unify_dictionaries=True)
        with pa.ipc.new_file(name, table.schema, options=options) as writer:
            writer.write_table(table)


def _remove(path: Path, owner: int) -> None:
    if os.getpid() == owner:  # a forked child must not remove the files of its parent's session
        path.unlink(missing_ok=True)

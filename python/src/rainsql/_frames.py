"""Converts Arrow tables to pandas and Polars DataFrames."""

from __future__ import annotations

import datetime as dt
from typing import TYPE_CHECKING, Any

import pyarrow as pa

if TYPE_CHECKING:
    import pandas
    import polars

_DAYS_PER_MONTH = 30


def to_pandas(table: pa.Table, *, date_as_object: bool) -> pandas.DataFrame:
    """Return a pandas DataFrame."""
    import pandas

    return pandas.DataFrame({name: _series(table[name], date_as_object) for name in table.column_names})


def _series(column: pa.ChunkedArray[Any], date_as_object: bool) -> pandas.Series:
    import pandas

    kind = column.type
    if column.null_count and pa.types.is_boolean(kind):
        return column.to_pandas(types_mapper=lambda _: pandas.BooleanDtype())
    if column.null_count and pa.types.is_integer(kind):
        name = f"{'Int' if pa.types.is_signed_integer(kind) else 'UInt'}{kind.bit_width}"
        return column.to_pandas(types_mapper=lambda _: pandas.api.types.pandas_dtype(name))
    if pa.types.is_date(kind) and not date_as_object:
        return column.cast(pa.timestamp("us")).to_pandas()
    if pa.types.is_interval(kind):
        return _durations(column).to_pandas()
    return column.to_pandas()


def to_polars(table: pa.Table) -> polars.DataFrame:
    """Return a Polars DataFrame."""
    import polars

    for i, field in enumerate(table.schema):
        if pa.types.is_interval(field.type):  # Polars cannot import this type
            table = table.set_column(i, field.name, _durations(table.column(i)))
    frame = polars.from_arrow(table)
    assert isinstance(frame, polars.DataFrame)
    return frame


def _durations(intervals: pa.ChunkedArray[Any]) -> pa.ChunkedArray[Any]:
    values = [
        v and dt.timedelta(days=v.months * _DAYS_PER_MONTH + v.days, microseconds=v.nanoseconds // 1000)
        for v in intervals.to_pylist()
    ]
    return pa.chunked_array([pa.array(values, pa.duration("us"))])

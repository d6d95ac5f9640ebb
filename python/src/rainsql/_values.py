"""Converts Python values to typed SQL values."""

from __future__ import annotations

import datetime as dt
import sys
from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import NamedTuple

import pyarrow as pa

from rainsql._errors import Error
from rainsql._lexer import quote_name, quote_string

LIST_TYPES = (list, tuple, set, frozenset, range)
_MAX_DIGITS = 38


class Scalar(NamedTuple):
    """A value as text. Without a type, the text takes its type from the context, as a string literal does."""

    text: str
    type: str | None = None

    def cast(self, operand: str) -> str:
        """Return an expression that converts `operand` to the value's type."""
        return f"CAST({operand} AS {self.type})" if self.type else operand


def plain(value: object) -> object:
    """Replace a NumPy, pandas or Arrow value with its built-in equivalent."""
    if (pandas := sys.modules.get("pandas")) and (value is pandas.NA or value is pandas.NaT):
        return None
    if numpy := sys.modules.get("numpy"):
        if isinstance(value, numpy.ndarray | numpy.generic) and value.dtype.name.endswith("64[ns]"):
            value = value.astype(value.dtype.name.replace("[ns]", "[us]"))  # tolist returns nanoseconds as int
        if isinstance(value, numpy.ndarray | numpy.generic):
            return value.tolist()
    if isinstance(value, pa.Scalar):
        return value.as_py()
    for method in ("to_pylist", "to_list"):
        if hasattr(type(value), method):
            return getattr(value, method)()
    return value


def scalar(value: object) -> Scalar | None:
    """Return the text and type of a plain value, or None for NULL, bytes, a list or a struct."""
    match value:
        case _ if value is None or isinstance(value, (bytes, bytearray, memoryview, Mapping, *LIST_TYPES)):
            return None
        case bool():
            return Scalar(str(value), "BOOL")
        case int():
            return Scalar(str(int(value)), "INT") if -(2**63) <= value < 2**63 else _decimal(Decimal(value))
        case float():
            return Scalar(repr(float(value)), "FLOAT")
        case Decimal():
            return _decimal(value)
        case dt.datetime():
            return Scalar(value.isoformat(" "), "DATETIME" if value.utcoffset() is None else "TIMESTAMP")
        case dt.date():
            return Scalar(value.isoformat(), "DATE")
        case dt.timedelta():
            sign, size = ("-", -value) if value.days < 0 else ("", value)
            microseconds = size.seconds * 1_000_000 + size.microseconds
            return Scalar(f"{sign}{size.days} days {sign}{microseconds} microseconds", "INTERVAL")
    return Scalar(str(value))


def _decimal(value: Decimal) -> Scalar:
    if not value.is_finite():
        return Scalar(repr(float(value)), "FLOAT")
    scale = max(-int(value.as_tuple().exponent), 0)
    precision = max(value.adjusted() + 1, 0) + scale
    if precision > _MAX_DIGITS:
        return Scalar(repr(float(value)), "FLOAT")
    return Scalar(f"{value:f}", f"DECIMAL({precision}, {scale})")


def literal(value: object) -> str:
    """Return a constant expression for a value. Text from the value appears only inside quotes."""
    value = plain(value)
    if simple := scalar(value):
        return simple.cast(quote_string(simple.text))
    match value:
        case bytes() | bytearray() | memoryview():
            return f"unhex('{value.hex()}')"
        case _ if isinstance(value, LIST_TYPES):
            return f"([{elements(value)}])"
        case Mapping():
            if not value or not all(isinstance(key, str) and key for key in value):
                raise Error("a dict parameter must have at least one key, and its keys must be nonempty strings")
            fields = ", ".join(f"{quote_name(key)}: {literal(item)}" for key, item in value.items())
            return f"({{{fields}}})"
    return "(NULL)"


def elements(values: Iterable[object]) -> str:
    """Return literals separated by commas. Integers have no cast here, which keeps long lists fast to plan."""
    return ", ".join(str(v) if type(v) is int and abs(v) < 2**63 else literal(v) for v in values)

"""Formats the first rows of a result as text or HTML."""

from __future__ import annotations

import html
from typing import NamedTuple

import pyarrow as pa

_MAX_CELL_WIDTH = 60


class Preview(NamedTuple):
    """The rows to show. `total` is None if the query is still running."""

    head: pa.Table
    total: int | None

    def text(self) -> str:
        """Return a table with aligned columns."""
        rows = [self.head.column_names, *self._cells()]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        rows.insert(1, ["-" * width for width in widths])
        pads = [str.rjust if _is_number(kind) else str.ljust for kind in self.head.schema.types]
        lines = ["  ".join(pad(c, w) for pad, c, w in zip(pads, row, widths, strict=True)).rstrip() for row in rows]
        return "\n".join([*lines, self._footer()])

    def html(self) -> str:
        """Return an HTML table."""
        header = "".join(f"<th>{html.escape(name)}</th>" for name in self.head.column_names)
        rows = ("".join(f"<td>{html.escape(cell)}</td>" for cell in row) for row in self._cells())
        body = "".join(f"<tr>{row}</tr>" for row in rows)
        return f"<table><thead><tr>{header}</tr></thead><tbody>{body}</tbody></table><p>{self._footer()}</p>"

    def _cells(self) -> list[list[str]]:
        columns = [column.to_pylist() for column in self.head.columns]
        return [[_cell(value) for value in row] for row in zip(*columns, strict=True)]

    def _footer(self) -> str:
        shown = self.head.num_rows
        if self.total is None:
            return f"... first {shown:,} rows of a continuous query"
        if self.total > shown:
            return f"... first {shown:,} of {self.total:,} rows"
        return "1 row" if shown == 1 else f"{shown:,} rows"


def _is_number(kind: pa.DataType) -> bool:
    return pa.types.is_integer(kind) or pa.types.is_floating(kind) or pa.types.is_decimal(kind)


def _cell(value: object) -> str:
    text = "NULL" if value is None else str(value)
    if len(text) > _MAX_CELL_WIDTH:
        text = text[: _MAX_CELL_WIDTH - 3] + "..."
    return "".join(c if c.isprintable() else repr(c)[1:-1] for c in text)

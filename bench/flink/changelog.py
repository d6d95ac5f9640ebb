"""Reduces a changelog to its final rows, in a text form that is the same for both engines."""

import hashlib
import re
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import TypedDict

from measurement import BenchError

NULL = "\\N"
# Java omits zero seconds, and the engines print different numbers of fractional digits.
TIMESTAMP = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d)(?::(\d\d))?(?:\.(\d+))?Z?")

# A weight of 1 for an insertion or -1 for a deletion, and the row's values.
Change = tuple[int, list[str]]


class Answer(TypedDict):
    """A digest of a query's final rows, which does not depend on their order."""

    rows: int
    sha256: str


def normalize(value: str) -> str:
    if match := TIMESTAMP.fullmatch(value):
        return f"{match[1]}:{match[2] or '00'}.{match[3] or '':0<9}"
    return value


def save_final_rows(changes: Iterable[Change], path: Path) -> Answer:
    """Applies the changes, and writes the sorted rows to a file that can be compared with diff."""
    weights: Counter[str] = Counter()
    for weight, values in changes:
        weights["\t".join(map(normalize, values)) + "\n"] += weight
    if any(weight < 0 for weight in weights.values()):
        raise BenchError("the changelog deletes a row that it did not insert")
    text = "".join(sorted(weights.elements()))
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    return {"rows": weights.total(), "sha256": hashlib.sha256(text.encode()).hexdigest()}

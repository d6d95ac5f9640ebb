"""Binds parameter values to the placeholders of a script."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from itertools import pairwise

from rainsql._errors import Error
from rainsql._lexer import Statement, Token, quote_name, split
from rainsql._syntax import bare_columns
from rainsql._values import LIST_TYPES, Scalar, elements, literal, plain, scalar

Parameters = Mapping[str, object] | Sequence[object]

# Values that do not fit are written into the script as literals. Windows has the lowest limit on a
# command line, at 32,767 characters.
_MAX_FLAG_BYTES = 24_000

# Only an error that the binary finds during planning is followed by an excerpt of the query.
_TYPE_ERROR = re.compile(
    r"^query:(\d+):(\d+): .*\b(?:BOOL|INT|FLOAT|DECIMAL|DATE|DATETIME|TIMESTAMP|INTERVAL)\b.*\n +\d+ \| ", re.MULTILINE
)


class BoundScript:
    """A script and the values of its placeholders.

    A scalar is passed with --param and cast to its type. The flag accepts only text, so other values become literals.
    """

    def __init__(self, text: str, parameters: Parameters | None) -> None:
        """Match the parameters to the placeholders, and raise `Error` if they do not correspond."""
        self._text = text
        self.statements = split(text)
        placeholders = [token for statement in self.statements for token in statement if token.kind == "placeholder"]
        self._names, given = _match(placeholders, parameters)
        used = set(self._names.values())
        self._values = {name: plain(value) for name, value in given.items() if name in used}
        self._unused = [name for name in given if name not in used]
        self._scalars = {name: simple for name, value in self._values.items() if (simple := scalar(value))}
        self._flags = _fit_command_line(self._scalars)
        self._untyped: set[Token] = set()
        self._after_in = {b for statement in self.statements for a, b in pairwise(statement) if a.keyword == "IN"}
        self._columns = set().union(*map(bare_columns, self.statements)) if placeholders else set()

    @property
    def flags(self) -> list[str]:
        """The --param flags. They include the names of unused parameters, so that the binary warns about them."""
        values = dict.fromkeys(self._unused, "") | self._flags
        return [f"--param={name}={text}" for name, text in values.items()]

    def render(self, end: int | None = None) -> str:
        """Return the script to run with `flags`, up to the offset `end` of the original."""
        return self._substitute(0, len(self._text) if end is None else end, inline=False)

    def standalone(self, tokens: Statement) -> str:
        """Return a part of the script with its values as literals, so that it does not depend on `flags`."""
        return self._substitute(tokens[0].start, tokens[-1].end, inline=True)

    def _substitute(self, start: int, end: int, *, inline: bool) -> str:
        parts = []
        for token, name in self._names.items():
            if start <= token.start < end and name in self._values:
                parts += [self._text[start : token.start], self._expression(token, inline=inline)]
                start = token.end
        return "".join([*parts, self._text[start:end]])

    def _expression(self, token: Token, *, inline: bool) -> str:
        name = self._names[token]
        if name in self._flags and not inline:
            text = f"${name}" if token in self._untyped else self._scalars[name].cast(f"${name}")
            if text == token.text:
                return text
        elif token in self._after_in and isinstance(values := self._values[name], LIST_TYPES):
            text = f"({elements(values) or 'SELECT NULL LIMIT 0'})"
        else:
            text = literal(self._scalars[name].text if token in self._untyped else self._values[name])
            if token in self._columns:  # two equal values would otherwise yield duplicate column names
                text += f" AS {quote_name(f'${name}')}"
        # Keep the expression from merging with an adjacent word or string, as in LIMIT? or E$x.
        before, after = self._text[token.start - 1 : token.start], self._text[token.end : token.end + 1]
        return " " * bool(re.match(r"[\w']", before)) + text + " " * bool(re.match(r"[\w']", after))

    def column_name(self, name: str) -> str:
        """Remove the added casts from the name that the binary derived from a column's expression."""
        if "CAST($" in name:
            for parameter, value in self._scalars.items():
                name = name.replace(value.cast(f"${parameter}").replace(", ", ","), f"${parameter}")
        return name

    def relax(self, message: str) -> bool:
        """Remove the cast from the first scalar at a type error, and report whether there was such a scalar.

        The scalar then takes its type from the context, so that 12 can be compared with a STRING column. An
        operand of arithmetic keeps its cast, because '2.5' * 2 converts the string to an integer.
        """
        error = _TYPE_ERROR.search(message)
        if not error:
            return False
        fixed = set(self._untyped)
        for left, right in (pair for statement in self.statements for pair in pairwise(statement)):
            if {left.keyword, right.keyword} & {"+", "-", "*", "/", "%"}:
                fixed |= {left, right}
        for token, name in self._names.items():
            if name in self._scalars and self._scalars[name].type and token not in fixed:
                lines = self.render(token.end).split("\n")
                if (len(lines), len(lines[-1])) >= (int(error[1]), int(error[2])):
                    self._untyped.add(token)
                    return True
        return False


def _match(placeholders: list[Token], parameters: Parameters | None) -> tuple[dict[Token, str], dict[str, object]]:
    """Return the parameter name of each placeholder, and the values by name."""
    if parameters is None:
        parameters = {}
    if isinstance(parameters, Mapping):
        if any(token.text == "?" for token in placeholders):
            raise Error("the query has ? placeholders; pass their values as a list")
        return {token: token.text[1:] for token in placeholders}, {str(k): v for k, v in parameters.items()}
    values = plain(parameters)
    if isinstance(values, str | bytes) or not isinstance(values, Sequence):
        raise Error(f"parameters must be a list, a tuple or a dict, not {type(parameters).__name__}")
    numbers, highest = {}, 0
    for token in placeholders:
        if token.text != "?" and not token.text[1:].isdigit():
            raise Error(f"the query has the named parameter {token.text}; pass the values as a dict")
        numbers[token] = highest + 1 if token.text == "?" else int(token.text[1:])
        highest = max(highest, numbers[token])
    if highest != len(values):
        raise Error(f"wrong number of parameters: the query needs {highest}, but got {len(values)}")
    return {token: str(n) for token, n in numbers.items()}, {str(n): value for n, value in enumerate(values, 1)}


def _fit_command_line(scalars: Mapping[str, Scalar]) -> dict[str, str]:
    """Return the text of the scalars that can be passed as flags."""
    flags, room = {}, _MAX_FLAG_BYTES
    for name, value in scalars.items():
        size = len(f"--param={name}={value.text} ".encode(errors="replace"))
        if size <= room and "\0" not in value.text:
            flags[name] = value.text
            room -= size
    return flags


def merge_inserts(text: str, rows: Sequence[Parameters]) -> str | None:
    """Return one INSERT for all rows, or None if the statement must run once for each row.

    Each separate statement would start a process and commit a change.
    """
    statements = split(text)
    if len(statements) != 1 or not rows:
        return None
    keywords = [token.keyword for token in statements[0]]
    if keywords[0] != "INSERT" or "VALUES" not in keywords:
        return None
    start = keywords.index("VALUES") + 1
    head, values = statements[0][:start], statements[0][start:]
    if not values or any(token.kind == "placeholder" for token in head) or {"SELECT", "FROM"} & set(keywords):
        return None
    if any(token.kind == "word" and token.keyword != "NULL" for token in values):
        return None
    # VALUES converts each column to a common type, which could change or reject mixed values.
    types: dict[object, type] = {}
    for row in rows:
        for key, value in row.items() if isinstance(row, Mapping) else enumerate(row):
            if value is not None and types.setdefault(key, type(value)) is not type(value):
                return None
    return text[: head[-1].end] + " " + ",\n".join(BoundScript(text, row).standalone(values) for row in rows)

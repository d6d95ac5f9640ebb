"""Splits a script into statements and tokens, by the same rules as the binary's lexer."""

from __future__ import annotations

import re
from typing import NamedTuple

# A backslash never escapes a quote. An unterminated string or comment extends to the end of the
# script, so that nothing inside it is mistaken for a placeholder.
_TOKEN = re.compile(
    r"""
      (?P<comment> --[^\n]* | /\*.*?(?:\*/|\Z) )
    | (?P<string> '[^']*(?:''[^']*)*'? )
    | (?P<quoted> "[^"]*(?:""[^"]*)*"? | `[^`]*(?:``[^`]*)*`? )
    | (?P<word> [^\W\d]\w* )
    | (?P<number> \d\w* )
    | (?P<placeholder> \? | \$(?:[A-Za-z_][A-Za-z0-9_]*|[0-9]+) )
    | (?P<operator> [^\s\ufeff] )
    """,
    re.VERBOSE | re.DOTALL,
)


class Token(NamedTuple):
    """A token and its offset in the script."""

    kind: str
    text: str
    start: int

    @property
    def end(self) -> int:
        """The offset after the token."""
        return self.start + len(self.text)

    @property
    def keyword(self) -> str:
        """The token in uppercase if it is an unquoted word or an operator, and otherwise empty."""
        return self.text.upper() if self.kind in ("word", "operator") else ""

    @property
    def name(self) -> str:
        """The identifier without its quotes. It is empty if the token is not an identifier."""
        if self.kind == "quoted":
            return self.text[1:-1].replace(self.text[0] * 2, self.text[0])
        return self.text if self.kind == "word" else ""


Statement = list[Token]


def split(script: str) -> list[Statement]:
    """Return the statements of a script, without comments and semicolons."""
    statements: list[Statement] = [[]]
    for match in _TOKEN.finditer(script):
        if match[0] == ";":
            statements.append([])
        elif match.lastgroup != "comment":
            statements[-1].append(Token(str(match.lastgroup), match[0], match.start()))
    return [_mark_pattern_operators(statement) for statement in statements if statement]


def _mark_pattern_operators(statement: Statement) -> Statement:
    """Reclassify ? and $ in the PATTERN clause of MATCH_RECOGNIZE, where they are operators."""
    in_match, depth, previous = False, 0, ""
    for i, token in enumerate(statement):
        keyword = token.keyword
        in_match = in_match or keyword == "MATCH_RECOGNIZE"
        if keyword == "(" and (depth or (in_match and previous == "PATTERN")):
            depth += 1
        elif keyword == ")" and depth:
            depth -= 1
        elif token.kind == "placeholder" and depth:
            statement[i] = token._replace(kind="operator")
        previous = keyword
    return statement


def quote_name(name: str) -> str:
    """Return a quoted identifier."""
    return '"' + name.replace('"', '""') + '"'


def quote_string(text: str) -> str:
    """Return a string literal."""
    quoted = "'" + text.replace("'", "''") + "'"
    if "\0" in text:  # a script cannot contain this character
        return "E" + quoted.replace("\\", "\\\\").replace("\0", "\\x00")
    return quoted

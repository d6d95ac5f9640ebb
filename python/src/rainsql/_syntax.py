"""Finds the names that a statement defines and reads. The binary validates the statement."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from itertools import pairwise
from typing import NamedTuple

from rainsql._lexer import Statement, Token

_SESSION_STATEMENTS = [
    (re.compile(r"SET "), "setting", False),
    (re.compile(r"LET |CREATE (OR REPLACE )?TEMP(ORARY)? VIEW (PUBLIC \. )?"), "view", False),
    (re.compile(r"CREATE FUNCTION "), "function", False),
    (re.compile(r"DROP VIEW (IF EXISTS )?(PUBLIC \. )?"), "view", True),
    (re.compile(r"DROP FUNCTION (IF EXISTS )?"), "function", True),
]
_BEFORE_SOURCE = {"FROM", "JOIN", "UNION", "INTERSECT", "EXCEPT"}
_COMMANDS_WITH_SOURCE = {"DESCRIBE", "DESC", "SUMMARIZE", "COPY"}
_OTHER_CLAUSES = {
    *("SELECT", "TRANSFORM", "WHERE", "FILTER", "EXTEND", "SET", "DROP", "RENAME", "AGGREGATE", "GROUP", "SORT"),
    *("ORDER", "LIMIT", "INTO"),
}
_CLAUSES = _BEFORE_SOURCE | _OTHER_CLAUSES | {"PIVOT", "UNNEST"}
_AFTER_COLUMN = _CLAUSES | {",", ")", ";"}
_SOURCE_MODIFIERS = {"ALL", "DISTINCT", "BY", "NAME", "LATERAL", "TABLE", "PUBLIC", "."}
_BEFORE_TARGET_TABLE = {"CREATE", "REPLACE", "TEMP", "TEMPORARY", "UNLOGGED", "DROP", "ALTER", "TRUNCATE"}
_FUNCTIONS_WITH_FROM = {"EXTRACT", "SUBSTRING", "TRIM", "OVERLAY"}


class Target(NamedTuple):
    """The setting, view or function that a statement defines or drops."""

    kind: str
    name: str
    drops: bool


def target(statement: Statement) -> Target | None:
    """Return the part of the session that a statement changes, if any."""
    head = " ".join(token.keyword or "_" for token in statement[:9])
    for pattern, kind, drops in _SESSION_STATEMENTS:
        if match := pattern.match(head):
            name = statement[match[0].count(" ")].name
            return Target(kind, name if kind == "view" else name.lower(), drops)
    return None


def may_write(statement: Statement) -> bool:
    """Report whether a statement could change anything outside the session."""
    if changed := target(statement):
        return changed.drops
    is_query = statement[0].keyword in ("SELECT", "FROM", "WITH", "TRANSFORM")
    return not is_query or any(token.keyword in ("INTO", "EXEC", "UPDATE", "DELETE") for token in statement)


def creates_temporary_table(statement: Statement) -> bool:
    """Report whether a statement is CREATE TEMP TABLE."""
    head = " ".join(token.keyword or "_" for token in statement[:6])
    return bool(re.match(r"CREATE (OR REPLACE )?(LOCAL |GLOBAL )?TEMP(ORARY)? TABLE", head))


def is_continuous(statement: Statement, reads_stream: bool) -> bool:
    """Report whether a statement reads a stream, directly or through a view, and has no LIMIT that would end it."""
    keywords = {token.keyword for previous, token in pairwise(statement) if previous.keyword != "."}
    return (reads_stream or "FOLLOW" in keywords) and "LIMIT" not in keywords


def calls(statement: Statement) -> set[str]:
    """Return the lowercase names that are followed by a parenthesis, except a function's own name."""
    body = statement[3:] if [token.keyword for token in statement[:2]] == ["CREATE", "FUNCTION"] else statement
    return {token.name.lower() for token, after in pairwise(body) if token.name and after.keyword == "("}


def bare_columns(statement: Statement) -> set[Token]:
    """Return the tokens that form a whole item of a select list, without an alias."""
    found = set()
    clauses = [""]  # one for each open bracket
    keywords = ["", *(token.keyword for token in statement), ";"]
    for i, token in enumerate(statement):
        previous, keyword, following = keywords[i : i + 3]
        if keyword in ("(", "[", "{"):
            clauses.append("")
        elif keyword in (")", "]", "}") and len(clauses) > 1:
            clauses.pop()
        elif keyword in _CLAUSES:
            clauses[-1] = keyword
        elif clauses[-1] in ("SELECT", "TRANSFORM") and previous in (clauses[-1], ",") and following in _AFTER_COLUMN:
            found.add(token)
    return found


@dataclass
class _Scope:
    """The state of `sources` within one pair of brackets."""

    clause: str = ""
    opener: str = ""  # the keyword before the bracket
    next_cte: str = ""  # a CTE becomes visible after its body, which may read a table of the same name
    ctes: set[str] = field(default_factory=set)


def sources(statement: Statement) -> list[str]:
    """Return the names that a statement uses as tables, as opposed to columns, aliases and CTEs."""
    found: list[str] = []
    scopes = [_Scope()]
    keywords = ["", "", *(token.keyword for token in statement), ""]
    expected = False
    for i, token in enumerate(statement):
        earlier, previous, keyword, following = keywords[i : i + 4]
        scope, is_source, expected = scopes[-1], expected, False
        if keyword in ("(", "[", "{"):
            scopes.append(_Scope("FROM" if is_source else "", previous))
            expected = is_source
        elif keyword in (")", "]", "}") and len(scopes) > 1:
            if scopes.pop().opener in ("AS", "MATERIALIZED") and scopes[-1].clause == "WITH":
                scopes[-1].ctes.add(scopes[-1].next_cte)
        elif (previous == "." and not is_source) or (previous, keyword) == ("*", "EXCEPT"):
            continue
        elif (previous, keyword) in (("DELETE", "FROM"), ("MERGE", "INTO")):  # the target must be a stored table
            scope.clause = "TARGET"
        elif keyword in _BEFORE_SOURCE or (keyword == "USING" and scope.clause == "TARGET"):
            compares = previous == "DISTINCT" and earlier in ("IS", "NOT")
            if not compares and scope.opener not in _FUNCTIONS_WITH_FROM:
                scope.clause, expected = "FROM", True
        elif keyword in _OTHER_CLAUSES or (keyword == "WITH" and following != "ORDINALITY"):
            scope.clause = keyword
        elif keyword == ",":
            expected = scope.clause == "FROM"
        elif scope.clause == "WITH" and previous in ("WITH", "RECURSIVE", ","):
            scope.next_cte = token.name.lower()
        elif is_source:
            expected = keyword in _SOURCE_MODIFIERS
            if token.name and not any(token.name.lower() in outer.ctes for outer in scopes):
                found.append(token.name)
        elif keyword == "TABLE":
            expected = previous not in _BEFORE_TARGET_TABLE
        else:
            expected = i == 0 and keyword in _COMMANDS_WITH_SOURCE
    return list(dict.fromkeys(found))

"""The settings, temporary views, functions and registered tables of a connection.

Each query runs in a new process, because a long-lived process would lock the file store against all
others. The session therefore records the statements that changed it, and replays them before a query.
It replays only the definitions that the query needs, so a view of a deleted file affects no other query.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from rainsql import _syntax
from rainsql._lexer import Statement, quote_name, quote_string
from rainsql._parameters import BoundScript
from rainsql._tables import TableFile, to_arrow

_Key = tuple[str, str]  # the kind and name of a definition
_clock = itertools.count()


@dataclass(eq=False)
class Definition:
    """A statement to replay, and the definitions that its names referred to when it first ran."""

    text: str = ""
    needs: list[Definition] = field(default_factory=list)
    dropped: bool = False
    continuous: bool = False
    registered: object = None  # a table that is converted whenever a query reads it
    file: TableFile | None = None
    order: float = field(default_factory=lambda: next(_clock))


class Session:
    """The current definition of each name."""

    def __init__(self) -> None:
        """Start with no definitions."""
        self.definitions: dict[_Key, Definition] = {}

    def register(self, name: str, table: object) -> None:
        """Make a table available under a name."""
        self.definitions["view", name] = Definition(registered=table)

    def unregister(self, name: str) -> None:
        """Remove a registered table, if there is one."""
        for key, definition in _lookup(self.definitions, "view", name).items():
            if definition.registered is not None:
                self.definitions[key] = _tombstone(*key)


class Replay:
    """The definitions that one script needs, and the changes that it makes to the session."""

    def __init__(
        self,
        session: Session,
        script: BoundScript,
        tables: Mapping[str, object],
        find_variables: Callable[[str], Mapping[str, object]],
    ) -> None:
        """Resolve the names in a script, and write the in-memory tables that it reads to files."""
        self._session, self._script = session, script
        self._statements: dict[Definition, Statement] = {}
        self._before = dict(session.definitions)
        self._tables, self._find_variables = tables, find_variables
        self._files: dict[str, Definition] = {}
        self._own: list[Definition] = []
        self._needs = [definition for (kind, _), definition in self._before.items() if kind == "setting"]
        self._changes: dict[_Key, Definition] = {}
        self.continuous = False
        for statement in script.statements:
            self._add(statement)

    @property
    def prelude(self) -> str:
        """The statements to run before the script."""
        found, pending = set(self._own), list(self._needs)
        while pending:
            if (definition := pending.pop()) not in found:
                found.add(definition)
                pending += definition.needs
        return "".join(f"{d.text};\n" for d in sorted(found.difference(self._own), key=lambda d: d.order))

    def commit(self) -> None:
        """Apply the script's changes to the session. Call it once the binary has accepted the script."""
        for definition, statement in self._statements.items():
            definition.text = self._script.standalone(statement)
        self._session.definitions.update(self._changes)

    def _add(self, statement: Statement) -> None:
        target = _syntax.target(statement)
        if target and target.drops:
            self._drop(target)
            return
        needs = [definition for name in _syntax.sources(statement) for definition in self._resolve_table(name)]
        for name in _syntax.calls(statement):
            if function := self._changes.get(("function", name)) or self._before.get(("function", name)):
                needs.append(function)
        self._needs += needs
        continuous = _syntax.is_continuous(statement, any(definition.continuous for definition in needs))
        if target:
            definition = Definition(needs=needs, continuous=continuous)
            self._statements[definition] = statement
            self._define((target.kind, target.name), definition)
        else:
            self.continuous |= continuous

    def _define(self, key: _Key, definition: Definition) -> None:
        self._changes[key] = definition
        self._own.append(definition)

    def _drop(self, target: _syntax.Target) -> None:
        for key, definition in _lookup(self._before | self._changes, target.kind, target.name).items():
            if not definition.dropped:
                if key not in self._changes:  # the real definition may no longer be valid
                    self._needs.append(Definition(_stub(*key), order=definition.order - 0.5))
                self._define(key, _tombstone(*key))

    def _resolve_table(self, name: str) -> list[Definition]:
        """Search the script, the keyword arguments, the session and the variables, in that order."""
        own = _lookup(self._changes, "view", name)
        if any(not definition.dropped for definition in own.values()):
            return list(own.values())
        if given := [key for key in self._tables if key.lower() == name.lower()]:
            return [self._file(key, self._tables[key]) for key in ([name] if name in given else given)]
        known = _lookup(self._before | self._changes, "view", name)
        found = [d if d.registered is None else self._file(key[1], d.registered) for key, d in known.items()]
        if all(definition.dropped for definition in found):
            found += [self._file(key, value) for key, value in self._find_variables(name).items()]
        return found

    def _file(self, name: str, value: object) -> Definition:
        if name not in self._files:
            file = TableFile(to_arrow(name, value))
            text = f"LET {quote_name(name)} = (FROM {quote_string(file.path.as_posix())})"
            self._files[name] = Definition(text, file=file)
        return self._files[name]


def _lookup(definitions: Mapping[_Key, Definition], kind: str, name: str) -> dict[_Key, Definition]:
    """Return the exact match for a name, or else the matches that differ in case."""
    if (exact := definitions.get((kind, name))) and not exact.dropped:
        return {(kind, name): exact}
    return {key: value for key, value in definitions.items() if key[0] == kind and key[1].lower() == name.lower()}


def _stub(kind: str, name: str) -> str:
    """Return a trivial definition of a name, so that a DROP statement finds it."""
    if kind == "function":
        return f"CREATE FUNCTION {quote_name(name)}(x INT) = x"
    return f"LET {quote_name(name)} = (SELECT 1)"


def _tombstone(kind: str, name: str) -> Definition:
    """Return a definition that hides a dropped name, which may still be replayed for an older view."""
    return Definition(f"{_stub(kind, name)}; DROP {kind} {quote_name(name)}", dropped=True)

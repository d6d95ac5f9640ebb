"""Connections, which run queries in a session."""

from __future__ import annotations

import contextlib
import functools
import secrets
import sys
import weakref
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING

import pyarrow as pa

from rainsql import _syntax, _tables
from rainsql._errors import Error
from rainsql._lexer import quote_name
from rainsql._parameters import BoundScript, Parameters, merge_inserts
from rainsql._process import Process
from rainsql._result import ColumnDescription, Result, Row
from rainsql._session import Replay, Session

if TYPE_CHECKING:
    import pandas
    import polars

_MAX_RETRIES = 100  # each retry removes the cast from one parameter


class Connection:
    """A session that runs queries either locally or on a cluster."""

    def __init__(
        self,
        address: str | None = None,
        *,
        certs: str | None = None,
        token: str | None = None,
        data: str | None = None,
        settings: Mapping[str, str] | None = None,
    ) -> None:
        """See `connect`."""
        self._cluster = address is not None
        self._flags: list[str] = []
        for flag, value in (("--connect", address), ("--certs", certs), ("--data", data)):
            if value is not None:
                self._flags += [flag, str(value)]
        for name, value in (settings or {}).items():
            self._flags += ["--set", f"{name}={value}"]
        self._env = {} if token is None else {"RAINSQL_TOKEN": token}  # arguments are visible to other users
        self._session: Session | None = Session()
        self._results: weakref.WeakSet[Result] = weakref.WeakSet()
        self._executed: Result | None = None
        self._drop_temporary_tables: Callable[[], object] | None = None

    def sql(self, query: str, params: Parameters | None = None, **tables: object) -> Result:
        """Run a query in RQL or SQL.

        `params` is a list for ? and $1, or a dict for $name. Pass in-memory tables as keywords, or use their variable
        names in the query.
        """
        return self._run(query, params, tables, caller_variables())

    def execute(self, query: str, parameters: Parameters | None = None) -> Connection:
        """Run a query to its end, unless it is continuous, and return the connection for fetching the rows."""
        return self._execute(query, parameters, caller_variables())

    def executemany(self, query: str, parameters: Iterable[Parameters]) -> Connection:
        """Run a query once for each set of parameters."""
        self._discard_executed()
        variables, rows = caller_variables(), list(parameters)
        if merged := merge_inserts(query, rows):
            return self._execute(merged, None, variables)
        for row in rows:
            self._execute(query, row, variables)
        return self

    def register(self, name: str, table: object) -> Connection:
        """Make a DataFrame, a result or an Arrow stream available as a table in later queries."""
        session = self._open_session()
        self._check_local([name])
        session.register(name, table if _tables.is_repeatable(table) else _tables.to_arrow(name, table))
        return self

    def unregister(self, name: str) -> Connection:
        """Remove a table that `register` added."""
        self._open_session().unregister(name)
        return self

    @property
    def description(self) -> list[ColumnDescription] | None:
        """The columns of the last `execute`. See `Result.description`."""
        return self._executed.description if self._executed else None

    def fetchone(self) -> Row | None:
        """Return the next row of the last `execute`, or None after the last row."""
        return self._result().fetchone()

    def fetchmany(self, size: int = 1) -> list[Row]:
        """Return the next `size` rows of the last `execute`."""
        return self._result().fetchmany(size)

    def fetchall(self) -> list[Row]:
        """Return the remaining rows of the last `execute`."""
        return self._result().fetchmany(sys.maxsize)

    def arrow(self) -> pa.Table:
        """Return all rows of the last `execute` as an Arrow table."""
        return self._result().arrow()

    def df(self, *, date_as_object: bool = True) -> pandas.DataFrame:
        """Return all rows of the last `execute` as a pandas DataFrame."""
        return self._result().df(date_as_object=date_as_object)

    def pl(self) -> polars.DataFrame:
        """Return all rows of the last `execute` as a Polars DataFrame."""
        return self._result().pl()

    def close(self) -> None:
        """Cancel the connection's running queries and discard its session."""
        for result in list(self._results):
            result.close()
        self._session = self._executed = None
        if self._drop_temporary_tables:
            self._drop_temporary_tables()

    def __enter__(self) -> Connection:
        """Return the connection, which is closed when the with statement ends."""
        return self

    def __exit__(self, *exception: object) -> None:
        """Close the connection."""
        self.close()

    def _open_session(self) -> Session:
        if self._session is None:
            raise Error("the connection is closed")
        return self._session

    def _check_local(self, tables: Iterable[str]) -> None:
        if self._cluster and (names := ", ".join(tables)):
            raise Error(f"{names}: a cluster cannot read in-memory tables; upload them as files first")

    def _result(self) -> Result:
        self._open_session()
        if self._executed is None:
            raise Error("there is no result to fetch; call execute first")
        return self._executed

    def _discard_executed(self) -> None:
        self._open_session()
        if self._executed is not None:
            self._executed.close()
            self._executed = None

    def _execute(self, query: str, parameters: Parameters | None, variables: Mapping[str, object]) -> Connection:
        self._discard_executed()
        result = self._run(query, parameters, {}, variables)
        if not result.continuous:
            result.arrow()  # raises any error now, and unlocks the store
        self._executed = result
        return self

    def _run(
        self,
        query: str,
        parameters: Parameters | None,
        tables: Mapping[str, object],
        variables: Mapping[str, object],
        *,
        isolate_scripts: bool = False,
    ) -> Result:
        """Start a script. With `isolate_scripts`, it changes the session only if it contains no queries."""
        session = self._open_session()
        self._check_local(tables)
        script = BoundScript(query, parameters)
        if any(map(_syntax.creates_temporary_table, script.statements)):
            self._keep_temporary_tables()
        names = {token.name for statement in script.statements for token in statement}
        candidates = {name: variables[name] for name in names if name in variables and not self._cluster}
        replay = Replay(session, script, tables, functools.partial(self._find_variables, candidates))
        process = self._start(script, replay)
        if not isolate_scripts or all(map(_syntax.target, script.statements)):
            replay.commit()
        result = Result(process, script.column_name, continuous=replay.continuous)
        self._results.add(result)
        return result

    def _keep_temporary_tables(self) -> None:
        """Give all later processes the same temporary schema, which is dropped with the connection."""
        if self._drop_temporary_tables is None:
            schema = self._env["RAINSQL_TEMP_SCHEMA"] = f"pg_temp_{secrets.token_hex(12)}"
            self._drop_temporary_tables = weakref.finalize(self, _drop_schema, self._flags, self._env, schema)

    def _start(self, script: BoundScript, replay: Replay) -> Process:
        # A retry is safe only if no earlier statement can have written anything.
        may_retry = not any(map(_syntax.may_write, script.statements[:-1]))
        first_error, retries = None, _MAX_RETRIES if may_retry else 0
        while True:
            try:
                return Process([*self._flags, *script.flags], self._env, script.render(), replay.prelude, replay)
            except Error as error:
                first_error = first_error or str(error)
                if not (retries and script.relax(str(error))):
                    raise Error(first_error) from None
                retries -= 1

    def _find_variables(self, variables: Mapping[str, object], name: str) -> dict[str, object]:
        """Return the variables that a table name refers to.

        Only a plain frame hides a stored table or a file, so `t = sql("FROM t")` does not change what t means.
        """
        matches = [name] if _tables.is_table(variables.get(name)) else variables
        found = {key: variables[key] for key in matches if key.lower() == name.lower()}
        return {
            key: value
            for key, value in found.items()
            if _tables.is_plain_frame(value) or (_tables.is_table(value) and not self._has_table(name))
        }

    def _has_table(self, name: str) -> bool:
        try:
            Process(self._flags, self._env, f"DESCRIBE {quote_name(name)}").cancel()
        except Error:
            return False
        return True


def _drop_schema(flags: Sequence[str], env: Mapping[str, str], name: str) -> None:
    with contextlib.suppress(Error, OSError):  # temporary tables that remain expire later
        Process(flags, env, f"DROP SCHEMA IF EXISTS {name} CASCADE")


def caller_variables() -> dict[str, object]:
    """Return the variables of the code that called the current function."""
    frame = sys._getframe(2)
    return {**frame.f_globals, **frame.f_locals}


def connect(
    address: str | None = None,
    *,
    certs: str | None = None,
    token: str | None = None,
    data: str | None = None,
    settings: Mapping[str, str] | None = None,
) -> Connection:
    """Return a connection.

    `address` is the HOST:PORT of a server; without it, queries run locally. `certs` and `token` authenticate you to the
    cluster, `data` is the directory of the local file store, and `settings` takes the same settings as SET.
    """
    return Connection(address, certs=certs, token=token, data=data, settings=settings)

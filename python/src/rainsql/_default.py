"""The module-level functions, which share one local connection."""

from __future__ import annotations

from collections.abc import Mapping

from rainsql._connection import Connection, caller_variables
from rainsql._parameters import Parameters
from rainsql._result import Result

_connection = Connection()


def _default() -> Connection:
    """Return the shared connection. `execute` returns it to the caller, who may have closed it."""
    global _connection
    if _connection._session is None:
        _connection = Connection()
    return _connection


def run(query: str, params: Parameters | None, tables: Mapping[str, object], variables: Mapping[str, object]) -> Result:
    """Run a script. Unrelated code shares the connection, so a script with a query keeps its definitions to itself."""
    return _default()._run(query, params, tables, variables, isolate_scripts=True)


def sql(query: str, params: Parameters | None = None, **tables: object) -> Result:
    """Run a query on the default connection. See `Connection.sql`."""
    return run(query, params, tables, caller_variables())


def execute(query: str, parameters: Parameters | None = None) -> Connection:
    """Run a query on the default connection. See `Connection.execute`."""
    return _default()._execute(query, parameters, caller_variables())


def register(name: str, table: object) -> Connection:
    """Add a table to the default connection. See `Connection.register`."""
    return _default().register(name, table)


def unregister(name: str) -> Connection:
    """Remove a table from the default connection. See `Connection.unregister`."""
    return _default().unregister(name)

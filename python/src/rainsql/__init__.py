"""Query files with RQL and SQL, locally or on a cluster.

>>> import rainsql
>>> rainsql.sql("FROM './visits.csv' AGGREGATE count(*) AS n BY page").df()

A query can refer to a DataFrame or Arrow table by its variable name. Use `connect` to query a cluster.
"""

from rainsql._connection import Connection, connect
from rainsql._default import execute, register, sql, unregister
from rainsql._errors import Error
from rainsql._magic import load_ipython_extension
from rainsql._result import Result

__version__ = "0.1.0"

__all__ = [
    "Connection",
    "Error",
    "Result",
    "__version__",
    "connect",
    "execute",
    "load_ipython_extension",
    "register",
    "sql",
    "unregister",
]

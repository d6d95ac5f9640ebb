"""Query files with RQL and SQL, locally or on a cluster.

>>> import rainsql
>>> rainsql.sql("FROM './visits.csv' AGGREGATE count(*) AS n BY page").df()

A query can refer to a DataFrame or Arrow table by its variable name. Use `connect` to query a cluster.
"""

from rainsql._connection import Connection, Error, Result, connect, sql
from rainsql._magic import load_ipython_extension

__all__ = ["Connection", "Error", "Result", "connect", "load_ipython_extension", "sql"]

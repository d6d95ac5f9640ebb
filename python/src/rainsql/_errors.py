"""The exception that the package raises."""


class Error(Exception):
    """A query failed. The message is rainsql's error, including the line and column."""

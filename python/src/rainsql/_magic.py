"""%%rainsql in notebooks."""

from __future__ import annotations

from typing import Any

from rainsql._connection import Connection, Result


def load_ipython_extension(shell: Any) -> None:  # noqa: ANN401 - IPython has no types here
    """Register the %rainsql and %%rainsql magics. `%%rainsql name` saves the result in a variable."""

    def run(line: str, cell: str | None = None) -> Result | None:
        query, name = (line, "") if cell is None else (cell, line.strip())
        result = Connection()._run(query, {}, {}, shell.user_ns)
        if not name:
            return result
        shell.user_ns[name] = result.df()
        return None

    shell.register_magic_function(run, "line_cell", "rainsql")

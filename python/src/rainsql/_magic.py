"""%%rainsql in notebooks."""

from __future__ import annotations

from typing import Any

from rainsql import _default
from rainsql._lexer import Token, split
from rainsql._result import Result

_CALLER_DEPTH = 2  # the number of frames from the magic to the code that uses it


def _placeholders(query: str) -> list[Token]:
    return [token for statement in split(query) for token in statement if token.kind == "placeholder"]


def load_ipython_extension(shell: Any) -> None:  # noqa: ANN401 - IPython has no types here
    """Register the %rainsql and %%rainsql magics. `%%rainsql name` saves the result in a variable."""
    from IPython.core.magic import no_var_expand

    @no_var_expand
    def run(line: str, cell: str | None = None) -> Result | None:
        # Expand {name} as IPython does, but do not paste the value of $name into the query.
        expanded, start = "", 0
        for token in _placeholders(line) if cell is None else []:
            expanded += shell.var_expand(line[start : token.start], _CALLER_DEPTH) + token.text
            start = token.end
        line = expanded + shell.var_expand(line[start:], _CALLER_DEPTH)
        query, name = (line, "") if cell is None else (cell, line.strip())
        used = {token.text[1:] for token in _placeholders(query)}
        params = {key: shell.user_ns[key] for key in used if key in shell.user_ns}
        result = _default.run(query, params, {}, shell.user_ns)
        if not name:
            return result
        shell.user_ns[name] = result.df()
        return None

    shell.register_magic_function(run, "line_cell", "rainsql")

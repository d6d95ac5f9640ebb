"""%%rainsql as notebooks run it."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pandas as pd
import pytest
from IPython.core.interactiveshell import InteractiveShell

import rainsql


@pytest.fixture
def shell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[InteractiveShell]:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path / "ipython"))
    shell = InteractiveShell()
    shell.run_cell("%load_ext rainsql").raise_error()
    yield shell
    shell.history_manager.end_session()


def test_magic(shell: InteractiveShell) -> None:
    shell.user_ns["frame"] = pd.DataFrame({"n": [1, 2, 3]})
    line = shell.run_cell("%rainsql SELECT sum(n) AS total FROM frame")
    assert isinstance(line.result, rainsql.Result) and line.result.fetchall() == [(6,)]
    cell = shell.run_cell("%%rainsql\nFROM frame\nFILTER n > 1")
    assert cell.result.fetchall() == [(2,), (3,)]


def test_named_result(shell: InteractiveShell) -> None:
    named = shell.run_cell("%%rainsql found\nSELECT 1 AS x, 'y' AS y")
    assert named.result is None
    assert shell.user_ns["found"].to_dict("records") == [{"x": 1, "y": "y"}]
    assert shell.run_cell("%rainsql SELECT x + 1 AS x FROM found").result.fetchall() == [(2,)]


def test_errors(shell: InteractiveShell) -> None:
    failed = shell.run_cell("%rainsql SELECT m FROM nothing")
    assert isinstance(failed.error_in_exec, rainsql.Error)


def test_variables_are_parameters(shell: InteractiveShell) -> None:
    shell.user_ns.update(least=2, word="1; SELECT 2", nothing=None)
    for magic in ("%rainsql ", "%%rainsql\n"):
        cell = shell.run_cell(magic + "SELECT $least, $word, $nothing, '$least'")
        assert cell.result.fetchall() == [(2, "1; SELECT 2", None, "$least")]
    assert shell.run_cell("%rainsql SELECT {least + 1}, $least").result.fetchall() == [(3, 2)]
    assert "no value for parameter $missing" in str(shell.run_cell("%rainsql SELECT $missing").error_in_exec)


def test_cells_share_a_session(shell: InteractiveShell) -> None:
    shell.run_cell("%%rainsql\nCREATE TEMP VIEW seven AS SELECT 7").raise_error()
    assert shell.run_cell("%rainsql FROM seven").result.fetchall() == [(7,)]
    shell.run_cell("%rainsql DROP VIEW seven").raise_error()

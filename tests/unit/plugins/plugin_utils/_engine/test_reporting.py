# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writing the report: what it writes, shows and returns."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import reporting
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import run_info
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary

FIXTURES = Path(__file__).parents[4] / "fixtures" / "report"
FILES = ["junit.xml", "report.html", "report.json", "report.md"]


def given(name: str) -> dict[str, Any]:
    found: dict[str, Any] = json.loads((FIXTURES / f"{name}.json").read_text(encoding="utf-8"))
    return found


def run(dest, check_mode=False, run=None, plan=None, nodes=()):
    return reporting.write_run(dest, check_mode, run or {}, plan or {}, list(nodes))


def test_everything_is_written(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    dest = tmp_path / "reports" / "today"
    result = run(dest=str(dest), **given("green"))
    assert sorted(path.name for path in dest.iterdir()) == FILES
    assert result["ok"]
    assert result["verdict"] == (
        "3 of 3 nodes run InfluxDB 1.4.3; the number of values is unchanged (the values themselves were not compared)."
    )
    shown = capsys.readouterr().out
    assert result["verdict"] in shown
    assert "influx-1  1.3.9  1.4.3  done    0.24 s    counts match" in shown
    assert f"Report: {dest / 'report.html'}" in shown


def test_an_interim_report_has_no_artifact(tmp_path: Path) -> None:
    result = run(dest=str(tmp_path), **{**given("green"), "run": {"unfinished": True}})
    assert (result["ok"], result["outcome"], result["artifact"]) == (False, "unfinished", {})
    merged = reporting.write_merged(str(tmp_path / "merged"), False, [str(tmp_path)])
    assert merged["artifact"]["outcome"] == "unfinished"


def test_a_bad_run_is_no_error(tmp_path: Path) -> None:
    result = run(dest=str(tmp_path), **given("mixed"))
    assert result["ok"] is False


@pytest.mark.parametrize("arguments", [{}, {"nodes": [{"name": "a"}]}])
def test_empty_input(tmp_path: Path, arguments: dict[str, Any]) -> None:
    assert run(dest=str(tmp_path), **arguments)["ok"] is False
    assert sorted(path.name for path in tmp_path.iterdir()) == FILES


def test_the_report_is_in_the_home_directory_and_has_the_version(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    run(dest="~/reports")
    assert json.loads((tmp_path / "reports" / "report.json").read_text())["run"]["collection_version"]


def test_check_mode_writes_nothing(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    dest = tmp_path / "reports"
    result = run(check_mode=True, dest=str(dest), **given("green"))
    assert result["ok"] and not dest.exists()
    assert "No report was written" in capsys.readouterr().out


def test_written_again_from_the_saved_report(tmp_path: Path) -> None:
    first = run(dest=str(tmp_path), **given("mixed"))
    texts = {name: (tmp_path / name).read_text(encoding="utf-8") for name in FILES}
    (tmp_path / "report.html").write_text("damaged", encoding="utf-8")
    again = reporting.render_again(str(tmp_path), False)
    assert {name: (tmp_path / name).read_text(encoding="utf-8") for name in FILES} == texts
    assert (again["ok"], again["verdict"]) == (first["ok"], first["verdict"])


@pytest.mark.parametrize("text", [None, "no report"])
def test_an_invalid_source(tmp_path: Path, text: str | None) -> None:
    source = tmp_path / "report.json"
    if text:
        source.write_text(text, encoding="utf-8")
    with pytest.raises(FleetError, match="What to do") as error:
        reporting.render_again(str(tmp_path), False)
    assert str(source) in str(error.value)


def test_an_unwritable_directory(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("", encoding="utf-8")
    with pytest.raises(FleetError, match="fleet_report_dir"):
        run(dest=str(tmp_path / "file" / "reports"), **given("green"))


def test_a_file_that_cannot_be_replaced_stays(tmp_path: Path) -> None:
    (tmp_path / "report.html").mkdir()
    with pytest.raises(FleetError):
        run(dest=str(tmp_path), **given("green"))
    assert [path.name for path in tmp_path.iterdir() if path.name.startswith(".")] == []


def test_missing_run_fields_are_filled_in(tmp_path: Path) -> None:
    run(dest=str(tmp_path), run={"id": "r", "started": 5.0, "user": "marta"}, plan={}, nodes=[])
    found = json.loads((tmp_path / "report.json").read_text(encoding="utf-8"))["run"]
    assert found["ended"] > 5.0 and found["controller"] and found["user"] == "marta"


@pytest.mark.parametrize(
    ("name", "text", "version"),
    [
        ("MANIFEST.json", '{"collection_info": {"version": "1.2.3"}}', "1.2.3"),
        ("MANIFEST.json", "{}", None),
        ("galaxy.yml", "namespace: dbfleet\nversion: 0.1.0\n", "0.1.0"),
        ("other", "", None),
    ],
)
def test_the_version_of_the_collection(tmp_path: Path, name: str, text: str, version: str | None) -> None:
    (tmp_path / name).write_text(text, encoding="utf-8")
    assert run_info.with_defaults({}, 1.0, tmp_path).get("collection_version") == version


@pytest.mark.parametrize(
    ("bad", "shown", "rest"),
    [
        (5, 30, "and 20 nodes more, done or with nothing to do"),
        (40, 40, "and 10 nodes more, done or with nothing to do"),
    ],
)
def test_the_summary_omits_only_successful_nodes(bad: int, shown: int, rest: str) -> None:
    names = [f"n{number:02}" for number in range(50)]
    # Nodes with different versions are not folded.
    plan = {"verdict": "go", "nodes": [{"name": name, "state": "upgrade", "from": name} for name in names]}
    nodes = [
        {"name": name, "outcome": {"status": "failed" if name < f"n{bad:02}" else "nothing", "phase": "verify"}}
        for name in names
    ]
    lines = summary(build({}, plan, nodes), "x.html").splitlines()
    assert sum("  failed  " in line for line in lines) == bad
    assert sum("  not compared" in line for line in lines) == shown
    assert rest in lines

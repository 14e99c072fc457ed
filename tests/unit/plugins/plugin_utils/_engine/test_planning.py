# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Planning a run: what it shows, writes and returns."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import planning


class Name(str):
    """A str subclass, as ansible-core passes them."""

    __slots__ = ()


def node(name: str, **facts: Any) -> dict[str, Any]:
    return {
        "name": Name(name),
        "cluster": "c",
        "product": "influxdb",
        "version": Name("1.3.9"),
        "target_version": "1.4.3",
        "arch": "amd64",
        "package_manager": "dpkg",
        "reachable": True,
        **facts,
    }


def run(*nodes, check_mode=False, options=None, dest=None, **approved):
    with tempfile.TemporaryDirectory() as scratch:
        return planning.plan_run(nodes, options or {}, dest or f"{scratch}/plan.json", check_mode, **approved)


def test_the_plan_is_shown_written_and_returned(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    dest = tmp_path / "new" / "plan.json"
    result = run(node("a"), node("b"), dest=str(dest))
    assert result["verdict"] == "go"
    assert result["plan"]["waves"] == [["a"], ["b"]]
    assert json.loads(dest.read_text()) == result["plan"]
    assert result["plan"]["verdict_reason"] == "2 nodes to be upgraded to 1.4.3 in 2 waves."
    assert result["plan"]["verdict_reason"] in capsys.readouterr().out
    assert [path.name for path in dest.parent.iterdir()] == ["plan.json"]


def test_the_result_has_builtin_types() -> None:
    first = run(node("a"))["plan"]["nodes"][0]
    assert type(first["name"]) is type(first["from"]) is str


def test_nothing_is_written_in_check_mode(tmp_path: Path) -> None:
    assert run(node("a"), check_mode=True, dest=str(tmp_path / "plan.json"))["verdict"] == "go"
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(("check_mode", "hint"), [(False, ", see the report or add -v."), (True, ", add -v.")])
def test_the_plan_refers_only_to_a_report_that_is_written(check_mode, hint, capsys) -> None:
    run(node("a"), check_mode=check_mode)
    assert hint in capsys.readouterr().out


def test_a_refusal_is_no_error(tmp_path: Path) -> None:
    result = run(node("a", version="0.8.3"), dest=str(tmp_path / "plan.json"))
    assert (result["verdict"], result["plan"]["waves"]) == ("refused", [])
    assert (tmp_path / "plan.json").exists()


def test_options_may_come_out_of_templates() -> None:
    result = run(node("a"), node("b"), options={"canary": "1", "wave_limit": "0", "path": None})
    assert (result["plan"]["canary"], result["plan"]["direction"]) == (1, "upgrade")


def test_a_saved_plan_that_fits_is_followed(tmp_path: Path) -> None:
    saved = tmp_path / "plan.json"
    run(node("a"), node("b"), dest=str(saved))
    before = saved.read_text()
    result = run(node("a", version="1.4.3"), node("b"), saved=str(saved), dest=str(saved))
    assert (result["verdict"], result["plan"]["waves"]) == ("go", [["b"]])
    assert saved.read_text() == before


def test_a_saved_plan_that_does_not_fit_is_refused(tmp_path: Path) -> None:
    saved = tmp_path / "plan.json"
    run(node("a"), dest=str(saved))
    result = run(node("a", version="1.3.8"), saved=str(saved), dest=str(tmp_path / "new.json"))
    assert (result["verdict"], result["plan"]["verdict"], result["plan"]["waves"]) == ("refused", "refused", [])
    reason = result["plan"]["verdict_reason"]
    assert "no longer matches the fleet: a ran 1.3.9 and runs 1.3.8. What to do: save and review" in reason


@pytest.mark.parametrize("content", [None, "", "[]", "{}", "{", '{"schema": 1}', "\xff"])
def test_a_saved_plan_that_cannot_be_read_is_a_failure(tmp_path: Path, content: str | None) -> None:
    saved = tmp_path / "plan.json"
    if content is not None:
        saved.write_text(content, encoding="latin-1")
    with pytest.raises(FleetError, match=r"saved plan.*What to do: "):
        run(node("a"), saved=str(saved))


def test_a_directory_that_cannot_be_written_is_a_failure(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(FleetError, match="fleet_report_dir"):
        run(node("a"), dest=str(tmp_path / "file" / "plan.json"))


@pytest.mark.parametrize("target", ["", "newest"])
def test_an_invalid_target_is_refused(target: str) -> None:
    assert run(node("a", target_version=target))["verdict"] == "refused"


def test_invalid_nodes_fail() -> None:
    with pytest.raises(FleetError, match="given twice"):
        run(node("a"), node("a"))


@pytest.mark.parametrize("options", [{"canary": "many"}, {"direction": "sideways"}, {"colour": "red"}])
def test_invalid_options_fail(options: dict[str, Any]) -> None:
    with pytest.raises(FleetError, match=next(iter(options))):
        run(node("a"), options=options)


def test_a_saved_plan_may_have_accepted_a_finding_that_no_longer_exists(tmp_path: Path) -> None:
    saved = str(tmp_path / "plan.json")
    removed = {"id": "ssl-only", "severity": "blocker", "message": "Only HTTPS", "remedy": ""}
    run(node("a", accept=["ssl-only"], findings=[removed]), dest=saved)
    plan = run(node("a", accept=["ssl-only"]), saved=saved)["plan"]
    assert plan["verdict"] == "go"
    assert {finding["severity"] for finding in plan["findings"]} <= {"warning", "info"}


def test_the_home_directory_is_expanded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    run(node("a"), dest="~/reports/plan.json")
    assert (tmp_path / "reports" / "plan.json").exists()
    assert run(node("a"), saved="~/reports/plan.json")["verdict"] == "go"

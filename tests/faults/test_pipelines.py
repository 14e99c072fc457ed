# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the commands of the pipelines in docs/pipelines.md on simulated nodes."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from conftest import TESTS
from test_engine import Simulation, installation

PAGE = (TESTS.parent / "docs" / "pipelines.md").read_text(encoding="utf-8")


def gitlab(pipeline: dict[str, Any]) -> list[str]:
    """Return the commands of both jobs."""
    return [command for job in ("plan", "upgrade") for command in pipeline[job]["script"]]


def github(pipeline: dict[str, Any]) -> list[str]:
    """Return the commands of both jobs."""
    return [step.get("run", "") for job in ("plan", "upgrade") for step in pipeline["jobs"][job]["steps"]]


@pytest.mark.parametrize(("title", "commands"), [("## GitLab CI", gitlab), ("## GitHub Actions", github)])
def test_a_plan_is_saved_and_carried_out(
    tmp_path: Path, title: str, commands: Callable[[dict[str, Any]], list[str]]
) -> None:
    block = PAGE.partition(title)[2].partition("```yaml\n")[2].partition("```")[0]
    wanted = [command for command in commands(yaml.safe_load(block)) if command.startswith("ansible-playbook")]
    assert len(wanted) == 2
    two = Simulation(tmp_path, a1={}, b1={})
    inventory = yaml.safe_load(two.inventory.read_text(encoding="utf-8"))
    inventory["influxdb"].setdefault("vars", {}).update(
        fleet_target_version="1.4.3",
        fleet_package={"repository": "influxdb"},
        fleet_canary=1,
    )
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory), encoding="utf-8")
    there = installation()
    environment = {**os.environ, **there.settings, "ANSIBLE_STDOUT_CALLBACK": "dbfleet.upgrade.fleet"}
    for command, events in zip(wanted, ([], ["upgrade a1", "upgrade b1"]), strict=True):
        run = subprocess.run(
            command, shell=True, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False
        )
        assert run.returncode == 0, run.stdout + run.stderr
        assert "TASK [" not in run.stdout and "Verdict: go. 2 nodes" in run.stdout
        assert two.events == events
        assert (tmp_path / "fleet-report" / "junit.xml").exists()
    report = json.loads((tmp_path / "fleet-report" / "report.json").read_text(encoding="utf-8"))
    assert report["ok"]

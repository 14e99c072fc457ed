# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings are applied or rejected wherever the user defines them, and never ignored."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from conftest import Fleet, installation, packages
from runs import launch

from dbfleet_lab.shell import PATIENCE


def set_variables(fleet: Fleet, hosts: dict[str, dict[str, Any]] | None = None, **of_group: Any) -> None:
    """Add group and host variables to the inventory."""
    inventory = yaml.safe_load(fleet.inventory.read_text(encoding="utf-8"))
    inventory["influxdb"].setdefault("vars", {}).update(of_group)
    for host, variables in (hosts or {}).items():
        inventory["influxdb"]["hosts"][host].update(variables)
    fleet.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")


def test_run_settings_can_come_from_the_inventory(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    two = fleet("--nodes", "2")
    reports = tmp_path / "reports of the group"
    set_variables(
        two,
        fleet_target_version="1.4.3",
        fleet_package={"file": str(packages() / "influxdb_1.4.3_amd64.deb")},
        fleet_report_dir=str(reports),
        fleet_plan_only=True,
        fleet_canary=0,
        fleet_wave_limit=1,
    )
    there = installation(two.core)
    output = tmp_path / "output.txt"
    run = launch(there, there.command("influxdb", two.inventory, {}), output, reports).wait()
    assert (run.code, run.planned()) == (0, {"influx1": ("1.4.3", 1), "influx2": ("1.4.3", 2)}), run.text
    assert sorted(file.name for file in reports.iterdir()) == [
        "junit.xml", "plan.json", "report.html", "report.json", "report.md",
    ]  # fmt: skip
    assert two.version("influx1") == "1.3.9"


@pytest.mark.sample
def test_conflicting_run_settings_are_refused(fleet: Callable[..., Fleet]) -> None:
    two = fleet("--nodes", "2")
    set_variables(two, {"influx1": {"fleet_canary": 1}})
    run = two.run()
    assert run.code != 0
    assert re.search(r"fleet_canary\D+1\D+influx1\D+unset\D+influx2", run.refusal)


def test_target_version_per_host(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    two = fleet("--nodes", "2")
    for host, version in {"influx1": "1.4.3", "influx2": "1.8.10"}.items():
        wanted = {"file": str(packages() / f"influxdb_{version}_amd64.deb")}
        set_variables(two, {host: {"fleet_target_version": version, "fleet_package": wanted}})
    there = installation(two.core)
    output = tmp_path / "output.txt"
    settings = {"fleet_hosts": "influxdb", "fleet_report_dir": str(tmp_path / "reports")}
    assert there.start(there.command("fleet", two.inventory, settings), output).wait(PATIENCE) == 0, output.read_text()
    assert {host: two.version(host) for host in two.hosts} == {"influx1": "1.4.3", "influx2": "1.8.10"}

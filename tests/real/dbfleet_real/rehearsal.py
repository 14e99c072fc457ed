# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs all upgrades to one version as a mixed fleet: upgrade, second run and rollback."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import user

from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.packaging.vendor_packages import VendorPackage
from dbfleet_lab.provisioning.interface import in_parallel
from dbfleet_real.fleet import PASSED, Fleet
from dbfleet_real.servers import Server

TIMEOUT = 3600
"""Timeout of a playbook in seconds."""


@dataclass
class Rehearsal:
    """Fleets of one product and several versions, upgraded to the same version in one playbook run."""

    there: user.Installation
    server: Server
    fleets: Sequence[Fleet]
    folder: Path
    runs: int = 0

    def run(self) -> None:
        """Run all steps and remove the fleets."""
        steps = {
            "start": self.start,
            "upgrade": self.run_upgrade,
            "again": self.run_again,
            "rollback": self.run_rollback,
        }
        for step, work in steps.items():
            started = time.monotonic()
            work()
            print(f"  {step}, {time.monotonic() - started:.0f} s", flush=True)
            for fleet in self.fleets:
                print(f"    {fleet.upgrade}: {fleet.steps.get(step, 'not tried')}", flush=True)
        in_parallel(Fleet.down, self.fleets)

    def start(self) -> None:
        in_parallel(lambda fleet: fleet.attempt("start", fleet.up), self.fleets)

    def run_upgrade(self) -> None:
        fleets = self.after("start")
        with with_clients(fleets):
            self.play("upgrade", self.server.playbook, fleets, "done")
        verify("upgrade", fleets, lambda fleet: fleet.upgrade.target.version)

    def run_again(self) -> None:
        """Repeat the upgrade, which must change nothing and restart no server."""
        fleets = self.after("upgrade")
        processes = [fleet.processes() for fleet in fleets]
        self.play("again", self.server.playbook, fleets, "nothing")
        for fleet, before in zip(fleets, processes, strict=True):
            fleet.attempt("again", partial(fleet.assert_untouched, before))

    def run_rollback(self) -> None:
        fleets = self.after("upgrade")
        if not self.server.keeps:
            for fleet in fleets:
                fleet.clients.clear()
        with with_clients(fleets if self.server.keeps else []):
            extra = {"fleet_hosts": self.server.playbook, "fleet_accept": self.server.accept}
            self.play("rollback", "rollback", fleets, "done", **extra)
        verify("rollback", fleets, lambda fleet: fleet.upgrade.start.version)

    def after(self, step: str) -> list[Fleet]:
        """Return the fleets that passed a step."""
        return [fleet for fleet in self.fleets if fleet.steps.get(step) == PASSED]

    def play(self, step: str, playbook: str, fleets: Sequence[Fleet], wanted: str, **extra: Any) -> None:
        """Run a playbook and record the fleets that did not reach the expected status.

        A blocker on one node stops all of them, so the others are retried without it.
        """
        if not fleets:
            return
        report = self.report(step, playbook, fleets, extra)
        read_all_data = []
        for fleet in fleets:
            nodes = [node for node in report["nodes"] if node["name"] in fleet.names]
            statuses = {node["status"] for node in nodes}
            if statuses == {"held"}:
                read_all_data.append(fleet)
            elif statuses != {wanted}:
                fleet.steps[step] = " ".join(why(nodes)) or report["verdict"]
        if len(read_all_data) < len(fleets):
            self.play(step, playbook, read_all_data, wanted, **extra)
        else:
            for fleet in read_all_data:
                fleet.steps[step] = report["verdict"]

    def report(self, step: str, playbook: str, fleets: Sequence[Fleet], extra: dict[str, Any]) -> dict[str, Any]:
        """Run one of the collection's playbooks and return its report."""
        self.runs += 1
        name = f"{self.runs}-{step}"
        target = fleets[0].upgrade.target
        settings = {
            "fleet_target_version": target.version,
            "fleet_package": {"file": package(target)},
            **self.server.settings,
            **extra,
        }
        return run_playbook(self.there, playbook, [fleet.inventory for fleet in fleets], settings, self.folder / name)


def run_playbook(
    installation: user.Installation, playbook: str, inventories: Sequence[Path], settings: dict[str, Any], reports: Path
) -> dict[str, Any]:
    """Run a playbook and return its report. Its output goes to a .txt file beside the report directory."""
    settings = {"fleet_report_dir": str(reports), "fleet_cache_dir": str(reports.parent / "cache"), **settings}
    others = [word for inventory in inventories[1:] for word in ("-i", str(inventory))]
    process = installation.start(
        installation.command(playbook, inventories[0], settings, *others), Path(f"{reports}.txt")
    )
    try:
        process.wait(TIMEOUT)
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
    file = reports / "report.json"
    if not file.exists():
        return {"verdict": f"exit code {process.returncode} and no report, see {reports.name}.txt", "nodes": []}
    report: dict[str, Any] = json.loads(file.read_text(encoding="utf-8"))
    return report


def package(target: VendorPackage) -> str:
    """Return the package setting. The inventory selects a separate package for meta nodes."""
    if target.package != "influxdb-data":
        return str(target.file)
    files = {one.package: str(one.file) for one in vendor_packages.packages() if one.version == target.version}
    return f"{{{{ {files}[influxdb_enterprise_package] }}}}"


@contextmanager
def with_clients(fleets: Sequence[Fleet]) -> Iterator[None]:
    """Run clients on these fleets for the duration of the block."""
    with ExitStack() as clients:
        for fleet in fleets:
            clients.enter_context(fleet.with_clients())
        yield


def verify(step: str, fleets: Sequence[Fleet], version: Callable[[Fleet], str]) -> None:
    """Verify all fleets, without overwriting an earlier failure."""
    in_parallel(lambda fleet: fleet.attempt(step, partial(fleet.verify, version(fleet))), fleets)


def why(nodes: Sequence[dict[str, Any]]) -> list[str]:
    """Return the reasons and blockers that a report gives for nodes with an unexpected status."""
    reasons = [f"{node['name']}: {node['reason']}" for node in nodes if node["reason"]]
    found = [
        f"{finding['id']}: {finding['message']}"
        for node in nodes
        for finding in node["findings"]
        if finding["severity"] in ("error", "blocker") and not finding["accepted"]
    ]
    return reasons + found

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All upgrades to one release, run as the user of a mixed fleet runs them: there, again, and back."""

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

from dbfleet_lab import genuine
from dbfleet_lab.genuine import Genuine
from dbfleet_lab.product import side_by_side
from dbfleet_real.fleet import PASSED, Fleet
from dbfleet_real.servers import Server

PATIENCE = 3600
"""Seconds after which a playbook is taken for dead."""


@dataclass
class Rehearsal:
    """Fleets of one product and of several releases, which go to the same release in one run of a playbook."""

    there: user.Installation
    server: Server
    fleets: Sequence[Fleet]
    folder: Path
    runs: int = 0

    def run(self) -> None:
        """Do everything, and leave no fleet."""
        steps = {"start": self.start, "upgrade": self.go_there, "again": self.go_nowhere, "back": self.go_back}
        for step, work in steps.items():
            started = time.monotonic()
            work()
            print(f"  {step}, {time.monotonic() - started:.0f} s", flush=True)
            for fleet in self.fleets:
                print(f"    {fleet.upgrade}: {fleet.steps.get(step, 'not tried')}", flush=True)
        side_by_side(Fleet.down, self.fleets)

    def start(self) -> None:
        side_by_side(lambda fleet: fleet.attempt("start", fleet.up), self.fleets)

    def go_there(self) -> None:
        fleets = self.after("start")
        with in_use(fleets):
            self.play("upgrade", self.server.playbook, fleets, "done")
        prove("upgrade", fleets, lambda fleet: fleet.upgrade.target.version)

    def go_nowhere(self) -> None:
        """Run the same command again: it has to find that nothing is to be done, and leave the servers alone."""
        fleets = self.after("upgrade")
        processes = [fleet.processes() for fleet in fleets]
        self.play("again", self.server.playbook, fleets, "nothing")
        for fleet, before in zip(fleets, processes, strict=True):
            fleet.attempt("again", partial(fleet.see_untouched, before))

    def go_back(self) -> None:
        fleets = self.after("upgrade")
        if not self.server.keeps:
            for fleet in fleets:
                fleet.clients.clear()
        with in_use(fleets if self.server.keeps else []):
            extra = {"fleet_hosts": self.server.playbook, "fleet_accept": self.server.accept}
            self.play("back", "rollback", fleets, "done", **extra)
        prove("back", fleets, lambda fleet: fleet.upgrade.start.version)

    def after(self, step: str) -> list[Fleet]:
        """Return the fleets that passed a step."""
        return [fleet for fleet in self.fleets if fleet.steps.get(step) == PASSED]

    def play(self, step: str, playbook: str, fleets: Sequence[Fleet], wanted: str, **extra: Any) -> None:
        """Run a playbook, and note where it did not bring about what is wanted.

        What speaks against one node holds the others back: they get a run without it.
        """
        if not fleets:
            return
        report = self.report(step, playbook, fleets, extra)
        held = []
        for fleet in fleets:
            nodes = [node for node in report["nodes"] if node["name"] in fleet.names]
            statuses = {node["status"] for node in nodes}
            if statuses == {"held"}:
                held.append(fleet)
            elif statuses != {wanted}:
                fleet.steps[step] = " ".join(why(nodes)) or report["verdict"]
        if len(held) < len(fleets):
            self.play(step, playbook, held, wanted, **extra)
        else:
            for fleet in held:
                fleet.steps[step] = report["verdict"]

    def report(self, step: str, playbook: str, fleets: Sequence[Fleet], extra: dict[str, Any]) -> dict[str, Any]:
        """Run a playbook of the collection to its end, and return its report."""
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
        process.wait(PATIENCE)
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
    file = reports / "report.json"
    if not file.exists():
        return {"verdict": f"exit code {process.returncode} and no report, see {reports.name}.txt", "nodes": []}
    report: dict[str, Any] = json.loads(file.read_text(encoding="utf-8"))
    return report


def package(target: Genuine) -> str:
    """Return what names the package file. Meta nodes have one of their own, and the lab's inventory says which node is one."""
    if target.package != "influxdb-data":
        return str(target.file)
    files = {one.package: str(one.file) for one in genuine.packages() if one.version == target.version}
    return f"{{{{ {files}[influxdb_enterprise_package] }}}}"


@contextmanager
def in_use(fleets: Sequence[Fleet]) -> Iterator[None]:
    """Have clients at all these fleets, until the block is left."""
    with ExitStack() as clients:
        for fleet in fleets:
            clients.enter_context(fleet.in_use())
        yield


def prove(step: str, fleets: Sequence[Fleet], version: Callable[[Fleet], str]) -> None:
    """Look at all fleets from outside; a step that failed already stays so."""
    side_by_side(lambda fleet: fleet.attempt(step, partial(fleet.prove, version(fleet))), fleets)


def why(nodes: Sequence[dict[str, Any]]) -> list[str]:
    """Return what a report says of nodes that are not as wanted: the reason, and what stood in the way."""
    reasons = [f"{node['name']}: {node['reason']}" for node in nodes if node["reason"]]
    found = [
        f"{finding['id']}: {finding['message']}"
        for node in nodes
        for finding in node["findings"]
        if finding["severity"] in ("error", "blocker") and not finding["accepted"]
    ]
    return reasons + found

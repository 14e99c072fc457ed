# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays the steps of a history on a fleet, and checks each against the model."""

from __future__ import annotations

import random
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from conftest import wait_for_workers
from runs import FindingId, Run
from triggers import has_reached, step

from dbfleet_lab.clients.couch_load import FAILED
from histories import owner, status
from histories.interruption import Interruption
from histories.load import load
from histories.model import Drift
from histories.product import Product
from histories.steps import SWAP_STEPS


@dataclass
class Change:
    """An upgrade or a rollback, from its first run until a run completes it."""

    playbook: str
    variables: Mapping[str, Any]
    source: str
    target: str
    maybe_verified: set[str] = field(default_factory=set)
    """The nodes that an interrupted run may have changed and verified."""
    unfinished: set[str] = field(default_factory=set)
    """The nodes whose controller was killed during their swap."""


@dataclass
class Player:
    """Each public method but play is a step."""

    product: Product
    chain: Sequence[str]
    interrupted: Change | None = None
    latest_target: str = ""
    """The target of the latest upgrade. Only that one is undone without naming a version."""
    last_command: tuple[str, Mapping[str, Any]] | None = None
    """The playbook and the variables of the last run, if it has succeeded and no other owner has interfered since."""
    chance: random.Random = field(default_factory=lambda: random.Random(0))

    def __post_init__(self) -> None:
        self.fleet, self.hosts, self.model = self.product.fleet, self.product.hosts, self.product.model

    def play(self, verb: str, *arguments: str) -> None:
        if verb in self.model.edits:
            self._configure(verb, *arguments)
        else:
            getattr(self, verb)(*arguments)
        if not self.interrupted and self.model.serves:
            self._check()

    def status(self) -> None:
        run = self._start("status", {"fleet_hosts": self.fleet.playbook, "fleet_status_strict": True}).wait()
        if self.interrupted:
            status.require_interruption(run, self.model, self.interrupted.unfinished)
        else:
            status.require_agreement(run, self.model)

    def write(self) -> None:
        if not self.model.serves:
            return
        known = len(self.model.data)
        values: dict[int, int | None] = {key: key for key in range(known, known + 200)}
        stored = [key for key, allowed in self.model.data.items() if None not in allowed]
        for number, key in enumerate(self.chance.sample(stored, min(len(stored), 20))):
            values[key] = self.chance.randrange(10**6) if number > 2 else None
        with self.model.writing(values):
            self.product.write(values)

    def user(self, name: str) -> None:
        self.password(name)

    def admin(self, name: str) -> None:
        self.model.administrators.add(name)
        self.password(name)

    def password(self, name: str) -> None:
        password = f"secret-{self.chance.randrange(10**9)}"
        self.product.set_password(name, password, name in self.model.administrators)
        self.model.passwords.setdefault(name, []).append(password)

    def cq(self, name: str) -> None:
        self.product.add_query(name)
        self.model.queries.add(name)

    def upgrade(self, *fault: str) -> None:
        self._upgrade(1, fault)

    def leap(self, *fault: str) -> None:
        self._upgrade(len(self.chain), fault)

    def rollback(self, *fault: str) -> None:
        variables = {"fleet_hosts": self.fleet.playbook}
        if undone := self.interrupted:
            self._change(Change("rollback", variables, undone.target, undone.source), fault)
        elif self.model.previous:
            if self.latest_target != self.model.path[-1] and not self.model.drift:
                variables["fleet_rollback_version"] = self.model.previous
            self._change(Change("rollback", variables, self.model.path[-1], self.model.previous), fault)
        else:
            # There is no way back. Whether the run refuses or finds nothing to do, the nodes must stay as they are.
            self._start("rollback", variables).wait()

    def repeat(self) -> None:
        if not self.last_command:
            return
        playbook, variables = self.last_command
        processes = self._processes()
        run = self._start(playbook, variables).wait()
        _succeeded(run)
        assert self._processes() == processes, f"a server was restarted: {run.output}"
        if playbook == "cleanup":
            assert not any(run.recap("changed").values()), run.output
        else:
            assert set(run.statuses().values()) == {"nothing"}, run.output

    def resume(self) -> None:
        if self.interrupted:
            self._change(self.interrupted, ())

    def recover(self) -> None:
        """Each node may end on either version, but must be verified if that is a new one."""
        with load(self.product):
            run = self._start("recover", {"fleet_hosts": self.fleet.playbook}).wait()
        _succeeded(run)
        self.last_command = ("recover", {"fleet_hosts": self.fleet.playbook})
        if change := self.interrupted:
            versions = self._versions()
            assert set(versions.values()) <= {change.source, change.target}, f"the nodes serve {versions}"
            self._finish(change, run, versions)

    def cleanup(self) -> None:
        """Operators clean up when all nodes run the same version. After a downgrade, the backup must stay."""
        start = partial(self._start, "cleanup", {"fleet_hosts": self.fleet.playbook})
        if self.model.drift:
            if "rollback" in self.model.remedies():
                run = start().wait()
                assert FindingId("change-undone") in run.error_of("cleanup.remove"), run.text
        elif len(set(self.model.versions.values())) == 1:
            _succeeded(start().wait())
            self.last_command = ("cleanup", {"fleet_hosts": self.fleet.playbook})
            del self.model.path[:-1]
            self.model.backups.clear()

    def watchdog(self) -> None:
        for host in self.hosts:
            owner.start_watchdog(host, self.product.name)

    def install(self, which: str) -> None:
        [host], former = self.hosts, self.model.path[-1]
        assert not self.model.drift, "a remedy must follow each installation"
        position = self.chain.index(former)
        position = {"oldest": 0, "older": max(position - 1, 0), "newer": min(position + 1, len(self.chain) - 1)}[which]
        if (version := self.chain[position]) != former and not self.product.loses_data(host, version):
            self.product.install(host, version)
            self.last_command = None
            self.model.drift = Drift(former, version, self.product.reads(version, former))
            if self.product.package_restarts:
                self.model.versions[host.name] = version

    def restart(self) -> None:
        drift = self.model.drift
        for host in self.hosts:
            if drift and drift.is_older and not drift.is_readable:
                self.product.restart_in_vain(host)
                self.model.versions[host.name] = ""
            else:
                self.product.restart(host)
                self.model.versions[host.name] = drift.installed if drift else self.model.versions[host.name]

    def remedy(self, preferred: str, *fault: str) -> None:
        if not (drift := self.model.drift):
            return
        [host], offered = self.hosts, self.model.remedies()
        name = preferred if preferred in offered else offered[0]
        if name == "rollback":
            self.rollback(*fault)
        elif name == "reinstall":
            self.product.install(host, drift.former)
            self.product.restart(host)
            self.model.arrive({host.name: drift.former}, drift.former)
        else:
            running = self.model.versions[host.name]
            self.model.adopt(running)
            self._upgrade_to(running, drift.installed if name == "keep" else drift.former, fault)

    def _configure(self, place: str, name: str, value: str) -> None:
        for host in self.hosts:
            self.product.configure(host, place, self.product.settings[name], value)
            if place != "api":
                self.product.restart(host)
        self.model.edits[place][name] = value

    def _upgrade(self, hops: int, fault: Sequence[str]) -> None:
        """In a cluster with two versions, complete the upgrade to the newer one."""
        source, *newer = sorted(set(self.model.versions.values()), key=self.chain.index)
        target = newer[0] if newer else self.chain[min(self.chain.index(source) + hops, len(self.chain) - 1)]
        self._upgrade_to(source, target, fault)

    def _upgrade_to(self, source: str, target: str, fault: Sequence[str]) -> None:
        old, new = ({"file": str(self.product.package(one))} for one in (source, target))
        variables = {"fleet_target_version": target, "fleet_package": new, "fleet_rollback_package": old}
        if source != target:
            self.latest_target = target
        self._change(Change(self.fleet.playbook, variables, source, target), fault)
        if source != target and not (self.interrupted and fault[1].startswith(("stage", "backup"))):
            self.model.backups[target] = source

    def _change(self, change: Change, fault: Sequence[str]) -> None:
        start = partial(self._start, change.playbook, change.variables)
        self.last_command = None
        interruption, down = None, set[str]()
        if fault:
            host = self.hosts[int(fault[2]) - 1]
            interruption = Interruption(fault[0], fault[1], host, lambda: down.update(self._down() & {host.name}))
        with load(self.product) as errors:
            run, reached = interruption.run(start) if interruption else (start().wait(), False)
        assert not (down and self.model.serves), f"{down} was down while dpkg's lock was held: {run.output}"
        if reached and run.code != 0:
            self.model.has_record.add(True)
            wait_for_workers(self.fleet)
            change.maybe_verified = {name for name, version in self._versions().items() if version == change.target}
            # A verified node may still be booting.
            change.maybe_verified.update(name for name in self.model.versions if _has_passed_verification(run, name))
            if interruption.moment in SWAP_STEPS:
                change.maybe_verified.discard(interruption.host.name)
                change.unfinished = set() if interruption.how == "crash" else {interruption.host.name}
            self.interrupted = change
            return
        _succeeded(run)
        self.last_command = (change.playbook, change.variables)
        if len(self.hosts) > 1 and not (reached or self.interrupted):
            assert not errors, f"clients of the cluster saw errors: {errors[:5]}"
        self._finish(change, run, dict.fromkeys(self.model.versions, change.target))

    def _finish(self, change: Change, run: Run, versions: Mapping[str, str]) -> None:
        """Check that the report of a successful run verifies every change, and update the model."""
        for name, version in versions.items():
            is_unverified = version != self.model.versions[name] and name not in change.maybe_verified
            if is_unverified or run.nodes[name]["status"] == "done":
                _verified(run, name)
        if change.maybe_verified:
            # A cleanup refuses a node with a change that is not verified.
            _succeeded(self.fleet.run("--check", playbook="cleanup", fleet_hosts=self.fleet.playbook))
        if versions != self.model.versions:
            self.model.has_record = {True}
        self.model.arrive(versions, change.target)
        self.product.arrived()
        self.interrupted = None

    def _start(self, playbook: str, variables: Mapping[str, Any]) -> Run:
        return self.fleet.start(playbook=playbook, **self.product.variables(), **variables)

    def _versions(self) -> dict[str, str]:
        """Return the version that each node serves, or "none"."""
        versions = dict.fromkeys(self.model.versions, "none")
        for host in self.hosts:
            with suppress(*FAILED):
                versions[host.name] = self.product.version(host)
        return versions

    def _processes(self) -> list[str]:
        return [host.sh("pidof influxd beam.smp") for host in self.hosts]

    def _down(self) -> set[str]:
        return {name for name, version in self._versions().items() if version == "none"}

    def _check(self) -> None:
        end = time.monotonic() + self.product.settling
        while True:
            try:
                found = self.product.differences()
            except FAILED as error:
                found = [repr(error)]
            if not found:
                return
            assert time.monotonic() < end, "\n".join(["the nodes differ from the model:", *found])
            time.sleep(1)


def _has_passed_verification(run: Run, name: str) -> bool:
    return has_reached(run, step("fleet.finish_phases", name))


def _succeeded(run: Run) -> None:
    assert run.code == 0, f"exit code {run.code}: {run.output}\n{run.text[-3000:]}"


def _verified(run: Run, name: str) -> None:
    """A run that only verifies an earlier change reports both comparisons too."""
    node = run.nodes[name]
    service = node["service"] or {"compared": [], "not_compared": []}
    verdict = f"{name} is reported as {node['status']}, with data {node['data']} and service {service}: {run.output}"
    assert node["data"] == "same" and service["compared"] and not service["not_compared"], verdict

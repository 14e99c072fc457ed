# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Histories as text, and their generation from a seed.

A history is a list of steps, separated by semicolons:

    write                      add, overwrite and delete data
    file|env|api NAME VALUE    change one of the product's settings; "file" and "env" restart the service
    user|admin NAME            add a user or an administrator
    password NAME              change a password
    cq NAME                    add a continuous query
    upgrade, leap, rollback    go to the next version, to the last one, or back one upgrade
    repeat                     run the last successful command again, which must succeed and change nothing
    resume, recover, cleanup   repeat the interrupted command, or run that playbook
    status                     compare that playbook's result with the model
    watchdog                   from now on, start the service whenever it is down
    install older|oldest|newer install another version with apt, on a single node
    restart                    restart the service, on whichever version is installed
    remedy NAME                resolve the installation; if the state does not offer this remedy, use one that it does

The remedies are "rollback", "upgrade" to the former version, "keep" (upgrade to the installed one), and "reinstall" the
former one with apt. Only write, restart, cleanup and status may come between an installation and its remedy.

"kill|crash|outage MOMENT NODE" after upgrade, leap, rollback or a remedy kills the controller, crashes the node, or does
both. "lock MOMENT NODE" holds dpkg's lock until the run stalls; the node must still respond then.
MOMENT is a step of the node's swap, such as "stop", or a number of tasks after the start of a phase, such as "verify+3".
Nodes are counted from 1.
"""

from __future__ import annotations

import random
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

SWAP_STEPS = ("install", "stop", "start", "ready", "stay")
PHASES = {"upgrade": {"stage": 7, "backup": 5, "upgrade": 25, "verify": 6}, "rollback": {"rollback": 4}}
"""The phases that can be interrupted, and the largest number of tasks after their start."""


@dataclass(frozen=True)
class Setting:
    """A setting, the places where a history changes it, and its values."""

    section: str
    key: str
    places: Sequence[str]
    values: Sequence[object]
    since: tuple[int, int] = (0, 0)
    """The first version that reads it."""

    def is_read_by(self, version: str) -> bool:
        return tuple(map(int, version.split(".")[:2])) >= self.since


def parse(history: str) -> list[list[str]]:
    return [step.split() for step in history.split(";") if step.strip()]


@dataclass
class Generator:
    """Generates steps. They name no versions, so they stay valid whatever an interrupted run has achieved."""

    chance: random.Random
    settings: Mapping[str, Setting]
    has_queries: bool
    nodes: int
    hops: int
    """The number of upgrades from the first version to the last."""
    path: list[int] = field(default_factory=lambda: [0])
    """The probable way to the current version."""
    users: list[str] = field(default_factory=lambda: ["admin"])

    def history(self, changes: int) -> str:
        """Return a history with this number of upgrades and rollbacks, apart from remedies."""
        steps = ["watchdog"] if self.chance.random() < 0.4 else []
        return "; ".join([*steps, *(step for turn in range(changes) for step in self._turn(turn))])

    def _turn(self, turn: int) -> Iterator[str]:
        for number in range(self.chance.randint(2, 4)):
            yield self._edit(f"{turn}{number}")
        if turn and self.chance.random() < 0.3:  # after the edits and their restarts
            yield "repeat"
        yield from self._change()
        if self.chance.random() < 0.5:
            yield "repeat"
        if self.chance.random() < 0.15:
            yield "cleanup"
            if self.chance.random() < 0.5:
                yield "repeat"
            self.path = self.path[-1:]
        if self.nodes == 1 and self.chance.random() < 0.6:
            yield from self._outside_change()

    def _outside_change(self) -> Iterator[str]:
        current = self.path[-1]
        is_newer = current == 0 or (current < self.hops and self.chance.random() < 0.4)
        yield f"install {'newer' if is_newer else self.chance.choice(['older', 'older', 'oldest'])}"
        between = ["write", "restart"] if is_newer else ["write", "restart", "cleanup"]
        yield from self.chance.sample(between, self.chance.randint(0, len(between)))
        remedies = (
            ["keep", "keep", "reinstall"] if is_newer else ["rollback", "rollback", "upgrade", "keep", "reinstall"]
        )
        remedy = self.chance.choice(remedies)
        if remedy != "reinstall" and self.chance.random() < 0.3:
            yield f"remedy {remedy} {self.chance.choice(['kill', 'outage'])} {self.chance.choice(SWAP_STEPS)} 1"
            yield "resume"
        else:
            yield f"remedy {remedy}"
        if remedy in ("keep", "rollback"):
            self.path = [*self.path, current + 1] if is_newer else self.path[:-1] or [current - 1]

    def _edit(self, suffix: str) -> str:
        kinds = ["write", "user", "admin", "password", "password", *["setting"] * 5, *["cq"] * self.has_queries]
        kind = self.chance.choice(kinds)
        if kind == "setting":
            name, setting = self.chance.choice(list(self.settings.items()))
            return f"{self.chance.choice(setting.places)} {name} {self.chance.choice(setting.values)}"
        if kind == "password":
            return f"password {self.chance.choice(self.users)}"
        if kind in ("user", "admin"):
            self.users.append(kind + suffix)
        return kind if kind == "write" else f"{kind} {kind}{suffix}"

    def _change(self) -> list[str]:
        before = self.path
        if before[-1] < self.hops and (len(before) == 1 or self.chance.random() < 0.6):
            command = "leap" if self.chance.random() < 0.2 else "upgrade"
            self.path = [*before, self.hops if command == "leap" else before[-1] + 1]
        else:
            command, self.path = "rollback", before[:-1] or before
        if self.path == before or self.chance.random() < 0.35:
            return [command]
        moment = self._moment(PHASES.get(command, PHASES["upgrade"]))
        if self.chance.random() < (0.1 if moment in SWAP_STEPS else 0.5):
            return [f"{command} lock {moment} {self.chance.randint(1, self.nodes)}"]
        fault = f"{self.chance.choice(['kill', 'crash', 'outage'])} {moment} {self.chance.randint(1, self.nodes)}"
        # Before its swap, the node may have no record of the upgrade yet.
        can_undo = command != "rollback" and moment in SWAP_STEPS
        sequel = self.chance.choice(["resume", "resume", "recover", *["rollback"] * can_undo])
        if sequel == "rollback" or (sequel == "recover" and command != "rollback"):
            self.path = before
        return [f"{command} {fault}", sequel]

    def _moment(self, phases: Mapping[str, int]) -> str:
        if self.chance.random() < 0.6:
            return self.chance.choice(SWAP_STEPS)
        phase, tasks = self.chance.choice(list(phases.items()))
        return f"{phase}+{self.chance.randint(0, tasks)}"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run owes to the nodes that earlier runs have upgraded: the rest of their soak time, and health checks. It is pure.

The nodes' journals are the only record, so any controller can continue. Only selected nodes count, and only while
another node of this run is to get their release.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass

from .._plan.amounts import wave_counts
from .._records.change import EarlierUpgrade
from .._records.plan import PlanRecord
from .rollout import Rollout


@dataclass(frozen=True)
class Continuation:
    rollout: Rollout
    upgrades: Mapping[str, EarlierUpgrade]  # by node, oldest first
    canary_count: int  # for each release

    @classmethod
    def of(cls, plan: PlanRecord, upgrades: Mapping[str, EarlierUpgrade]) -> Continuation:
        rollout = Rollout.of(plan)
        pending = {rollout.releases[name] for name in rollout.queue}
        relevant = [name for name in upgrades if upgrades[name] and rollout.releases[name] in pending]
        relevant.sort(key=lambda name: upgrades[name]["began"])
        first_size = wave_counts(plan["wave_sizes"][:1], len(plan["nodes"]))
        return cls(rollout, {name: upgrades[name] for name in relevant}, max(1, plan["canary"], *first_size))

    @property
    def soak_start(self) -> float:
        """When the latest of these upgrades ended, or 0."""
        return max((upgrade["ended"] for upgrade in self.upgrades.values()), default=0)

    def attendance(self, first_wave: int) -> dict[str, set[int]]:
        """Return the nodes to watch, each with the waves before which it is checked. Earlier waves do not take place.

        As within one run, canaries are checked before every wave, and any node before the waves of its cluster. The nodes
        of the latest run are checked before two waves, because the first has no soak time if it was interrupted.
        """
        rollout = self.rollout
        numbers = range(first_wave, len(rollout.waves) + 1)
        waves_of_cluster: dict[str, set[int]] = {}
        for number in numbers:
            for name in rollout.waves[number - 1]:
                waves_of_cluster.setdefault(rollout.cluster_of[name], set()).add(number)
        latest_run = {rollout.releases[name]: upgrade["run_id"] for name, upgrade in self.upgrades.items()}

        attendance = {}
        seen: Counter[str] = Counter()
        for name, upgrade in self.upgrades.items():
            release = rollout.releases[name]
            seen[release] += 1
            attended = set(waves_of_cluster.get(rollout.cluster_of[name], ()))
            if seen[release] <= self.canary_count:
                attended.update(numbers)
            elif upgrade["run_id"] == latest_run[release]:
                attended.update(numbers[:2])
            if attended:
                attendance[name] = attended
        return attendance

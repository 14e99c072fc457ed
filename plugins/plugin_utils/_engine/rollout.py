# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rollout policy: from the plan and the nodes' states, who goes next, or why nobody does. It is pure.

The plan's waves already keep the members of a cluster apart and in order. This only ever takes nodes out of a wave,
so a cluster's own rules always win. A node whose result is unknown counts as failed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from ...module_utils._text import plural
from .._plan.amounts import count_of
from .._plan.model import RECOVER, ROLLBACK, ROLLOUTS, release_of
from .._plan.skipping import left_out_with
from .._plan.verdict import names
from .._records.change import CLUSTER_REFUSED, DEADLINE, Outcome
from .._records.plan import PlanEntry, PlanRecord
from .._report.status import stops

MIN_FAILURES = 2
"""Without fleet_max_failures, fewer failures are taken for those of a host, and not of the release."""
NO_TIME = (
    "fleet_deadline passed before any node could be changed."
    " What to do: allow more time, or split the fleet with fleet_slice"
)


class State(Enum):
    """What a node has done in this run."""

    PENDING = auto()
    NOT_READY = auto()  # it could not be locked or staged
    POSTPONED = auto()
    HELD = auto()
    WAITING = auto()  # for the operator
    SUCCEEDED = auto()
    FAILED = auto()
    RELAPSED = auto()


States = Mapping[str, State]
"""By name, for the nodes that take part in the run."""
_STARTED = (State.WAITING, State.SUCCEEDED, State.FAILED, State.RELAPSED)


def _is_downgrade(plan: PlanRecord, node: PlanEntry) -> bool:
    return plan["direction"] == ROLLBACK and node["state"] == "upgrade" and bool(node.get("package"))


@dataclass(frozen=True)
class Rollout:
    """What the policy needs of a plan. Waves count from 1."""

    direction: str
    waves: Sequence[Sequence[str]]
    cluster_of: Mapping[str, str]
    after: Mapping[str, Sequence[str]]
    max_failures: str
    skips_left: int  # of fleet_skip_refused, after the plan's own
    canaries: Collection[str]
    releases: Mapping[str, str]  # by node
    downgrades: Collection[str] = ()  # their clusters change only if every member is ready
    postponed: Collection[str] = ()  # by fleet_pause_after; they take part only in their cluster's full backup

    @classmethod
    def of(cls, plan: PlanRecord) -> Rollout:
        cluster_of = {node["name"]: node["cluster"] for node in plan["nodes"]}
        skipped = {cluster_of.get(finding["node"]) for finding in plan["findings"] if stops(finding)}
        releases = dict.fromkeys(cluster_of, "")
        if plan["direction"] in ROLLOUTS:
            releases = {node["name"]: release_of(node["product"], node["to"]) for node in plan["nodes"]}
        return cls(
            direction=plan["direction"],
            waves=plan["waves"],
            cluster_of=cluster_of,
            after={node["name"]: node["after"] for node in plan["nodes"]},
            max_failures=plan["max_failures"],
            skips_left=count_of(plan["skip_refused"], len(plan["nodes"])) - len(skipped),
            canaries=set(plan["canaries"]),
            releases=releases,
            downgrades=[node["name"] for node in plan["nodes"] if _is_downgrade(plan, node)],
            postponed=[node["name"] for node in plan["nodes"] if node["state"] == "later"],
        )

    @property
    def queue(self) -> list[str]:
        """The nodes to change, wave by wave."""
        queued: list[str] = []
        for wave in self.waves:
            queued += wave
        return queued

    def has_started(self, states: States) -> bool:
        return any(states[name] in _STARTED for name in self.queue)

    def stop_reason(self, states: States) -> str:
        """Return why no further node may start, or ""."""
        if self.direction == RECOVER:  # its nodes are in trouble already
            return ""
        if self.direction in ROLLOUTS:  # a rollback may be urgent
            if relapsed := _having(states, states, State.RELAPSED):
                return f"{names(relapsed)} did not stay healthy after the {self.direction}"
            not_ready = _having(states, states, State.NOT_READY)
            # A node that is not queued has the new version already, and has failed its verification.
            if unverified := sorted(set(not_ready).difference(self.queue, self.postponed)):
                return f"{names(unverified)} could not be verified"
            if len({self.cluster_of[name] for name in not_ready}) > self.skips_left:
                return f"{names(not_ready)} could not be staged (fleet_skip_refused)"
        return self._over_budget(states) if self.max_failures else self._mostly_failing(states)

    def _over_budget(self, states: States) -> str:
        failed = len(_having(self.queue, states, State.FAILED, State.RELAPSED))
        if failed > count_of(self.max_failures, len(self.queue)):
            return f"{plural(failed, 'node')} failed, and fleet_max_failures is {self.max_failures}"
        return ""

    def _mostly_failing(self, states: States) -> str:
        """Count back from the latest wave, so that early successes do not pay for late failures."""
        failed = 0
        started = 0
        for wave in reversed(self.waves):
            failed += len(_having(wave, states, State.FAILED, State.RELAPSED))
            started += len(_having(wave, states, *_STARTED))
            if failed >= MIN_FAILURES and failed > started / 2:
                return f"{failed} of the last {started} nodes failed (fleet_max_failures)"
        return ""

    def decide(self, wave: int, states: States, is_late: bool, is_soaking: bool = False) -> dict[str, Outcome]:
        """Return for each pending node of a wave why it does not start, or {} if it does.

        is_soaking: only a soak time makes the wave late, which a later run can continue.
        """
        stop_reason = self.stop_reason(states)
        has_started = self.has_started(states)
        if is_late and not has_started and not is_soaking:  # a run without progress must not look like a pause
            stop_reason = stop_reason or NO_TIME
        holding_their_cluster = states if self.direction in ROLLOUTS else self.downgrades
        not_ready = _having(holding_their_cluster, states, State.NOT_READY)
        refused_member = {self.cluster_of[name]: name for name in not_ready}
        canaries = self._started_canaries(states)

        decisions: dict[str, Outcome] = {}
        for name in _having(self.waves[wave - 1], states, State.PENDING):
            cluster = self.cluster_of[name]
            if stop_reason:
                decisions[name] = not_started("held", stop_reason)
            elif cluster in refused_member:
                reason = left_out_with(refused_member[cluster])
                decisions[name] = {
                    "status": "refused",
                    "phase": "gate",
                    "reason": reason,
                    "reason_kind": CLUSTER_REFUSED,
                }
            elif is_late:
                decisions[name] = not_started("later", "its wave could not begin before fleet_deadline")
                decisions[name]["reason_kind"] = DEADLINE
            else:
                awaited = [other for other in self.after[name] if self.cluster_of[other] not in refused_member]
                decisions[name] = _awaiting(list(dict.fromkeys([*awaited, *canaries])), states)
        decisions.update(self._beyond_canaries(starting(decisions), canaries))
        return decisions

    def _started_canaries(self, states: States) -> list[str]:
        """Return the canaries that have started, or the nodes that took their place because they were left out."""
        with_canaries = {self.releases[name] for name in self.canaries}
        started = set(_having(self.queue, states, *_STARTED))
        return [name for name in self._first_of_releases(started) if self.releases[name] in with_canaries]

    def _first_of_releases(self, among: Collection[str]) -> list[str]:
        """Return those of some nodes that no other with the same release precedes."""
        first: list[str] = []
        seen: set[str] = set()
        for wave in self.waves:
            leading = [name for name in wave if name in among and self.releases[name] not in seen]
            seen.update(self.releases[name] for name in leading)
            first += leading
        return first

    def _beyond_canaries(self, candidates: Sequence[str], started: Sequence[str]) -> dict[str, Outcome]:
        """Of an untried release, postpone all but as many nodes as it has canaries. A cluster's nodes stay together."""
        untried = Counter(self.releases[name] for name in self.canaries)
        for name in started:
            untried.pop(self.releases[name], None)
        postponed = []
        for release, count in untried.items():
            nodes = [name for name in candidates if self.releases[name] == release]
            canary_clusters = {self.cluster_of[name] for name in nodes[:count]}
            postponed += [name for name in nodes if self.cluster_of[name] not in canary_clusters]
        outcome = not_started("later", "its wave had to replace the canaries, which were left out")
        return dict.fromkeys(postponed, outcome)

    def staging_waves(self) -> dict[str, int]:
        """Return the latest wave in which each node can be staged: before the first member of its cluster changes."""
        first_wave: dict[str, int] = {}
        for number, wave in enumerate(self.waves, 1):
            for name in wave:
                first_wave.setdefault(self.cluster_of[name], number)
        postponed = [name for name in self.postponed if self.cluster_of[name] in first_wave]
        return {name: first_wave[self.cluster_of[name]] for name in (*self.queue, *postponed)}

    def attendance(self, absent: Collection[str]) -> dict[str, set[int]]:
        """Return each node's own wave, and the later ones before which its health is checked.

        Those are the next wave and all later ones of its cluster. For a release's first nodes, they are all waves.
        """
        attended: dict[str, set[int]] = {}
        members: dict[str, list[str]] = {}
        first = set(self._first_of_releases(set(self.queue).difference(absent)))
        first.update(self.canaries)  # after a retry, they can have two waves
        for number, wave in enumerate(self.waves, 1):
            for name in wave:
                if name in absent:
                    continue
                last = len(self.waves) if name in first else min(number + 1, len(self.waves))
                attended[name] = set(range(number, last + 1))
                earlier_members = members.setdefault(self.cluster_of[name], [])
                for member in earlier_members:
                    attended[member].add(number)
                earlier_members.append(name)
        return attended


def starting(decisions: Mapping[str, Outcome]) -> list[str]:
    """Return the nodes that a result of decide() lets start."""
    return [name for name, outcome in decisions.items() if not outcome]


def _awaiting(awaited: Sequence[str], states: States) -> Outcome:
    """Return the outcome of a node if one that must succeed first has not, or {}."""
    # Detection has verified the nodes that take no part.
    unfinished = [name for name in awaited if name in states and states[name] != State.SUCCEEDED]
    if not unfinished:
        return {}
    if all(states[name] == State.POSTPONED for name in unfinished):
        return not_started("later", f"it comes after {names(unfinished)}")
    return not_started("held", f"{names(unfinished)} did not finish successfully")


def _having(candidates: Collection[str], states: States, *wanted: State) -> list[str]:
    return [name for name in candidates if states[name] in wanted]


def not_started(status: str, cause: str) -> Outcome:
    return {"status": status, "phase": "gate", "reason": f"Not started, because {cause}."}

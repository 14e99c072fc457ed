# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Seeded rollouts through the real planner, policy and report, with failures, relapses, kills, retries and two runners.

A fleet has two products and fresh hosts, which were set up with the new version. A release can turn bad at any time.
The servers and their locks are a model, which asserts the rules. A run is a generator, so that two can interleave.
"""

import itertools
import random
from collections import Counter
from dataclasses import dataclass, field

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.continuation import Continuation
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import progress_nodes, report_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.rollout import Rollout, starting
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.waves import state_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import found, node, plan

OLD, NEW = 0, 1
VERSIONS = {"influxdb": ("1.3.9", "1.4.3"), "couchdb": ("3.2.2", "3.3.1")}
CLOCK = itertools.count(1)
SAME = {"level": "points", "before": {"points": 1}, "after": {"points": 1}, "differences": []}


@dataclass
class Server:
    cluster: str
    product: str
    version: int
    upgrade: dict = field(default_factory=dict)
    is_interrupted: bool = False
    is_changing: bool = False
    has_crashed: bool = False
    failed_phase: str = ""
    lock: object = None

    def detected(self, name):
        findings = []
        if self.lock:
            findings.append(found("lock-held", "error"))
        if self.has_crashed:
            findings.append(found("node-relapsed", "blocker"))
        versions = VERSIONS[self.product]
        release = {"product": self.product, "version": versions[self.version], "target_version": versions[NEW]}
        past = {"failed_phase": self.failed_phase, "upgraded": bool(self.upgrade), "interrupted": self.is_interrupted}
        return node(name, self.cluster, findings=findings, **release, **past)


class Run:
    def __init__(self, servers, options, choices, trouble):
        self.servers, self.options, self.choices, self.trouble = servers, options, choices, trouble
        self.facts = {name: {"fleet_node": {"verified": True}} for name in servers}
        self.results = {}
        self.under_way = []
        self.plan = plan(*(server.detected(name) for name, server in servers.items()), **options).to_dict()
        self.rollout = Rollout.of(self.plan)
        self.id = str(next(CLOCK))
        self.upgrades = {name: servers[name].upgrade for name in self.plan["verify_only"] if servers[name].upgrade}
        self.last_wave = []
        self.has_turned_bad = False

    def has_trouble(self, share=1.0):
        return self.choices.random() < self.trouble * share

    def steps(self):
        yield from self.stage()
        absent = {name for name in self.rollout.queue if not self.facts[name].get("fleet_ready")}
        attendance = self.rollout.attendance(absent)
        continuation = Continuation.of(self.plan, self.upgrades)
        attendance.update(continuation.attendance(first_wave=1))
        earlier = self.earlier_nodes()
        assert all(continuation.soak_start >= self.upgrades[name]["ended"] for name in earlier)
        for wave in range(1, len(self.rollout.waves) + 1):
            if earlier and self.has_trouble(0.2):
                self.servers[self.choices.choice(earlier)].has_crashed = True
            self.check_health([name for name, waves in attendance.items() if wave in waves])
            states = {name: state_of(self.facts[name]) for name in [*self.rollout.queue, *self.results]}
            decisions = self.rollout.decide(wave, states, is_late=False)
            for name, outcome in decisions.items():
                self.facts[name].update(fleet_entered=True, fleet_outcome=outcome)
            self.begin(starting(decisions))
            yield
            if self.under_way and self.has_trouble(0.5):
                return self.end(progress_nodes(self.facts, self.plan, self.under_way), is_killed=True)
            self.finish_changes()
        self.check_health(attendance)
        return self.end(report_nodes(list(self.servers), self.facts, self.plan), is_killed=False)

    def earlier_nodes(self):
        """Return the nodes that earlier runs have upgraded to a version of this run, oldest first."""
        products = {self.servers[name].product for name in self.rollout.queue}
        names = [name for name in self.upgrades if self.servers[name].product in products]
        return sorted(names, key=lambda name: self.upgrades[name]["began"])

    def stage(self):
        for name in self.choices.sample(self.rollout.queue, len(self.rollout.queue)):
            server = self.servers[name]
            # Staging also refuses a node that the other run has finished since the plan.
            is_ready = not server.lock and server.version == OLD and not self.has_trouble(0.1)
            server.lock = server.lock or self
            if is_ready:
                self.facts[name]["fleet_ready"] = True
            else:
                self.facts[name]["fleet_outcome"] = {"status": "refused", "phase": "stage", "reason": "No."}
            yield

    def begin(self, names):
        if names:
            self.require_budget()
            self.require_canaries(names)
            self.last_wave = names
        # A member that has failed or could not be staged may be down.
        unsound = set()
        for name, facts in self.facts.items():
            if facts.get("fleet_outcome", {}).get("phase") in ("stage", "upgrade"):
                unsound.add(self.servers[name].cluster)
        for name in names:
            server = self.servers[name]
            assert server.cluster not in unsound
            assert (server.lock, server.version, name in self.results) == (self, OLD, False)
            server.is_changing = True
        down = Counter(server.cluster for server in self.servers.values() if server.is_changing)
        assert max(down.values(), default=0) <= 1
        self.under_way = names

    def require_budget(self):
        counts = Counter(self.results.values())
        failed = counts["rolled_back"]
        budget = self.options["max_failures"]
        assert not counts["relapsed"]
        if budget.endswith("%"):
            assert 100 * failed <= int(budget[:-1]) * len(self.rollout.queue)
        elif budget:
            assert failed <= int(budget)
        else:
            assert failed < 2 or failed <= counts["done"]
            last = Counter(self.results[name] for name in self.last_wave)
            assert last["rolled_back"] < 2 or last["rolled_back"] <= last["done"]

    def require_canaries(self, names):
        """Require that a product's first node is healthy, and that only canaries start until there is one."""
        allowed = self.options["canary"]
        if allowed is None:
            allowed = 0 if self.options["wave_sizes"] == ["10%"] else 1
        for product, count in Counter(self.servers[name].product for name in names).items():
            earlier = [name for name in self.earlier_nodes() if self.servers[name].product == product]
            tried = [name for name in self.results if self.servers[name].product == product]
            if earlier:
                assert not self.servers[earlier[0]].has_crashed
            elif allowed and tried:
                assert (self.results[tried[0]], self.servers[tried[0]].has_crashed) == ("done", False)
            elif allowed:
                assert count <= allowed

    def finish_changes(self, is_killed=False):
        for name in self.under_way:
            server = self.servers[name]
            server.is_changing = False
            server.is_interrupted = is_killed and self.choices.random() < 0.5
            if server.is_interrupted:
                continue
            if self.has_turned_bad or self.has_trouble():
                server.failed_phase = "upgrade"
                self.conclude(name, "rolled_back", "upgrade")
            else:
                server.version, server.failed_phase, server.has_crashed = NEW, "", self.has_trouble(0.1)
                server.upgrade = {"run_id": self.id, "began": next(CLOCK), "ended": next(CLOCK)}
                self.conclude(name, "done", "verify")
        self.has_turned_bad = self.has_turned_bad or self.has_trouble()
        self.under_way = []

    def conclude(self, name, status, phase):
        self.results[name] = status
        self.facts[name].update(fleet_outcome={"status": status, "phase": phase}, fleet_fingerprint=SAME)

    def check_health(self, names):
        for name in names:
            is_upgraded = name in self.upgrades or self.results.get(name) == "done"
            if is_upgraded and self.servers[name].has_crashed:
                self.conclude(name, "relapsed", "health")

    def end(self, nodes, is_killed):
        """Require a true report. After a kill, some swaps finish by themselves and the locks expire."""
        self.report = build({"id": "run", "unfinished": is_killed}, self.plan, nodes)
        statuses = {entry["name"]: entry["status"] for entry in self.report["nodes"]}
        changed = {name: status for name, status in statuses.items() if status in ("done", "rolled_back", "relapsed")}
        assert changed == self.results
        assert all(statuses[name] == "unknown" for name in self.under_way)
        if self.report["ok"]:
            assert not is_killed
            assert all(self.servers[name].version == NEW and not self.servers[name].has_crashed for name in changed)
        if self.report["outcome"] == "complete":
            assert {server.version for server in self.servers.values()} == {NEW}
        self.finish_changes(is_killed)
        for server in self.servers.values():
            if server.lock is self:
                server.lock = None


def interleave(new_run, choices, runners):
    """Play runs to their end. A further one starts at a random moment."""
    active = []
    while active or runners:
        if runners and (not active or choices.random() < 0.2):
            active.append(new_run().steps())
            runners -= 1
        steps = choices.choice(active)
        if next(steps, "ended") == "ended":
            active.remove(steps)


@pytest.mark.parametrize(("seed", "size"), [*((seed, 2 + seed % 40) for seed in range(80)), (80, 200), (81, 1000)])
@pytest.mark.slow
def test_a_rollout_keeps_its_rules_and_finishes(seed, size):
    choices = random.Random(seed)
    servers = {}
    for number in range(size):
        cluster = choices.randrange(size)
        version = NEW if choices.random() < 0.1 else OLD
        servers[f"n{number}"] = Server(f"c{cluster}", "influxdb" if cluster % 3 else "couchdb", version)
    is_large = size > 100
    options = {
        "wave_sizes": choices.choice([[], [1, 5, "25%"], ["10%"]]),
        "wave_limit": 100 if is_large else choices.choice([0, 1, 4]),
        "pause_after": 0 if is_large else choices.choice([0, 0, 1, 3]),
        "canary": choices.choice([None, None, 0, 1, 2]),
        "max_failures": choices.choice(["", "", "0", "2", "10%", "100%"]),
        "skip_refused": choices.choice(["0", "2", "100%", "100%"]),
    }
    trouble = 0.02 if is_large else choices.choice([0.1, 0.3, 0.7])
    for runners in (1, 1, 2, 2):
        interleave(lambda: Run(servers, options, choices, trouble), choices, runners)
        for server in servers.values():  # the operator accepts the relapses
            server.has_crashed = False

    while True:
        run = Run(servers, options, choices, trouble=0)
        list(run.steps())
        if run.report["outcome"] == "complete":
            break
        assert (run.report["outcome"], bool(run.results)) == ("paused", True)

    again = Run(servers, options, choices, trouble=0)
    list(again.steps())
    assert (again.report["outcome"], again.plan["waves"]) == ("complete", [])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run does after a copy or a join has finished, also in generated histories."""

from __future__ import annotations

import base64
import json
from typing import NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import blocking_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise.steps import (
    copy,
    detection,
    preflight,
)

from .test_migration_preflight import CLUSTER, NOTHING
from .test_migration_steps import CONTEXT, FAILED, HTTP, IDLE, JOIN, SERVER, scope

NAMES = ("app", "metrics")


class Command(NamedTuple):
    databases: str = ""
    accept: str = ""
    finish: bool = True
    method: str = "copy"


class World:
    """A server, its state file and a cluster. A run takes the role's decisions, and the transfer only counts."""

    def __init__(self, note=None):
        self.on_server = set(NAMES)
        self.in_cluster = set(note["made"] if note else ())
        self.note = note
        self.is_running = not note
        self.points = 0  # since the server started
        self.join = {}
        self.copied = []

    def start(self):
        self.is_running = True
        self.points = 0

    def _node(self):
        databases = [{"name": name, "subscriptions": []} for name in sorted(self.on_server)]
        return {
            **SERVER,
            "settings": {**SERVER["settings"], "http": HTTP},
            "server": {"metadata": {"databases": databases, "users": []}} if self.is_running else None,
            "config_error": None,
            "api": {"message": "Connection refused"},
            "state": {"join": {} if self.join else None},
        }

    def _store(self, arguments):
        self.note = json.loads(arguments["content"])
        return {}

    def run(self, command):
        """Return "nothing", "waiting", "done", or the ids that refuse the run."""
        results = {
            "influxdb_cluster_info": CLUSTER,
            "slurp": {"content": base64.b64encode(json.dumps(self.note).encode())} if self.note else FAILED,
            "influxdb_join_info": {"join": self.join},
            "influxdb_writers_info": {**IDLE, "total_points": self.points},
            "influxdb_metadata": {**NOTHING, "databases": sorted(self.in_cluster)},
            "influxdb_info": {},
            "influxdb_transfer": {},
            "node_note": self._store,
            "service": {},
        }
        options = {"databases": command.databases, "finish": command.finish, "method": command.method}
        variables = {"groups": {"influxdb_enterprise": ["m"]}, "fleet_packages": {"new": {}}}
        db, _modules = scope(results, options, influxdb_node=self._node(), **variables)
        detection.detect(db)
        preflight.preflight(db)
        if blockers := blocking_findings(db.fleet.findings, command.accept):
            return sorted(blocker["id"] for blocker in blockers)
        if db.fleet.node["moved"]:
            return "nothing"
        copy.save_state(db)
        selected = [database["name"] for database in db.move["metadata"]["databases"]]
        self.in_cluster.update(selected)
        self.copied += selected
        if not command.finish:
            return "waiting"
        copy.retire_server(db)
        self.is_running = False
        return "done"


@pytest.fixture(autouse=True)
def without_checks_of_the_server(monkeypatch):
    monkeypatch.setattr(preflight, "directory_findings", lambda _server: [])
    monkeypatch.setattr(preflight, "_observe_services", lambda _db: None)


@pytest.fixture(params=["this version", "0.7.0"])
def finished(request):
    if request.param == "0.7.0":
        return World({"made": list(NAMES), "moved": True, "stopping": False})
    world = World()
    assert world.run(Command()) == "done"
    return world


def test_deletions_on_either_side_leave_a_finished_copy_alone(finished):
    finished.in_cluster.remove("app")
    assert finished.run(Command()) == "nothing"
    finished.start()
    finished.on_server.clear()
    assert finished.run(Command()) == "nothing"


def test_writes_to_the_retired_server_need_a_decision(finished):
    finished.start()
    finished.points = 3
    assert finished.run(Command()) == ["database-exists", "late-writes"]
    assert finished.run(Command(accept="database-exists")) == ["late-writes"]
    assert finished.run(Command(accept="database-exists,late-writes", finish=False)) == "waiting"
    assert [finished.run(Command()) for _time in range(2)] == ["done", "nothing"]


def test_a_database_that_is_left_behind_blocks_the_finish_and_never_counts_as_migrated():
    world = World()
    assert world.run(Command("app", finish=False)) == "waiting"
    assert world.run(Command("app")) == ["databases-left"]
    assert [world.run(Command("app", "databases-left")) for _time in range(2)] == ["done", "nothing"]
    assert world.run(Command()) == ["api-unreachable"]
    world.start()
    assert world.run(Command()) == ["database-exists"]
    assert world.run(Command("metrics")) == "done"
    assert [world.run(Command(names)) for names in ("", *NAMES)] == ["nothing"] * 3


def test_a_database_that_is_dropped_during_the_migration_blocks_the_finish():
    world = World()
    world.run(Command(finish=False))
    world.on_server.remove("app")
    assert [world.run(Command(finish=finish)) for finish in (False, True)] == ["waiting", ["database-dropped"]]
    world.in_cluster.remove("app")
    assert world.run(Command()) == "done"


def test_a_finished_join_stays_finished_without_its_databases():
    world = World({"made": list(NAMES)})
    context = {**CONTEXT, "source": "1.8.10", "target": "1.8.11-c1.2.0", "manager": "deb"}
    world.join = {**JOIN, "context": context, "damaged": ["/d.dbfleet-oss"], "metadata": {"databases": [], "users": []}}
    world.start()
    world.points = 500
    world.in_cluster.clear()
    assert [world.run(Command(method=method)) for method in ("join", "copy")] == ["nothing"] * 2


COMMANDS = st.builds(
    Command,
    st.sampled_from(("", *NAMES)),
    st.sets(st.sampled_from(("databases-left", "database-dropped", "database-exists", "late-writes")))
    .map(sorted)
    .map(",".join),
    st.booleans(),
    st.just("copy"),
)
EVENTS = st.sampled_from(("repeat the last command", "start", "write", "drop on the server"))


@pytest.mark.slow
@settings(max_examples=100)
@given(st.lists(st.one_of(COMMANDS, EVENTS), min_size=3, max_size=10))
def test_any_history(moves):
    world = World()
    finished = set()
    last = Command()
    for move in moves:
        if move == "start":
            world.start()
        elif move == "write":
            world.points += world.is_running
        elif move == "drop on the server":
            world.on_server.discard("app")
        else:
            last = move if isinstance(move, Command) else last
            world.copied = []
            status = world.run(last)
            assert finished.isdisjoint(world.copied) or "database-exists" in last.accept
            finished -= set(world.copied)
            if status == "nothing":
                assert not (world.is_running and world.points)
                assert {name for name in world.on_server if last.databases in ("", name)} <= finished
            if status == "done":
                finished.update(world.copied)
                before = dict(world.note)
                assert (world.run(last), world.note) == ("nothing", before)

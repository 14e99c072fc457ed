# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generated histories of a CouchDB migration: the role's own steps, on a model of two clusters.

A command that has succeeded is always repeated. The model uses no code of the collection, except for the finish marker's
hashes. tests/integration/couchdb/test_finished_migration.py checks the modules on real servers.
"""

from __future__ import annotations

import base64
import copy
import itertools
import json
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml
from hypothesis import example, given, settings
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate.finish_marker import source_ids
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import blocking_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.product import PRODUCT
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.scope import Migration
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.steps import inspection
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import ROLES, scripted

from .test_new_cluster import HEALTHY, info
from .test_new_cluster_decisions import MARK, comparison
from .test_new_cluster_steps import FILE, NODE

NAMES = ("shop", "stock")
OLD_URL = "http://a:5984"


def steps_of(entry_point):
    """Return the steps that a task file of the role lists."""
    tasks = yaml.safe_load(Path(ROLES, "cloudant_to_new_cluster/tasks", f"{entry_point}.yml").read_bytes())
    by_name = {f"{PRODUCT.name}.{step.__name__}": step for step in PRODUCT.steps}
    return [by_name[task["dbfleet.upgrade.fleet_step"]["step"]] for task in tasks]


PHASES = [steps_of(name) for name in ("stage", "copy", "compare", "finish")]


class Command(NamedTuple):
    stage: str  # copy, compare or finish
    patterns: str = "*"
    accept: str = ""


@dataclass
class Database:
    created: int
    feed: list[tuple[str, bool]] = field(default_factory=list)  # each revision: an id, and whether it is deleted
    marker: dict | None = None

    @property
    def live(self):
        return {name for name, is_deleted in dict(self.feed).items() if not is_deleted}

    def mark(self):
        return {**MARK, "seq": len(self.feed), "documents": len(dict(self.feed)), "created": self.created}

    def lacking_in(self, target, since=0):
        return [revision for revision in self.feed[since:] if revision not in target.feed]


class Clusters:
    """Two clusters, the state file, and the modules that work on them."""

    def __init__(self):
        self.numbers = itertools.count(1)
        self.old = {name: Database(next(self.numbers), [("first", False), ("second", False)]) for name in NAMES}
        self.new = {}
        self.jobs = set()
        self.stored = "{}"

    def snapshot(self):
        return copy.deepcopy((self.old, self.new, self.jobs))

    def node_info(self, _arguments):
        return {"node": NODE, "files": {FILE: {"content": base64.b64encode(self.stored.encode()).decode()}}}

    def node_note(self, arguments):
        self.stored = arguments["content"]
        return {}

    def couchdb_info(self, arguments):
        is_old = arguments["host"] == "a"
        databases = self.old if is_old else self.new
        details = {}
        for name, database in databases.items():
            if any(fnmatchcase(name, pattern) for pattern in arguments["details"]):
                since = arguments["since"].get(name, len(database.feed))
                details[name] = {
                    "mark": database.mark(),
                    "written": since != len(database.feed),
                    "empty": not database.feed,
                    "emptied": not database.live,
                    "finish_marker": database.marker,
                }
        jobs = [] if is_old else [f"dbfleet {OLD_URL} {name} {name}" for name in sorted(self.jobs)]
        return info(*databases, details=details, replications=jobs, instance=arguments["host"], uuid=arguments["host"])

    def couchdb_replication(self, arguments):
        """Unlike the module, it ignores the marker. So the role's own decisions are what protects the data."""
        results = {}
        for name in arguments["databases"]:
            if arguments["state"] == "absent":
                self.jobs.discard(name)
                if name in arguments.get("finished", ()) and name in self.new:
                    sources = source_ids([OLD_URL], "a", name)
                    self.new[name].marker = {"sources": sources, "source_seq": arguments["finished"][name]}
                continue
            if name not in self.new:
                self.new[name] = Database(next(self.numbers))
            lacking = self.old[name].lacking_in(self.new[name])
            self.new[name].feed += lacking
            self.jobs.add(name)
            results[name] = {"changed": bool(lacking), "doc_write_failures": 0}
        return {"databases": results}

    def couchdb_compare(self, arguments):
        results = {}
        for name in arguments["databases"]:
            source, target = self.old[name], self.new[name]
            if "source_since" in arguments:
                latest = dict(source.lacking_in(target, arguments["source_since"][name]))
                kinds = {"writes": set(latest) & source.live, "deletions": (set(latest) - source.live) & target.live}
                found = {kind: {"documents": len(ids), "first": sorted(ids)} for kind, ids in kinds.items()}
                results[name] = {"unreplicated": {**found, "designs": {"documents": 0, "first": []}}}
                continue
            extra = target.lacking_in(source)
            recent = target.lacking_in(source, arguments["target_since"].get(name, len(target.feed)))
            marks = {"source": source.mark(), "target": target.mark()}
            results[name] = comparison({"extra": len(extra)}, recent={"extra": len(recent)}, marks=marks)
        return {"databases": results}

    def run(self, command):
        """Run a command as the engine does, and return the node's status."""
        modelled = ("node_info", "node_note", "couchdb_info", "couchdb_replication", "couchdb_compare")
        db, _called = scripted(
            Migration,
            {
                **{name: getattr(self, name) for name in modelled},
                "cloudant_cluster_info": HEALTHY,
                "couchdb_views": {"databases": {}},
                "couchdb_metadata": {},
                "wait_for": {},
            },
            others={"n": {}},
            groups={"cloudant_db": ["a"]},
            fleet_state_dir="/state",
            fleet_accept=command.accept,
            cloudant_to_new_cluster_nodes="n",
            cloudant_to_new_cluster_old={"host": "a", "ca_path": ""},
            cloudant_to_new_cluster_databases=command.patterns,
            cloudant_to_new_cluster_writes_are_off=command.stage == "compare",
            cloudant_to_new_cluster_finish=command.stage == "finish",
        )
        inspection.detect(db)
        inspection.preflight(db)
        if blocking_findings(db.fleet.findings, command.accept):
            return "refused"
        if db.batch["moved"]:
            return "nothing"
        try:
            for phase in PHASES:
                for step in phase:
                    step(db)
                if db.fleet.waiting:
                    return "waiting"
        except FleetError:
            return "failed"
        return "done"

    def edit(self, side, action, name):
        databases = self.old if side == "old" else self.new
        if name not in databases:
            return
        if action == "write":
            databases[name].feed.append((f"d{next(self.numbers)}", False))
        elif action == "drop":
            del databases[name]
        elif action == "recreate":
            databases[name] = Database(next(self.numbers))
        else:
            ids = sorted(databases[name].live)
            databases[name].feed += [(id_, True) for id_ in (ids if action == "empty" else ids[:1])]

    def forget(self, record):
        """Lose one of the two records of a finish, if the other one exists."""
        entries = json.loads(self.stored).get("databases", {})
        finished = {name for name, entry in entries.items() if entry.get("finished")}
        marked = {name for name, database in self.new.items() if database.marker}
        if record == "state file" and finished <= marked:
            self.stored = "{}"
        elif record == "markers":  # as after a finish by 0.7.0
            for name in marked & finished:
                self.new[name].marker = None


class History:
    def __init__(self):
        self.clusters = Clusters()
        self.finished = {}  # the finished databases of the new cluster, by name

    def run(self, command):
        """Run a command, and check that it writes to a finished database only by a decision."""
        clusters = self.clusters
        in_use = {name: database for name, database in self.finished.items() if clusters.new.get(name) is database}
        before = copy.deepcopy(in_use)
        old_before = copy.deepcopy(clusters.old)
        status = clusters.run(command)
        assert clusters.old == old_before
        for name, database in in_use.items():
            if "late-writes" not in command.accept:
                assert database.feed == before[name].feed
            if "destructive-copy" not in command.accept:
                assert database.live >= before[name].live
        if status in ("done", "nothing"):
            for name in clusters.old.keys() & clusters.new.keys():
                if fnmatchcase(name, command.patterns):
                    self.finished[name] = clusters.new[name]
                    lacking = clusters.old[name].live - dict(clusters.new[name].feed).keys()
                    assert not lacking, "the run succeeded, and the new cluster lacks documents"
        return status

    def run_twice(self, command):
        status = self.run(command)
        if status in ("refused", "failed"):
            return status
        before = self.clusters.snapshot()
        assert self.run(command) == ("waiting" if status == "waiting" else "nothing")
        assert self.clusters.snapshot() == before
        return status


DECISIONS = ("late-writes", "destructive-copy", "target-changed", "documents-there", "database-deleted")
COMMANDS = st.builds(
    Command,
    st.sampled_from(("finish", "compare", "copy")),
    st.sampled_from(("*", *NAMES)),
    st.sets(st.sampled_from(DECISIONS)).map(sorted).map(",".join),
)
RETIREMENTS = ("empty", "delete", "drop", "recreate")
EDITS = st.tuples(st.sampled_from(("old", "new")), st.sampled_from(("write", *RETIREMENTS)), st.sampled_from(NAMES))
HARMLESS_EDITS = st.one_of(
    st.tuples(st.just("old"), st.sampled_from(RETIREMENTS), st.sampled_from(NAMES)),
    st.tuples(st.just("new"), st.sampled_from(("write", "delete", "empty")), st.sampled_from(NAMES)),
)
RECORDS = st.sampled_from(("state file", "markers"))


@pytest.mark.slow
@settings(max_examples=100)
@given(st.lists(st.one_of(COMMANDS, EDITS, RECORDS, st.just("repeat the last command")), min_size=4, max_size=14))
@example([Command("finish", "shop"), ("old", "empty", "shop"), "repeat the last command", Command("finish")])
@example([Command("finish", "*", "documents-there"), "state file", ("old", "empty", "shop"), "repeat the last command"])
@example(
    [
        Command("finish", "*", "late-writes"),
        ("old", "empty", "shop"),
        ("old", "write", "shop"),
        "repeat the last command",
    ]
)
def test_any_history(moves):
    history = History()
    last = Command("finish")
    for move in moves:
        if isinstance(move, Command):
            last = move
            history.run_twice(last)
        elif move == "repeat the last command":
            history.run_twice(last)
        elif isinstance(move, str):
            history.clusters.forget(move)
        else:
            history.clusters.edit(*move)


@pytest.mark.slow
@settings(max_examples=50)
@given(COMMANDS, st.lists(HARMLESS_EDITS, min_size=1, max_size=5), st.booleans())
def test_the_finish_succeeds_again_while_the_old_cluster_is_retired(command, edits, has_markers):
    history = History()
    finish = command._replace(stage="finish")
    history.run_twice(command)
    assert history.run_twice(finish) in ("done", "nothing")
    if not has_markers:
        history.clusters.forget("markers")
    for edit in edits:
        history.clusters.edit(*edit)
        before = history.clusters.snapshot()
        assert history.run(finish) == "nothing"
        assert history.clusters.snapshot() == before


@pytest.mark.parametrize(
    ("command", "is_dropped_in_both", "status"),
    [
        (Command("compare"), False, "waiting"),
        (Command("finish"), False, "refused"),
        (Command("finish", "shop"), False, "refused"),
        (Command("finish", accept="database-deleted"), False, "done"),
        (Command("finish"), True, "done"),
    ],
)
def test_a_database_that_is_deleted_during_the_migration_blocks_the_finish(command, is_dropped_in_both, status):
    history = History()
    history.run(Command("copy"))
    history.clusters.edit("old", "drop", "stock")
    if is_dropped_in_both:
        history.clusters.edit("new", "drop", "stock")
    assert history.run_twice(command) == status


def test_a_finished_batch_does_not_answer_for_a_deletion_in_the_next_one():
    history = History()
    history.run(Command("finish", "shop"))
    history.run(Command("copy", "stock"))
    history.clusters.edit("old", "drop", "stock")
    assert [history.run(Command("finish", name)) for name in NAMES] == ["nothing", "refused"]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan announces besides the package."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.detection import footprint, idle_footprint
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.product import Routine
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.model import read_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import files
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan

NODE = {"service": {"name": "influxdb"}, "config_path": "/etc/own.conf", "settings": {"index_version": "inmem"}}
FACTS = {
    "fleet_role": "influxdb",
    "fleet_node": {"version": "1.8.10"},
    "fleet_request": {"target_version": "1.12.4"},
    "fleet_packages": {"old": {"path": "old.deb"}},
    "influxdb_node": NODE,
    "fleet_config": {"diff": ""},
}
TSI = {"influxdb_node": {**NODE, "shards": {"shards": [{"index": "tsi1"}]}}}


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        (TSI, "/etc/default/influxdb.dbfleet"),
        ({"fleet_packages": {"old": {}}}, "Rebuilds"),
        ({"fleet_config": {"diff": "-x"}}, "Edits /etc/own.conf"),
        ({"fleet_config": {}}, "Edits /etc/own.conf, if"),
        ({"influxdb_uses_snapshot": True}, "lists the data files"),
        ({"influxdb_uses_snapshot": True}, "notes deletes"),
        ({"fleet_installation": {"noexec": True}}, "/usr/lib/dbfleet"),
        ({"fleet_role": "cloudant_to_new_cluster"}, "validate_doc_update"),
    ],
)
def test_an_item_is_listed_only_where_it_applies(facts, words):
    assert [words in "\n".join(footprint(one)) for one in (FACTS, {**FACTS, **facts})] == [False, True]


def with_last_change(role, source, **facts):
    return {**FACTS, "fleet_role": role, "fleet_recovery": {"unfinished": None, "last": {"source": source}}, **facts}


@pytest.mark.parametrize(
    ("facts", "listed", "unlisted"),
    [
        (with_last_change("influxdb", "1.8.10"), "Moves index files", "with the snapshot"),
        (with_last_change("influxdb", "1.8.10", **TSI), "Backfills", "Installs /etc/default"),
        (with_last_change("influxdb", "1.11.8", **TSI), "Installs /etc/default", "b1"),
        (with_last_change("influxdb", "0.11.1", influxdb_catch_up="no"), "moves the shards", "Backfills"),
        (with_last_change("influxdb", "1.8.10", influxdb_rollback_data="snapshot"), "with the snapshot", "index"),
        (with_last_change("influxdb2", "2.7.12"), "Rewrites the bolt file", "meta.db"),
        (with_last_change("influxdb2", "1.8.10"), "rewrites meta.db", "bolt"),
        (with_last_change("influxdb2", "1.8.10", influxdb_rollback_data="snapshot"), "files of 2.x", "meta.db"),
        (with_last_change("influxdb_legacy", "0.7.3"), "Restores the data", "shard spaces"),
        (with_last_change("influxdb_enterprise", "1.1.5"), "Restores the saved metadata", "Drains"),
        (with_last_change("influxdb_to_enterprise", "1.8.10"), "Removes the node", "Creates"),
    ],
)
def test_a_rollback_lists_its_own_writes(facts, listed, unlisted):
    text = "\n".join(footprint(facts, "rollback"))
    assert (listed in text, unlisted in text) == (True, False)


@pytest.mark.parametrize("queries", [[], [{"name": "hourly"}]])
def test_the_backfill_is_listed_for_a_server_with_continuous_queries(queries):
    server = {"metadata": {"databases": [{"continuous_queries": queries}]}}
    lines = footprint({**FACTS, "influxdb_node": {**NODE, "server": server}})
    assert any(line.startswith("Backfills") for line in lines) == bool(queries)


def test_the_plan_of_a_rollback_shows_its_writes():
    last = {"id": "influxdb-1.2.4-1.3.9", "source": "1.2.4", "target": "1.3.9"}
    made = plan(node("a", last=last, footprint=["Rewrites a file"]), direction="rollback")
    pages = files.rendered(build({}, made.to_dict(), [{"name": "a"}]))
    for text in (table(made, is_compact=True), pages[files.HTML], pages[files.MARKDOWN]):
        assert "Rewrites a file" in text


@pytest.mark.parametrize(
    ("role", "facts", "words"),
    [
        ("influxdb", {"influxdb_node": {"state": {"backfill_pending": True}}}, "Backfills"),
        ("influxdb2", {"influxdb2_node": {"state": {"backfill_pending": True}}}, "Backfills"),
        ("influxdb_legacy", {"influxdb_legacy_cleanup": "true"}, "Deletes the migrated shards"),
    ],
)
def test_a_node_that_keeps_its_version_lists_only_the_work_that_is_left(role, facts, words):
    assert idle_footprint({"fleet_role": role}) == []
    left = idle_footprint({"fleet_role": role, **facts})
    made = plan(node("a", version="1.4.3", footprint=["Edits a file"], idle_footprint=left))
    pages = files.rendered(build({}, made.to_dict(), [{"name": "a"}]))
    for text in (table(made, is_compact=True), pages[files.MARKDOWN]):
        assert (words in text, "Edits a file" in text) == (True, False)


def test_a_guard_that_is_turned_off_is_not_listed():
    assert footprint({**FACTS, **TSI, "influxdb_compaction_guard": "false"}) == footprint(FACTS)


def test_the_plan_keeps_the_list_and_shows_each_item_once():
    made = read_plan(plan(node("a", footprint=["Shared", "Own"]), node("b", footprint=["Shared"])).to_dict())
    assert "Side effects on a, b\n  - Shared\n\nSide effects on a\n  - Own" in table(made).replace(" and ", ", ")


def test_what_every_plan_has_takes_one_line_and_stays_whole_in_the_report():
    usual = footprint(
        {**FACTS, "fleet_packages": {"old": {}}, "influxdb_uses_snapshot": True, "influxdb_catch_up": False}
    )
    seen = {"id": "clients-seen", "severity": "warning", "message": "Telegraf writes", "remedy": "wait"}
    routine = [effect for effect in usual if isinstance(effect, Routine)]
    made = plan(
        node(
            "a",
            footprint=[*usual, "Edits a file"],
            routine_footprint=routine,
            findings=[seen],
            hooks={"preflight": "own.yml"},
        )
    )
    compact = table(made, is_compact=True)
    assert [line for line in compact.splitlines() if line.startswith("  ")] == [
        "  - Edits a file",
        "  - Hook preflight on a: own.yml",
    ]
    assert "For 1 release note and the plan's routine details, see the report or add -v." in compact
    pages = files.rendered(build({}, made.to_dict(), [{"name": "a"}]))
    for text in (table(made, may_fold=False), pages[files.HTML], pages[files.MARKDOWN]):
        assert "Telegraf writes" in text and "Starts test servers" in text and "tsi1 indexes written by 1.3" in text


def test_the_rollback_of_a_container_announces_the_edit_of_its_definition():
    container = {"edits": [], "selection": {"name": "db", "root": "/run/db", "files": ["/srv/compose.yml"]}}
    last = {"id": "influxdb-1.8.10-1.12.4", "source": "1.8.10", "target": "1.12.4"}
    facts = {**FACTS, "fleet_runtime": container, "fleet_recovery": {"last": last}}
    assert "Edits the image in /srv/compose.yml" in footprint(facts, "rollback")


@pytest.mark.parametrize(
    ("source", "target", "configured", "is_shown"),
    [
        ("2.7.12", "2.9.1", None, True),
        ("2.8.0", "2.9.1", None, True),
        ("2.7.12", "2.8.0", True, True),
        ("2.7.12", "2.9.1", False, False),
        ("2.7.12", "2.8.0", None, False),
        ("2.8.0", "2.9.1", True, False),
        ("2.9.0", "2.9.1", None, False),
        ("1.8.10", "2.9.1", None, False),
    ],
)
def test_the_console_says_when_stored_tokens_become_hashes(source, target, configured, is_shown):
    facts = {
        **FACTS,
        "fleet_role": "influxdb2",
        "fleet_node": {"version": source},
        "fleet_request": {"target_version": target},
        "influxdb2_node": {"use_hashed_tokens": configured},
    }
    on_console = [line for line in footprint(facts) if not isinstance(line, Routine)]
    assert any("Hashes the API tokens" in line for line in on_console) == is_shown

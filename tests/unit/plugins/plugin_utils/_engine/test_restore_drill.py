# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore says about a copy's peers, and which drills it refuses."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import online, outlook
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_restore_outlook import node_with

SENDER = 'subscription "alerts"'
SENDING = {"senders": [SENDER], "count": 1, "is_marked": False, "obstacle": {}}
HELD = {"is_marked": True, "gaps": []}
DRILL = {"fleet_restore_drill": True}


def spare(found=None, product="influxdb", is_original=False, **variables):
    """Return a node whose server runs, and whose module returns an outlook with these fields."""
    node = node_with({"sending": SENDING, **(found or {})}, product, **variables)
    node.found["manifest"]["server"]["members"] = ["old"]
    node.found.update(machine={"is_original": is_original}, current={"running": True}, unfinished={})
    return node


def blockers(node):
    outlook.require_drill(node)
    return {finding.get("kind") or finding["id"]: finding for finding in outlook.expected(node)}


def test_senders_are_named_only_on_another_machine():
    assert blockers(spare(is_original=True)) == {}
    assert blockers(spare({"sending": {**SENDING, "senders": [], "count": 0}})) == {}
    blocker = blockers(spare())["copy-sends"]
    assert SENDER in blocker["message"]
    assert "fleet_restore_drill=true" in blocker["remedy"]


def test_unreadable_metadata_is_no_proof_of_silence():
    unreadable = {"sending": {"problem": "It is damaged"}}
    assert "could not be read" in blockers(spare(unreadable))["copy-sends"]["message"]
    with pytest.raises(FleetError, match="No drill is possible"):
        blockers(spare(unreadable, **DRILL))


def test_a_drill_is_announced_in_place_of_the_warning():
    found = blockers(spare(**DRILL))
    assert list(found) == ["drill"]
    assert SENDER in found["drill"]["message"]


def test_a_drill_does_not_replace_the_running_original():
    with pytest.raises(FleetError, match="would replace its running server"):
        blockers(spare(is_original=True, **DRILL))
    assert list(blockers(spare({"hold": HELD}, is_original=True, **DRILL))) == ["drill"]


@pytest.mark.parametrize(
    ("product", "keep", "problem"),
    [
        ("influxdb", "newer", "about replication peers"),
        ("couchdb", "restored", "about replication peers"),
    ],
)
def test_a_drill_that_needs_peers_is_refused(product, keep, problem):
    with pytest.raises(FleetError, match=problem):
        blockers(spare(product=product, fleet_restore_keep=keep, **DRILL))


def test_a_running_cluster_cannot_be_held():
    with pytest.raises(FleetError, match="running cluster"):
        online.refuse_drill(spare(product="influxdb_enterprise", **DRILL))


def test_a_drill_ends_only_by_a_decision():
    with pytest.raises(FleetError, match="is a drill copy"):
        blockers(spare({"hold": HELD}))
    assert SENDER in blockers(spare({"hold": HELD}, fleet_restore_drill="false"))["copy-sends"]["message"]


@pytest.mark.parametrize(
    ("hold", "is_original"), [({"problem": "It broke"}, True), ({"problem": "It broke", "is_marked": False}, False)]
)
def test_a_hold_that_cannot_be_read_may_be_there(hold, is_original):
    with pytest.raises(FleetError, match="whether this server is a drill copy"):
        blockers(spare({"hold": hold}, is_original=is_original))
    blockers(spare({"hold": hold}, is_original=is_original, fleet_restore_drill="false"))


def test_the_original_with_damaged_files_is_known_to_be_no_drill_copy():
    assert blockers(spare({"hold": {"problem": "It broke", "is_marked": False}}, is_original=True)) == {}


def test_the_backup_of_a_drill_copy_is_a_blocker():
    assert list(blockers(spare({"sending": {**SENDING, "is_marked": True}}))) == ["backup-held"]


def test_a_backup_without_a_record_of_replications_may_have_some():
    node = spare(product="couchdb")
    assert "does not record" in blockers(node)["copy-sends"]["message"]


@pytest.mark.parametrize("hold", [{"problem": "It broke"}, {**HELD, "gaps": [SENDER]}])
def test_a_drill_fails_without_proof_of_its_hold(hold):
    with pytest.raises(FleetError, match=r"hold"):
        list(outlook.follow_up(spare({"hold": hold}, **DRILL)))

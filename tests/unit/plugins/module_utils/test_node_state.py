# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state of a node, for every combination of its versions and its record."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._node_state import FINDINGS, Evidence, state_of

OLDER, OLD, NEW, NEWER = VERSIONS = "2.1.1", "2.7.12", "2.9.1", "2.10.0"
CHANGE, CONVERSION = "influxdb2-2.7.12-2.9.1", "influxdb_to_2-1.8.10-2.7.12"
NAMES = {
    "ok": "consistent",
    "rep": "replaced",
    "down": "downgraded",
    "undo": "downgraded",
    "by": "bypassed",
    "gone": "removed",
}
TABLE = {
    # Rows: installed is nothing, then VERSIONS. Columns: running likewise. "undo": a rollback finishes the job.
    None: """
        ok   ok   ok   ok   ok
        ok   ok   rep  rep  rep
        ok   rep  ok   rep  rep
        ok   rep  rep  ok   rep
        ok   rep  rep  rep  ok""",
    "applied": """
        gone ok   ok   ok   ok
        down down down down down
        undo undo undo undo undo
        ok   rep  rep  ok   rep
        by   rep  rep  rep  by""",
    "undone": """
        gone ok   ok   ok   ok
        down down down down down
        ok   rep  ok   rep  rep
        by   rep  rep  by   rep
        by   rep  rep  rep  by""",
}
CELLS = [
    (phase, installed, running, cell)
    for phase in (None, "applied", "undone")
    for (installed, running), cell in zip(itertools.product(("",) + VERSIONS, repeat=2), TABLE[phase].split())
]


def state(installed, running, *changes, **more):
    seen = Evidence(installed, running, None, "", False, changes, [one["id"] for one in changes])
    return state_of(seen._replace(**more))


def applied(name, **more):
    return dict({"id": name, "phase": "applied"}, **more)


def converted(has_new=True, old_written=False):
    parts = {side: {"data": "/" + side + "/data", "wal": "/" + side + "/wal"} for side in ("old", "new")}
    return applied(CONVERSION, moved=dict(parts, has_new=has_new, old_written=old_written))


@pytest.mark.parametrize("phase,installed,running,cell", CELLS)
def test_every_combination(phase, installed, running, cell):
    changes = [applied(CHANGE, phase=phase)] if phase else []
    for wrote, backups in itertools.product((None,) + VERSIONS, ([], [CHANGE])):
        more = {"wrote": wrote and (wrote, "/data"), "backups": backups}
        found = state(installed, running, *changes, **more)
        is_stranded = installed and wrote in VERSIONS[VERSIONS.index(installed) + 1 :] and NAMES[cell] != "downgraded"
        assert found.name == ("stranded" if is_stranded else NAMES[cell])
        assert bool(found.undo) == bool(cell == "undo" and backups) == ("rollback" in found.remedy)
        assert bool(found.message and found.remedy) == (found.name in FINDINGS)
        assert found.is_sound == (
            found.name in ("consistent", "bypassed") or (found.name == "downgraded" and installed == running)
        )
        assert state(installed, running, *changes, foreign="a proxy", **more).name == "foreign"
        assert state(installed, running, *changes, unfinished=True, **more).name == "unfinished"


@pytest.mark.parametrize(
    "installed,running,changes,name,undo,is_sound",
    [
        (OLD, OLD, [converted()], "consistent", None, True),
        ("1.8.10", OLD, [converted()], "downgraded", CONVERSION, False),
        ("1.12.4", "", [converted()], "downgraded", CONVERSION, False),
        ("1.8.10", "1.8.10", [converted()], "diverged", CONVERSION, False),
        ("1.8.10", "", [converted(old_written=True)], "diverged", CONVERSION, False),
        (OLD, OLD, [converted(old_written=True)], "diverged", CONVERSION, True),
        ("1.8.10", "", [converted(), applied(CHANGE)], "downgraded", None, False),
        ("1.8.10", "1.8.10", [converted(), applied(CHANGE)], "diverged", None, False),
        ("1.8.10", "", [converted(), applied(CHANGE, phase="undone")], "downgraded", CONVERSION, False),
    ],
)
def test_after_a_conversion_the_newer_points_are_named(installed, running, changes, name, undo, is_sound):
    found = state(installed, running, *changes)
    assert (found.name, found.undo and found.undo["id"], found.is_sound) == (name, undo, is_sound)
    assert ("/new/data" in found.message) == (name != "consistent")


@pytest.mark.parametrize(
    "version,change",
    [
        ("1.8.10", converted(has_new=False, old_written=True)),
        ("0.7.3", applied("influxdb_legacy-0.7.3-0.8.3")),
        ("0.11.1", applied("influxdb_metastore-0.11.1-1.8.10")),
    ],
)
def test_a_manual_rollback_that_ours_cannot_finish_can_be_adopted(version, change):
    found = state(version, version, change)
    assert (found.name, found.undo) == ("downgraded", None) and "to keep " + version in found.remedy
    assert state(version, version, dict(change, adopted=version)).name == "consistent"


def test_the_backup_of_an_undone_upgrade_is_no_remedy_for_a_later_downgrade():
    found = state(OLD, OLD, dict(applied(CHANGE), phase="undone", adopted=NEW))
    assert (found.name, found.undo) == ("downgraded", None) and "to keep " + OLD in found.remedy


def test_the_data_of_1_x_under_an_empty_2_x():
    found = state(OLD, OLD, wrote=("1.x", "/srv/data"))
    assert found.name == "stranded" and "intact in /srv/data" in found.message


@pytest.mark.parametrize(
    "version,change", [("2.6.12", "haproxy-2.6.12_1-2.6.12_2"), ("1.6.7rc0", "influxdb-1.3.9-1.6.7rc0")]
)
def test_revisions_and_release_candidates_are_no_drift(version, change):
    assert state(version, version, applied(change)).name == "consistent"


def test_no_rollback_is_advised_that_preflight_would_refuse():
    change = applied("couchdb-3.3.1-3.5.2")
    assert state("3.3.1", "3.3.1", change).undo and not state("3.3.1", "", change).undo


@pytest.mark.parametrize("running", ["", OLD, NEW])
def test_a_version_that_hides_data_is_neither_kept_nor_rolled_back_to(running):
    found = state_of(
        Evidence(OLD, running, None, "", False, [applied(CHANGE)], [CHANGE]), lambda *versions: versions == (OLD, NEW)
    )
    assert (found.name, found.is_sound, found.undo) == ("stranded", False, None)


def test_a_change_that_has_only_begun_leaves_no_expected_version():
    assert state(OLDER, OLDER, applied(CHANGE, phase="begun")).name == "consistent"


def test_a_release_candidate_is_older_than_its_release():
    assert state("1.6.7rc0", "1.6.7rc0", applied("influxdb-1.3.9-1.6.7")).name == "downgraded"


@pytest.mark.parametrize(
    "installed,running,changes,advice",
    [
        (NEW, OLD, [], "before any restart, run the upgrade playbook with the target 2.9.1, or install 2.7.12 again"),
        (OLD, NEW, [], "before any restart, install 2.9.1 again"),
        (OLD, OLD, [applied(CHANGE)], "then run the upgrade again; or run dbfleet.upgrade.rollback"),
        (OLD, NEW, [applied(CHANGE)], "then install 2.9.1 again and restart the service"),
        ("1.8.10", "", [converted()], "then install influxdb2 2.7.12 again"),
    ],
)
def test_the_remedy_names_the_version_to_install(installed, running, changes, advice):
    assert advice in state(installed, running, *changes).remedy

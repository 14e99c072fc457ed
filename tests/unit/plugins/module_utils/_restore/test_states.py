# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records here are literals, because released versions have stored them so."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import call, states
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.record import Record
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore

quick = test_node_restore.quick
FORWARD = "prepared begun stopped saved set_aside cleared filled installed replaced starting started".split()
FAILURE = {"msg": "It does not start"}
CONDITIONS = ("is_under_way", "awaits_start", "is_finished", "is_returning")


def up_to(state):
    return FORWARD[: FORWARD.index(state) + 1]


def stored(state_dir, has_marker, **fields):
    fields.setdefault("follows_unfinished", False)
    state_dir.join("restore.json").write(json.dumps(fields))
    if has_marker:
        state_dir.join("restore-unfinished.json").write('{"name": "first"}')
    return Record(str(state_dir))


@pytest.mark.parametrize("state", FORWARD + ["unfilled", "kept", "emptied", "put_back", "returned"])
def test_each_state_is_read_from_its_stored_value(tmpdir, state):
    assert stored(tmpdir, True, done=[state]).has(getattr(states, state.upper()))


@pytest.mark.parametrize(
    ("fields", "has_marker", "reported", "conditions"),
    [
        ({"done": []}, False, "", ""),
        ({"done": ["prepared"]}, False, "prepared", ""),
        ({"done": ["prepared"], "follows_unfinished": True}, True, "prepared", ""),
        ({"done": up_to("begun")}, False, "prepared", ""),
        ({"done": up_to("begun")}, True, "prepared", "is_under_way"),
        ({"done": up_to("stopped"), "failure": None}, True, "stopped", "is_under_way"),
        ({"done": up_to("saved")}, True, "stopped", "is_under_way"),
        ({"done": up_to("installed")}, True, "stopped", "is_under_way"),
        ({"done": up_to("replaced")}, True, "replaced", "is_under_way awaits_start"),
        ({"done": up_to("starting")}, True, "replaced", "is_under_way awaits_start"),
        (
            {"done": up_to("starting"), "taken": []},
            True,
            "replaced",
            "is_under_way awaits_start",
        ),
        ({"done": up_to("started")}, True, "replaced", "is_under_way"),
        ({"done": up_to("started")}, False, "replaced", "is_finished"),
        ({"done": up_to("stopped"), "failure": FAILURE}, True, "stopped", "is_under_way is_returning"),
        ({"done": up_to("stopped"), "failure": FAILURE}, False, "stopped", ""),
        (
            {"done": up_to("filled") + ["emptied", "put_back", "returned"], "failure": FAILURE},
            True,
            "stopped",
            "is_under_way is_returning",
        ),
    ],
)
def test_the_conditions_of_a_stored_record(tmpdir, fields, has_marker, reported, conditions):
    record = stored(tmpdir, has_marker, **fields)
    assert call._unfinished(record).get("state", "") == (reported if has_marker else "")
    assert [name for name in CONDITIONS if getattr(record, name)()] == conditions.split()


@pytest.mark.parametrize(
    ("manifest", "has_marker", "expected"),
    [
        ({"sha256": "a"}, True, True),
        ({"sha256": "a"}, False, False),
        ({"sha256": "b"}, True, False),
        ({"sha256": "a", "rebuild": True}, True, False),
    ],
)
def test_only_an_unfinished_restore_of_the_same_backup_is_resumed(tmpdir, manifest, has_marker, expected):
    record = stored(tmpdir, has_marker, done=up_to("stopped"), manifest=manifest)
    assert record.is_resumed_by({"manifest": {"sha256": "a"}}) == expected


def test_a_restore_stores_the_forward_states_in_their_order(tmpdir):
    server = test_node_restore.Server(tmpdir)
    server.restore()
    assert json.loads(server.state.join("restore.json").read())["done"] == FORWARD

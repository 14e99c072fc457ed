# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a cleanup lets a CouchDB member write the password hashes that 3.3 cannot read."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cleanup import Cleanup, remove
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

SETTING = {"kind": "setting", "path": "/etc/00-dbfleet-rollback.ini", "bytes": 0, "freed_bytes": 0}
RESULT = {"removed": [SETTING], "kept": [], "rollback_removed": [], "bytes": 0, "freed_bytes": 0}


def survey(installed, *rollbacks):
    return {"removed": [], "couchdb": {"installed": installed, "rollbacks": list(rollbacks)}}


def member_a(selected=None, outside=None, group="couchdb", **variables):
    """Return the cleanup of a, whose peer b has a survey as a selected host, as one outside the limit, or none."""
    peer = {"fleet_cluster": "east", "group_names": [group], "cleanup_survey": selected}
    return scripted(
        Cleanup,
        {"node_cleanup": RESULT},
        others={"b": peer},
        fleet_cluster="east",
        group_names=["couchdb"],
        groups={"all": ["a", "b"]},
        ansible_play_hosts_all=["a", "b"] if selected else ["a"],
        cleanup_survey=RESULT,
        cleanup_peer_surveys={"results": [{"item": "b", **outside}] if outside else []},
        **variables,
    )


@pytest.mark.parametrize(
    ("peer", "needed_by"),
    [
        ({"selected": survey("3.5.2", "3.3.1")}, []),
        ({"selected": survey("3.3.1")}, ["b"]),
        ({"selected": survey("")}, ["b"]),
        ({"outside": survey("3.5.2", "3.3.1")}, ["b"]),
        ({"outside": survey("3.5.2", "3.4.3")}, []),
        ({"outside": survey("3.3.1")}, ["b"]),
        ({}, ["b"]),
        ({"group": "haproxy"}, []),
    ],
)
def test_the_former_formats_stay_while_a_peer_may_need_them(peer, needed_by):
    cleanup, modules = member_a(**peer)
    remove(cleanup)
    assert modules.arguments("node_cleanup")[0]["former_formats_needed_by"] == needed_by


def test_check_mode_says_that_they_stay():
    cleanup, modules = member_a(outside=survey("3.3.1"), check_mode=True)
    [line] = remove(cleanup)["lines"]
    assert line.startswith("A real run keeps 00-dbfleet-rollback.ini: b may run")
    assert modules.calls == []


@pytest.mark.parametrize(("installed", "password"), [("3.5.2", "secret"), ("", None)])
def test_only_a_node_with_couchdb_gets_the_login(installed, password):
    cleanup, modules = member_a(cloudant_db_admin_user="admin", cloudant_db_admin_password="secret")
    cleanup.survey = survey(installed)
    remove(cleanup)
    assert modules.arguments("node_cleanup")[0].get("password") == password

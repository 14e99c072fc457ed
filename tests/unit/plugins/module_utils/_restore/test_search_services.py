# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.couchdb import CouchDB

Node = collections.namedtuple("Node", ["run_command"])
NOUVEAU = "couchdb-nouveau.service"


@pytest.mark.parametrize(
    ("has_search", "restart_code", "expected"),
    [(True, 0, ["was restarted"]), (True, 1, ["could not be restarted"]), (False, 0, [])],
)
def test_only_a_running_search_service_is_restarted(has_search, restart_code, expected):
    restarted = []

    def run(argv):
        if "restart" in argv:
            restarted.append(argv[-1])
            return Result(restart_code, "", "")
        return Result(0 if NOUVEAU in argv else 3, "", "")

    notes = []
    manifest = {"data": {}, "configuration": [], "server": {"has_search": has_search}}
    CouchDB(manifest, Node(run), "").configure_service(notes.append)
    assert restarted == [NOUVEAU] * len(expected)
    assert [note.partition(":")[0] for note in notes] == [NOUVEAU + " " + text for text in expected]

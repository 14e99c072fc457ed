# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The finish marker, and what a further copy would bring. Real servers: integration/couchdb/test_finished_migration.py."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.names import FINISH_MARKER
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.pair import DatabaseNames, silent
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import unreplicated
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import finish_marker
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import (
    DB,
    Scripted,
    failing,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import connector, pair


def marked_target(source, former_urls):
    target = Scripted("new")
    target.on("POST /db/_bulk_docs", [])
    assert finish_marker.write(source.client(), target.client(), DB, former_urls, "5-x", True)
    assert not target.bodies("POST")
    assert finish_marker.write(source.client(), target.client(), DB, former_urls, "5-x", False)
    [request] = target.bodies("POST")
    target.on("GET /db/" + FINISH_MARKER, request["docs"][0])
    return target


def test_the_marker_is_written_once():
    source = Scripted("old")
    target = marked_target(source, [])
    assert not finish_marker.write(source.client(), target.client(), DB, [], "5-x", False)


def test_the_marker_refuses_only_its_own_source():
    target = marked_target(Scripted("old"), ["http://old2:5984"]).client()
    for host in ("old", "old2"):
        with pytest.raises(FleetError, match="has finished"):
            finish_marker.require_unfinished(Scripted(host).client(), target, DB)
    finish_marker.require_unfinished(Scripted("other").client(), target, DB)
    finish_marker.require_unfinished(Scripted("old").client(), target, DatabaseNames("archive", "db"))


@pytest.mark.parametrize(("rejects_sequence", "writes"), [(False, ["late"]), (True, ["early", "late"])])
def test_only_what_would_change_the_target_counts(rejects_sequence, writes):
    source, target = Scripted("old"), Scripted("new")
    source.db.put("early", "1-a").put("copied", "1-a").put("late", "1-a").put("_design/lock", "1-a")
    source.db.put("live", "2-a", deleted=True).put("never-copied", "2-a", deleted=True)
    target.db.put("copied", "1-a").put("live", "1-a")
    rows = [{"id": "live", "value": {"rev": "1-a"}}, {"key": "never-copied", "error": "not_found"}]
    target.on("POST /db/_all_docs", {"rows": rows})
    if rejects_sequence:
        source.on("GET /db/_changes.limit=0", failing(400, "bad_request"))
    options = pair(database="db", source_since={"db": "1-x"})
    found = unreplicated.count(options, connector(source, target), silent)["unreplicated"]
    expected = {"writes": writes, "deletions": ["live"], "designs": ["_design/lock"]}
    assert found == {kind: {"documents": len(ids), "first": ids} for kind, ids in expected.items()}

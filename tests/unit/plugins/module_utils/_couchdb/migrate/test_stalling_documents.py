# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import long_ids
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import unreadable
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import (
    DB,
    Scripted,
    failing,
)


def test_only_missing_documents_with_long_ids_are_copied():
    source, target = Scripted("old"), Scripted("new")
    missing, present = "x" * 1000, "y" * 1000
    source.db.put("short", "1-a").put(missing, "1-b", "1-a").put(present, "1-a")
    target.db.put(present, "1-a")
    source.on("POST /db/_bulk_get", {"results": [{"docs": [{"ok": {"_id": missing}}, {"error": {}}]}]})
    target.on("POST /db/_bulk_docs", [])
    assert long_ids.copy(source.client(), target.client(), DB) == 1
    assert source.bodies("POST") == [{"docs": [{"id": missing, "rev": "1-b"}, {"id": missing, "rev": "1-a"}]}]
    assert target.bodies("POST /db/_bulk_docs") == [{"docs": [{"_id": missing}], "new_edits": False}]


def test_unreadable_documents_are_those_that_the_target_lacks_and_the_source_cannot_serve():
    source, target = Scripted("old"), Scripted("new")
    source.db.put("body", "1-a").put("copied", "1-a").put("file", "1-a", _attachments={"f": {}}).put("fine", "1-a")
    target.db.put("copied", "1-a")
    source.on("GET /db/(body|copied|file/f)", failing(500, "read_beyond_eof"))
    assert unreadable.find(source.client(), target.client(), DB) == ["body", "file"]

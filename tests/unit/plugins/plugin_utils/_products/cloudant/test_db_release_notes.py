# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a CouchDB plan says of its own server, and what it leaves to the release notes."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.clients import FILTERED
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.javascript import Survey
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import is_gap, noted_difference
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import (
    compatibility,
    lockout,
    weatherreport,
)

VIEWS = {"views": {"all": {"map": "code"}}}


@pytest.mark.parametrize(
    ("design", "engine", "checks_views", "is_named"),
    [
        (VIEWS, "91", True, False),
        (VIEWS, "91", False, True),
        (VIEWS, "1.8.5", True, True),
        ({**VIEWS, "language": "query"}, "1.8.5", True, False),
        ({"validate_doc_update": "code"}, "91", True, True),
        ({"filters": {"mine": "code"}, "language": "JavaScript"}, "91", True, True),
        ({"rewrites": "code"}, "91", True, True),
        ({"rewrites": [{"from": "a", "to": "b"}]}, "91", True, False),
    ],
)
def test_another_engine_is_a_warning_only_for_code_at_risk(design, engine, checks_views, is_named):
    survey = Survey()
    survey.add("_users", {"_design/_auth": {"validate_doc_update": "code"}})
    survey.add("shop", {"_design/app": design})
    server = {"javascript_engine": f"spidermonkey {engine}"}
    package = {"relations": {"Depends": "libmozjs-78-0"}}
    (found,) = compatibility.engine_findings(server, [], package, "3.5.2", survey.result(), checks_views)
    assert ("shop/_design/app" in found["message"]) == is_named
    assert bool(noted_difference(found)) != is_named
    (unknown,) = compatibility.engine_findings(server, [], package, "3.5.2")
    assert unknown["severity"] == "warning"


def test_a_default_is_named_once_and_the_number_of_shards_is_a_release_note():
    warning, note, *_removed = compatibility.behavior_findings([], "2.3.1", "3.3.1", ["[couchdb] max_document_size"])
    assert "1 GiB" in warning["message"] and "8 MB" not in warning["message"]
    assert "2 shards" in noted_difference(note)


@pytest.mark.parametrize(
    ("source", "level", "gaps", "is_named"),
    [
        ("3.3.1", "info", [], False),
        ("3.3.1", "warning", [FILTERED], False),
        ("3.3.1", "error", [FILTERED], True),
        ("3.3.1", "warning", ["no log"], True),
        ("3.4.3", "info", ["no log"], False),
    ],
)
def test_a_new_lockout_is_named_if_the_log_cannot_rule_it_out(source, level, gaps, is_named):
    files = [{"path": "/etc/local.ini", "content": f"[log]\nlevel = {level}\n"}]
    assert bool(lockout.failed_login_gaps({"gaps": gaps}, files, source, "3.5.2")) == is_named


@pytest.mark.parametrize("stream", ["stdout", "stderr"])
def test_a_build_without_a_working_weatherreport_is_a_release_note(stream):
    output = "Runtime terminating during boot ({'cannot get bootfile','no_dot_erlang.boot'})"
    (note,) = weatherreport.weatherreport_gaps({"rc": 1, stream: output})
    assert is_gap(note) and noted_difference(note)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("for each (var tag in doc.tags) {}", "javascript-unsupported"),
        ("// for each (old) tag\nlog('for each (x)'); /* for each (y) */", "javascript-engine"),
    ],
)
def test_syntax_that_the_new_engine_rejects_is_a_decision(code, expected):
    survey = Survey()
    survey.add("shop", {"_design/app": {"filters": {"tagged": f"function (doc) {{ {code} }}"}}})
    server = {"javascript_engine": compatibility.LEGACY_ENGINE}
    package = {"relations": {"depends": "libmozjs-78-0"}}
    (found,) = compatibility.engine_findings(server, [], package, "3.5.2", survey.result())
    assert found["id"] == expected

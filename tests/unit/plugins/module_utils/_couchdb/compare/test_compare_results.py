# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What couchdb_compare makes of branches, attachments, indexes and functions."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.pair import silent
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import compare_revisions
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.compare import compare
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import Scripted, failing
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import connector, pair

VIEW = "_design/app/_view/v"
FILTER = "_design/app/filters/f"
PROBE = "POST /dbfleet_function_check_.*/_show/probe0"
PLAIN = "POST /dbfleet_function_check_.*/_show/plain0"


class Servers(object):
    def __init__(self, directory):
        self.old, self.new = Scripted("old"), Scripted("new")
        self._directory = str(directory)

    def put(self, name, **body):
        for server in (self.old, self.new):
            server.db.put(name, "1-a", **body)

    def on(self, pattern, in_source, in_target):
        self.old.on(pattern, in_source)
        self.new.on(pattern, in_target)

    def compare(self, **options):
        params = pair(database="db", sample=100, wait=0, work_dir=self._directory, views=True, target_since={})
        params.update(options)
        return compare(params, connector(self.old, self.new), lambda: 0.0, None, silent)


@pytest.fixture
def servers(tmp_path):
    return Servers(tmp_path)


def rows(*triples):
    return {"rows": [{"id": name, "key": key, "value": value} for name, key, value in triples]}


@pytest.mark.parametrize(("body", "kind"), [({"_conflicts": ["1-a"]}, "conflicts"), ({}, "newer")])
def test_only_a_live_branch_is_a_conflict(servers, body, kind):
    servers.old.db.put("a", "1-a")
    servers.new.db.put("a", "1-b", "1-a", **body)
    assert servers.compare()["examples"] == {kind: ["a"]}


def test_writes_after_the_targets_sequence_are_recent(servers):
    servers.new.db.put("early", "1-a").put("late", "1-a")
    result = servers.compare(target_since={"db": "1-g1AAAA"})
    assert result["examples"] == {"extra": ["early"], "recent_extra": ["late"]}
    assert (result["differences"]["extra"], result["recent"]["extra"]) == (2, 1)
    leaves = {"revisions": ["1-a"], "deleted": False}
    assert result["first"][1] == {"id": "late", "difference": "extra", "source": None, "target": leaves}


@pytest.mark.parametrize(("salt", "rehashed"), [("same", 1), ("other", 0)])
def test_an_upgraded_password_hash_is_no_difference(servers, salt, rehashed):
    name = "org.couchdb.user:ann"
    servers.old.db.put(name, "1-a", salt="same", derived_key="a", iterations=10)
    servers.new.db.put(name, "2-b", salt=salt, derived_key="b", iterations=600).former[name] = ["1-a"]
    result = servers.compare()
    assert (result["equal"], result["rehashed"]["documents"]) == (bool(rehashed), rehashed)


@pytest.mark.parametrize(("content", "different"), [("text", []), ("other", ["a"])])
def test_attachments_with_another_digest_are_compared_by_content(servers, content, different):
    servers.old.db.put("a", "1-a", _attachments={"f": {"content_type": "text/plain", "digest": "md5-1"}})
    servers.new.db.put("a", "1-a", _attachments={"f": {"content_type": "text/plain", "digest": "md5-2"}})
    servers.on(r"GET /db/a/f\?rev=1-a", "text", content)
    assert servers.compare()["sample"]["different"] == different


def test_other_properties_are_a_difference_and_another_layout_is_reported(servers):
    servers.on("GET /db/_revs_limit", 5, 1000)
    info = servers.old.db.info()
    servers.on("GET /db$", dict(info, cluster={"q": 2, "n": 3}), dict(info, cluster={"q": 2, "n": 1}))
    result = servers.compare()
    assert (result["equal"], result["properties"]) == (False, {"_revs_limit": {"source": 5, "target": 1000}})
    assert result["layout"] == {"n": {"source": 3, "target": 1, "members": 1}}


AB = rows(("a", 1, 1), ("b", 2, 2))


@pytest.mark.parametrize(
    ("in_source", "in_target", "category", "text"),
    [
        (AB, rows(("a", 1.0, 1), ("b", 2, 2.0)), None, None),
        (AB, rows(("a", 1, 1)), "different", "returns 1 row instead of 2"),
        (AB, rows(("a", 1, 1), ("b", 2, 3)), "different", "returns different keys or values"),
        (AB, rows(("b", 2, 2), ("a", 1, 1)), "different", "returns its rows in a different order"),
        (AB, failing(500, "crash"), "different", "fails with crash, because"),
        (failing(500, "crash"), AB, "broken", "crash, because"),
        (AB, failing(500, "timeout"), "skipped", "timeout, because"),
        (failing(504, "gateway"), AB, "skipped", "gateway, because"),
        (failing(401, "unauthorized"), AB, "skipped", "unauthorized, because"),
    ],
)
def test_view_rows(servers, in_source, in_target, category, text):
    servers.put("_design/app", views={"v": {"map": "m"}, "lib": {"map": "shared code"}})
    servers.on("GET /db/" + VIEW, in_source, in_target)
    result = servers.compare()
    assert result["equal"] is (category in (None, "broken")) and result["views"]["indexes"] == 1
    for key in ("different", "skipped", "broken"):
        if key == category:
            assert result["views"][key][VIEW].endswith(text)
        else:
            assert result["views"][key] == {}


@pytest.mark.parametrize(("value", "is_equal"), [([2, 0.1 + 0.2], True), ([2, 0.31], False)])
def test_reduce_results_may_differ_in_order_and_rounding(servers, value, is_equal):
    servers.put("_design/app", views={"v": {"map": "m", "reduce": "r"}})
    servers.on("GET /db/" + VIEW, AB, AB)
    servers.on(r"GET /db/.*\?group=true$", rows((None, 1, [0.3, 2])), rows((None, 1, value)))
    assert servers.compare()["equal"] is is_equal


def test_rows_of_differing_documents_are_left_out_unless_there_are_too_many(servers, monkeypatch):
    servers.put("_design/app", views={"v": {"map": "m", "reduce": "_sum"}})
    servers.old.db.put("b", "1-a")
    servers.on("GET /db/" + VIEW, AB, rows(("a", 1, 1)))
    assert servers.compare()["views"] == {"indexes": 1, "different": {}, "skipped": {}, "broken": {}}
    monkeypatch.setattr(compare_revisions, "TRACKED", 0)
    assert servers.compare()["views"]["skipped"] == {VIEW: "too many documents differ"}


@pytest.mark.parametrize(("target_since", "different"), [({}, [VIEW]), ({"db": "0-g1AAAA"}, [])])
def test_applications_may_replace_a_view_in_a_target_in_use(servers, target_since, different):
    servers.put("_design/app", views={"v": {"map": "m"}})
    servers.new.db.put("_design/app", "2-b")
    servers.on("GET /db/" + VIEW, AB, rows())
    assert list(servers.compare(target_since=target_since)["views"]["different"]) == different


def test_a_partitioned_view_is_read_by_partition_and_past_the_query_limit(servers):
    servers.put("_design/app", views={"v": {"map": "m"}})
    servers.put("p:a")
    info = dict(servers.old.db.info(), props={"partitioned": True})
    servers.on("GET /db$", info, info)
    view = "GET /db/_partition/p/" + VIEW
    servers.on(view, AB, dict(rows(("a", 1, 1)), total_rows=2))
    servers.new.on(view + ".*&skip=1", dict(rows(("b", 2, 2)), total_rows=2))
    assert servers.compare()["equal"]


@pytest.mark.parametrize(
    ("features", "text"), [(["search"], "returns 1 row instead of 2"), ([], "fails with no search service")]
)
def test_search_indexes_are_compared_by_count(servers, features, text):
    servers.put("_design/app", indexes={"s": {}})
    welcome = {"couchdb": "Welcome", "version": "3.5.0"}
    servers.on("GET /$", dict(welcome, features=["search"]), dict(welcome, features=features))
    servers.on("GET /db/_design/app/_search/s", {"total_rows": 2}, {"total_hits": 1})
    assert servers.compare()["views"]["different"] == {"_design/app/_search/s": text}


def compare_filter(servers, code="function () {}"):
    """Return the categories of the result in which the filter is, with their reasons."""
    servers.put("_design/app", filters={"f": code})
    servers.on("DELETE /dbfleet_function_check_", {}, {})
    result = servers.compare(functions=True)
    assert result["functions"].pop("functions") == 1
    assert len(servers.old.bodies("DELETE")) == len(servers.new.bodies("DELETE")) == 1
    outcome = {category: reasons[FILTER] for category, reasons in result["functions"].items() if reasons}
    assert result["equal"] is (set(outcome) <= {"untested"})
    return outcome


@pytest.mark.parametrize(
    ("in_source", "in_target", "expected"),
    [
        ([["passes"]], [["passes"]], {}),
        ([["passes"]], [["drops"]], {"different": "drops the document empty, which it passes in the source"}),
        ([["returns 1"]], [["returns 2"]], {"different": "returns another result for the document empty"}),
        (
            [["returns 1"]],
            [["throws on"]],
            {"different": "throws on the document empty, which it handles in the source"},
        ),
        ([["passes"]], failing(500, "crash"), {"different": "fails with crash, because"}),
        ([["passes"]], {}, {"different": "fails with an empty result"}),
        ([["passes"]], [], {"skipped": "a server did not return a result for each sample document"}),
        ({}, [["passes"]], {"untested": "compiles on both servers, but cannot be called with sample documents"}),
    ],
)
def test_function_results(servers, in_source, in_target, expected):
    servers.on(PLAIN, failing(500, "render_error"), failing(500, "timeout"))
    servers.on(PROBE, in_source, in_target)
    assert compare_filter(servers) == expected


@pytest.mark.parametrize(("in_target", "categories"), [("returns 2", []), ("rejects", ["different"])])
def test_a_function_that_reads_the_clock_may_return_other_values(servers, in_target, categories):
    servers.on(PLAIN, {}, {})
    servers.on(PROBE, [["returns 1"]], [[in_target]])
    assert list(compare_filter(servers, "function () { return Date.now(); }")) == categories


@pytest.mark.parametrize(
    ("in_source", "category"), [({}, "different"), (failing(500, "compilation_error"), "untested")]
)
def test_a_function_that_does_not_compile(servers, in_source, category):
    servers.on(PLAIN, in_source, failing(500, "compilation_error"))
    assert compare_filter(servers) == {category: "fails with compilation_error, because"}


def test_a_function_that_times_out_is_skipped(servers):
    servers.on(PLAIN, {}, {})
    servers.on(PROBE, [["passes"]], failing(500, "timeout"))
    assert list(compare_filter(servers)) == ["skipped"]


def test_identical_functions_run_in_five_databases_and_the_rest_inherit_a_difference(servers):
    names = ["db{0}".format(number) for number in range(7)]
    for name in names:
        for server in (servers.old, servers.new):
            server.add(name).put("_design/app", "1-a", filters={"f": "function () {}"}).put(name, "1-a")

    def drop_in_db2(body):
        return [["drops" if body["database"] == "db2" else "passes"], []]

    servers.on("DELETE /dbfleet_function_check_", {}, {})
    servers.on(PLAIN, {}, {})
    servers.on(PROBE, [["passes"], []], drop_in_db2)
    results = servers.compare(functions=True, databases=names, parallel=1)["databases"]
    assert [name for name in names if not results[name]["equal"]] == ["db2", "db5", "db6"]
    assert len(servers.new.bodies(PROBE)) == 5


def test_no_further_search_index_is_built_after_a_timeout(servers):
    servers.put("_design/app", indexes={"a": {"index": "i"}, "b": {"index": "i"}})
    servers.old.on("GET /$", {"couchdb": "Welcome", "version": "3.5.0", "features": ["search"]})
    servers.old.on(".*/_search/", failing(504, "gateway"))
    assert len(servers.compare()["views"]["skipped"]) == 2
    assert len(servers.old.bodies(".*/_search/")) == 1

# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import compare as comparison
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import compare_revisions
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import Couch, connector
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import pair as pair_of

pytest.importorskip("requests")

NONE = {"missing": 0, "extra": 0, "newer": 0, "revisions": 0, "moving": 0, "conflicts": 0}


class Pair(object):
    """Two servers with a database of one name, and a clock that only waiting moves."""

    def __init__(self, folder, versions=("3.3.3", "3.5.0"), name=u"t/one+x"):
        self.old, self.new = (Couch(host, version) for host, version in zip(("old", "new"), versions))
        self.source, self.target = self.old.add(name), self.new.add(name)
        self.name = name
        self.folder = folder
        self.time = 0.0
        self.pauses = []
        self.told = []

    def both(self, name, *revisions, **body):
        self.source.put(name, *revisions, **body)
        self.target.put(name, *revisions, **body)

    def sleep(self, seconds):
        self.time += seconds
        if self.pauses:
            self.pauses.pop(0)()

    def compare(self, **more):
        params = pair_of(
            database=self.name, sample=100, wait=0, work_dir=str(self.folder), views=False, target_since={}
        )
        params.update(more)
        connect = connector(self.old, self.new)
        return comparison.compare(params, connect, lambda: self.time, self.sleep, self.told.append)


def feeds_read(couch):
    return sum(path.endswith("_changes") for _method, path, _body in couch.asked)


@pytest.fixture
def pair(tmp_path):
    return Pair(tmp_path)


def test_equal_whatever_the_order(pair):
    names = [u"a", u"ü/+ %\t\\n", u"line\nbreak", u"_design/app", u"\u20ac"]
    for name in names:
        pair.source.put(name, "2-b", "1-a")
    for name in reversed(names):
        pair.target.put(name, "1-a", "2-b")
    pair.both("gone", "3-c", deleted=True)
    found = pair.compare()
    assert (found["equal"], found["moving"], found["changed"], found["differences"]) == (True, False, False, NONE)
    assert found["documents"] == {"source": 6, "target": 6}
    assert found["sample"] == {"documents": 6, "different": []}
    assert os.listdir(str(pair.folder)) == [], "nothing is left of the rows"


@pytest.mark.parametrize(
    ("source", "target", "kind"),
    [
        ([("1-a",), {}], None, "missing"),
        (None, [("1-a",), {}], "extra"),
        ([("2-a",), {"deleted": True}], None, "missing"),
        ([("1-a", "1-b"), {}], [("1-a",), {}], "revisions"),
        ([("2-a",), {}], [("2-b",), {}], "revisions"),
        ([("2-a",), {"deleted": True}], [("2-a",), {}], "revisions"),
    ],
)
def test_every_difference_is_counted_and_named(pair, source, target, kind):
    pair.both("same", "1-a")
    for database, document in ((pair.source, source), (pair.target, target)):
        if document:
            database.put(u"ö", *document[0], **document[1])
    found = pair.compare()
    assert not found["equal"] and found["differences"] == dict(NONE, **{kind: 1})
    [first] = found["first"]
    assert (first["id"], first["difference"]) == (u"ö", kind)
    for side, document in (("source", source), ("target", target)):
        shown = document and {"revisions": list(document[0]), "deleted": document[1].get("deleted", False)}
        assert first[side] == shown


def test_target_updates_count_as_newer_not_lost(pair):
    """The target knows the leaves of the source, as former revisions of its own."""
    for name in ("went on", "deleted", "in conflict"):
        pair.source.put(name, "1-a")
    pair.target.put("went on", "2-b").former["went on"] = ["1-a"]
    pair.target.put("deleted", "2-b", deleted=True).former["deleted"] = ["1-a"]
    pair.target.put("in conflict", "2-b")
    found = pair.compare()
    assert not found["equal"] and found["differences"] == dict(NONE, newer=2, revisions=1)
    assert {first["id"]: first["difference"] for first in found["first"]} == {
        "went on": "newer",
        "deleted": "newer",
        "in conflict": "revisions",
    }


def test_several_databases_in_one_call(pair):
    pair.both("a", "1-a")
    pair.old.add("other").put("b", "1-a")
    pair.new.add("other")
    found = pair.compare(database=None, databases=[pair.name, "other"])
    assert {name: one["equal"] for name, one in found["databases"].items()} == {pair.name: True, "other": False}


def test_result_is_the_same_with_many_files_as_with_one(pair, monkeypatch):
    """Compares a thousand documents ten at a time, with a few lines in memory."""
    monkeypatch.setattr(comparison, "PART", 10)
    monkeypatch.setattr(compare_revisions, "BUFFERED", 7)
    most = []
    monkeypatch.setattr(comparison.Tally, "add", lambda tally, *sides: most.append(len(sides[0])) or add(tally, *sides))
    for number in range(1000):
        pair.both("doc{0}".format(number), "1-a")
    for number in range(0, 1000, 40):
        pair.target.remove("doc{0}".format(number))
        pair.source.put("new{0}".format(number), "1-a")
    found = pair.compare()
    assert found["differences"] == dict(NONE, missing=50) and len(found["first"]) == 10
    assert found["documents"] == {"source": 1025, "target": 975}
    assert len(most) > 90 and max(most) < 50


add = comparison.Tally.add


@pytest.mark.parametrize("version", ["1.6.1", "1.0.0.5-local", "2.0.0", "3.3.3"])
def test_the_sequences_of_every_version(tmp_path, version):
    pair = Pair(tmp_path, (version, "3.5.0"))
    pair.both("a", "1-a")
    pair.source.put("b", "1-a")
    assert pair.compare()["differences"] == dict(NONE, missing=1)
    feeds = [path for _method, path, _body in pair.old.asked if path.endswith("_changes")]
    assert feeds == ["t%2Fone%2Bx/_changes"] * 3


def test_concurrent_writes_are_not_differences(pair):
    """An earlier write that never arrived is still a difference."""
    pair.both("a", "1-a")
    pair.source.put("lost", "1-a")
    feeds = []

    def write(name):
        feeds.append(name)
        pair.source.put("a", "{0}-b".format(len(feeds) + 1))

    pair.old.feeds = write
    found = pair.compare(wait=3)
    assert found["moving"] and not found["equal"]
    assert found["differences"] == dict(NONE, missing=1, moving=1)
    assert [first["id"] for first in found["first"]] == ["lost"]


def test_waits_for_writes_in_flight(pair):
    pair.source.put("a", "1-a")
    pair.pauses = [lambda: None, lambda: pair.target.put("a", "1-a")]
    found = pair.compare(wait=10)
    assert found["equal"] and not found["moving"] and pair.time == 3


def test_late_but_persistent_difference_is_reported(pair):
    """The target refuses what is written during the comparison."""
    writes = [lambda: pair.source.put("refused", "1-a")]
    pair.old.feeds = lambda name: writes and feeds_read(pair.old) > 1 and writes.pop()()
    found = pair.compare(wait=5)
    assert found["differences"] == dict(NONE, missing=1) and not found["moving"]


def test_concurrently_purged_document_does_not_count_as_present(pair):
    """No feed reports a purge, or that a database was recreated under the same name."""
    pair.both("a", "1-a")
    pair.both("b", "1-a")
    pair.new.feeds = lambda name: feeds_read(pair.new) == 2 and pair.target.remove("a")
    with pytest.raises(FleetError) as caught:
        pair.compare(wait=3)
    assert caught.value.facts["reason"] == "feed"
    assert "t/one+x at http://new:5984 lists 2 documents, but the database counts 1" in str(caught.value)


def test_one_revision_with_two_contents(pair):
    stub = {"content_type": "text/plain", "revpos": 1, "digest": "md5-x", "length": 5, "stub": True}
    pair.both("same", "1-a", _attachments={"a b.txt": stub})
    pair.source.put("body", "1-a", value=1)
    pair.target.put("body", "1-a", value=2)
    pair.source.put("file", "1-a", _attachments={"f": stub})
    pair.target.put("file", "1-a", _attachments={"f": dict(stub, content_type="text/html")})
    found = pair.compare()
    assert found["differences"] == NONE and not found["equal"]
    assert found["sample"] == {"documents": 3, "different": ["body", "file"]}
    assert pair.compare(sample=0)["equal"]


def test_a_body_that_changes_before_it_is_read_is_no_difference(pair):
    pair.both("a", "1-a", value=1)
    documents = type(pair.old.client()).documents
    try:
        type(pair.old.client()).documents = lambda client, *asked: pair.source.put("a", "2-b", value=2) and documents(
            client, *asked
        )
        assert pair.compare()["equal"]
    finally:
        type(pair.old.client()).documents = documents


@pytest.mark.parametrize(("database", "differences"), [("_users", 0), ("other", 1)])
def test_the_document_that_each_version_writes_itself(tmp_path, database, differences):
    pair = Pair(tmp_path, name=database)
    pair.source.put("_design/_auth", "1-old")
    pair.target.put("_design/_auth", "1-new")
    assert pair.compare()["differences"]["revisions"] == differences


def test_unreplicated_local_documents_are_reported(pair):
    checkpoints = [
        "6fc80472645f1b63c145f4dfb81856bb",
        "6fc80472645f1b63c145f4dfb81856bb+continuous",
        "4XmPf1DGZfvMHL4HIZ.k_A==",
    ]
    pair.source.local = ["_local/" + name for name in checkpoints + ["purge-mrview-x", "settings", "copied"]]
    pair.target.local = ["_local/copied", "_local/6fc80472645f1b63c145f4dfb81856bc"]
    found = pair.compare()
    assert found["equal"] and found["local"] == {
        "missing": 1,
        "first": ["_local/settings"],
        "different": [],
        "extra": [],
    }
    pair.old.version = "1.6.1"
    assert pair.compare()["local"] is None


def test_progress_is_reported_while_the_feeds_are_read(pair, monkeypatch):
    monkeypatch.setattr(comparison.pair, "PROGRESS_INTERVAL", 0.01)
    told = threading.Event()
    pair.told = type("Told", (list,), {"append": lambda self, found: list.append(self, found) or told.set()})()
    pair.both("a", "1-a")
    pair.new.feeds = lambda name: told.wait(20)
    assert pair.compare()["equal"]
    assert pair.told[0]["rows_total"] == 2 and pair.told[0]["rows_done"] < 2


def test_a_side_that_fails_does_not_wait_for_the_other(pair, monkeypatch):
    monkeypatch.setattr(comparison.pair, "PROGRESS_INTERVAL", 0.01)
    failed = threading.Event()
    late = []
    pair.old.feeds = lambda name: late.append(not failed.wait(20))

    def refuse(name):
        raise FleetError("no", reason="server")

    pair.new.feeds = refuse
    with pytest.raises(FleetError):
        pair.compare()
    assert not late
    failed.set()


@pytest.mark.parametrize(
    ("done", "total", "seconds", "rate", "left"), [(0, 100, 5, 0, None), (50, 100, 5, 10, 5), (120, 100, 10, 12, 0)]
)
def test_progress(done, total, seconds, rate, left):
    found = comparison.progress(done, total, seconds)
    assert (found["rows_per_second"], found["seconds_left"]) == (rate, left) and found["rows_total"] >= found[
        "rows_done"
    ]


def test_a_disk_that_is_full_is_reported(pair, monkeypatch):
    def full(*_arguments):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(comparison.Side, "_write", full)
    with pytest.raises(FleetError) as caught:
        pair.compare()
    assert caught.value.facts["reason"] == "disk" and "No space left" in str(caught.value)
    assert os.listdir(str(pair.folder)) == []
    with pytest.raises(FleetError) as caught:
        pair.compare(work_dir=str(pair.folder / "none"))
    assert caught.value.facts["reason"] == "disk"


def test_missing_database_is_not_treated_as_empty(pair):
    del pair.new.databases[pair.name]
    with pytest.raises(FleetError) as caught:
        pair.compare()
    assert caught.value.facts["reason"] == "not-found"

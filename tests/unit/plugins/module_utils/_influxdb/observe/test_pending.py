# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restart would change. tests/integration/test_pending_settings.py compares real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import sentences_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe import pending

INDEX = "[data] index-version"


def changes(monkeypatch, settings, listeners=None):
    """Return what a restart of a server that reports no setting would change."""
    observation = {"errors": [], "settings": settings, "defaults": {}, "listeners": listeners or {}}
    monkeypatch.setattr(pending.InfluxdbObserver, "__init__", lambda *_arguments: None)
    monkeypatch.setattr(pending.InfluxdbObserver, "observe", lambda _observer: observation)
    return sentences_of(pending.of_v1({}))


@pytest.mark.parametrize(
    "listeners,address,expected",
    [
        ({"TCP port 8086": "0.0.0.0"}, ":8086", []),
        ({"TCP port 8086": "::"}, "127.0.0.1:8086", ["bind-address of TCP port 8086: :: -> 127.0.0.1"]),
        ({"TCP port 8086": "127.0.0.1"}, "localhost:8086", []),
        ({}, "localhost:8086", ["bind-address of TCP port 8086: closed -> localhost"]),
        ({"TCP port 8086": "::"}, ":0", ["bind-address of TCP port 8086: :: -> closed"]),
    ],
)
def test_a_listener_changes_unless_only_a_host_name_differs(monkeypatch, listeners, address, expected):
    assert changes(monkeypatch, {"[http] bind-address": address}, listeners) == expected


@pytest.mark.parametrize(
    "directories,index,is_in_doubt",
    [
        ([], "tsi1", False),
        (["rp/9", "rp/10/index"], "tsi1", False),
        (["rp/9", "rp/10/index"], "inmem", True),
        (["rp/9/index", "rp/10"], "tsi1", True),
        (["rp/1/index", "_series/07"], "tsi1", False),
    ],
)
def test_the_newest_shard_shows_the_index_in_use(monkeypatch, tmpdir, directories, index, is_in_doubt):
    for directory in directories:
        tmpdir.join("db", directory).ensure(dir=True)
    assert bool(changes(monkeypatch, {"[data] dir": str(tmpdir), INDEX: index})) == is_in_doubt


def test_an_empty_meta_directory_is_not_the_one_in_use(monkeypatch, tmpdir):
    assert changes(monkeypatch, {"[meta] dir": str(tmpdir)})
    tmpdir.join("meta.db").write("x")
    assert not changes(monkeypatch, {"[meta] dir": str(tmpdir)})


def test_the_newest_shard_may_be_in_a_database_that_begins_with_a_dot(monkeypatch, tmpdir):
    tmpdir.ensure(".db/rp/1/fields.idx")
    assert changes(monkeypatch, {"[data] dir": str(tmpdir), INDEX: "tsi1"})

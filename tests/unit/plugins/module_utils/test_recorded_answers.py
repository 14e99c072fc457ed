# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests the clients against real responses. An unrecorded request fails: run `tests/lab/lab record` for the version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.metadata import version_tuple
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.backup import backup_command, execute
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb import session as couchdb
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb import session as influxdb
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy import (
    session as influxdb_legacy,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import (
    Recording,
    Replay,
    Serving,
    path_of,
    releases,
)


def told(ask, product, release, *arguments, **user):
    """Return the clients' results for a recording, which must contain exactly their requests."""
    replay = Replay(Recording.read(path_of(product, release)))
    with Serving(replay) as serving:
        found = ask(serving.params(**user), *arguments)
    assert (replay.unknown, replay.unasked) == ([], [])
    return found


@pytest.mark.parametrize("release", releases("influxdb"))
@pytest.mark.slow
def test_influxdb(release):
    """Every release counts the same, but for a point before 1970, which 0.10 cannot count."""
    found = told(influxdb.ask, "influxdb", release)
    counts = {
        (
            bucket["database"],
            None if bucket["policy"] in ("default", "autogen") else bucket["policy"],
            bucket["start"],
        ): bucket["counts"]
        for bucket in found["points"]["buckets"]
    }
    expected = dict(influxdb.COUNTS)
    if release == "0.10.3":
        expected[influxdb.BEFORE_1970] = {u"old": {u"v": 2}}
    assert counts == expected
    assert found["points"]["totals"]["covered"] == len(counts)
    assert found["series"]["totals"]["series"] == 7
    for level in influxdb.LEVELS:
        assert (found["again " + level]["equal"], found["again " + level]["additions"]) == (True, [])
    assert (found["info"]["auth_enabled"], found["info"]["authenticated"]) == (True, True)
    assert [found[user]["authenticated"] for user in (None, "reader", "stranger")] == [False, False, False]
    assert {found[user]["reason"] for user in (None, "reader", "stranger")} == {"credentials"}


@pytest.mark.parametrize("release", releases("influxdb"))
def test_binaries_of_influxdb(release):
    """What the module for backups runs was run, and an exit code of 0 means that there is a backup."""
    recording = Recording.read(path_of("influxdb", release))
    params = {"program": "influxd", "host": "HOST"}
    for kind, folder in (("metadata", "meta"), ("legacy", "backup"), ("portable", "portable")):
        for database in [None, "metrics"] if kind == "legacy" else [None]:
            argv = backup_command(dict(params, kind=kind, dest="FOLDER/" + folder), database)
            if kind == "portable" and version_tuple(release) < [1, 5, 0]:
                with pytest.raises(FleetError, match="failed"):
                    execute(argv, 1, lambda argv: recording.run_command(argv[4:]))
            else:
                execute(argv, 1, lambda argv: recording.run_command(argv[4:]))
    left = [name for program in recording.programs for name in program["files"]]
    assert "FOLDER/meta/meta.00" in left and "FOLDER/backup/metrics.keep.00001.00" in left
    argv = backup_command(dict(params, kind="metadata", dest="FOLDER/none"))
    with pytest.raises(FleetError, match="EOF"):
        execute(argv[:2] + ["-database", "nosuch"] + argv[2:], 1, lambda argv: recording.run_command(argv[4:]))


def test_influxdb_legacy():
    """From 0.7.3 to 0.8.3 and 0.8.8, each on the directory of the former: all is counted, and found again once it was migrated."""
    before, found = None, {}
    for release, ask in influxdb_legacy.SESSIONS.items():
        found[release] = told(ask, "influxdb_legacy", release, before, lambda: None, username="root", password="root")
        before = before or found["0.7.3"]["fingerprint"]["fingerprint"]
    assert before["rows"] == influxdb_legacy.ROWS
    assert before["metadata"]["continuous_queries"]["test"] == [influxdb_legacy.QUERY]
    assert [found[release]["again"]["differences"] for release in found] == [[], [], []]
    assert [found[release]["again"]["equal"] for release in found] == [True, True, True]
    assert found["0.8.3"]["unmigrated"]["difference_count"] == 6
    assert (found["0.8.3"]["migrates"], found["0.8.3"]["idle"]) == (True, True)
    assert [space["name"] for space in found["0.8.3"]["spaces"]["spaces"]] == [
        "short",
        "long",
        "short",
        "long",
        "short",
    ]
    assert {found[release]["refused"] for release in ("0.7.3", "0.8.3")} == {"credentials"}


@pytest.mark.parametrize("release", releases("couchdb"))
@pytest.mark.slow
def test_couchdb(release):
    """Three nodes, of which the second is taken out of service and back."""
    replay = Replay(Recording.read(path_of("couchdb", release)))
    servers = [Serving(replay, name) for name in couchdb.NODES]
    for server in servers:
        server.__enter__()
    try:
        found = couchdb.ask([server.params() for server in servers], lambda: None)
    finally:
        for server in servers:
            server.__exit__()
    # The recordings lack the read of a peer's flag, which only a warning needs. test_maintenance_modules.py covers it.
    peer_flag = "GET /_node/{0}/_config/couchdb/maintenance_mode".format(couchdb.NODES[0])
    unknown = [request for request in replay.unknown if peer_flag not in request]
    assert (unknown, replay.unasked) == ([], [])
    assert found["refused"] == "credentials"
    assert (found["cluster"]["names"], found["cluster"]["problems"]) == (list(couchdb.NODES), [])
    assert [database["name"] for database in found["cluster"]["databases"]] == list(couchdb.DATABASES)
    assert [copies["name"] for copies in found["copies"]] == list(couchdb.NODES)
    assert (found["sync"]["in_sync"], found["sync of one"]["in_sync"]) == (True, True)
    assert [changed for changed, _node in found["states"]] == [True, False, True, True, False]
    assert [node["up"]["status"] for _changed, node in found["states"]] == ["maintenance_mode"] * 2 + [
        "nolb",
        "ok",
        "ok",
    ]
    assert [(compared["equal"], compared["differences"]["missing"]) for compared in found["compared"]] == [
        (True, 0),
        (False, 3),
    ]
    assert found["secured"] == [True, False]

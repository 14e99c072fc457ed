# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup of a real influxd while shards expire and are dropped."""

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.backup import backup
from dbfleet_lab.shell import wait_until


@pytest.fixture
def server(start_server):
    server = start_server({"retention": {"check-interval": "100ms"}})
    for database in ("kept", "gone"):
        server.query(f"CREATE DATABASE {database}")
        server.write(database, "cpu v=1 1")
    return server


def back_up(server, kind, run=run_command, **options):
    params = {
        "kind": kind,
        "dest": str(server.directory / kind),
        "program": str(server.binary),
        "host": f"{server.host}:{server.rpc_port}",
        "data_dir": str(server.data_dir),
        "databases": ["kept", "gone"],
        "shards": [
            {"database": "kept", "policy": "autogen", "id": 1},
            {"database": "gone", "policy": "autogen", "id": 2},
        ],
        "timeout": 600,
        "verify_only": False,
    }
    return backup(params | options, run, time.time, False)


def test_a_legacy_backup_has_all_databases_by_default(server):
    assert back_up(server, "legacy", databases=[], shards=[], data_dir=None)["shards"] == 2


def test_a_legacy_backup_passes_only_for_its_databases(server):
    assert back_up(server, "legacy", databases=["kept"], shards=[])["shards"] == 1
    server.write("kept", "cpu v=1 1700000000000000000")
    assert not back_up(server, "legacy", databases=["kept"], shards=[])["changed"]
    with pytest.raises(FleetError, match="without the database 'gone'"):
        back_up(server, "legacy")


@pytest.mark.parametrize(
    "statement",
    [
        "ALTER RETENTION POLICY autogen ON gone DURATION 2w",
        "DROP SHARD 2",
        "DROP RETENTION POLICY autogen ON gone",
        "DROP DATABASE gone",
    ],
)
def test_what_was_removed_since_the_listing_is_not_expected(server, statement):
    server.query(statement)
    wait_until("the shard is removed", lambda: not (server.data_dir / "gone/autogen/2").exists())
    assert [back_up(server, kind)["shards"] for kind in ("metadata", "portable", "legacy")] == [0, 1, 1]


def test_what_is_still_on_disk_is_expected(server):
    server.query("DROP RETENTION POLICY autogen ON gone")
    (server.data_dir / "gone/autogen/2").mkdir(parents=True)
    with pytest.raises(FleetError, match="does not list shard 2"):
        back_up(server, "metadata")


def test_only_a_removal_makes_a_failed_backup_begin_again(server):
    statements = ["SHOW SHARDS", "DROP SHARD 2"]

    def fail_at_first(argv):
        """influxd itself gives up on a removed shard only after four minutes."""
        if not statements:
            return run_command(argv)
        server.query(statements.pop(0))
        return Result(1, "", "no data returned")

    with pytest.raises(FleetError, match="no data returned"):
        back_up(server, "portable", fail_at_first)
    assert back_up(server, "portable", fail_at_first)["shards"] == 1

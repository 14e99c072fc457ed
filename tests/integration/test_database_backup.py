# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backup of one database, whose metadata the module rewrites, is restored by a real influxd."""

from __future__ import annotations

import subprocess
import time

import pytest
from migration import Migration, rows

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.backup import backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import influxdb_backup
from dbfleet_lab.shell import wait_until


def restore(server, target, name, dest):
    params = {option: spec.get("default") for option, spec in influxdb_backup.ARGUMENTS.items()}
    params |= {"kind": "portable", "only_database": name, "dest": str(dest)}
    params |= {"program": str(server.binary), "host": f"{server.host}:{server.rpc_port}"}
    backup(params, run_command, time.time, False)
    subprocess.run(
        [target.binary, "restore", "-portable", "-host", f"{target.host}:{target.rpc_port}", dest], check=True
    )
    expected = rows(server, database=name).items()
    wait_until("the restored shards to open", lambda: rows(target, database=name).items() >= expected, 30)


@pytest.mark.parametrize("name", ["db", "-web services.ü"])
def test_influxd_restores_the_backup_of_one_database(server, start_server, tmp_path, name):
    for database in (name, "other"):
        server.query(f'CREATE DATABASE "{database}"')
        server.write(database, ["m v=1 1", "m v=2 1700000000000000000"])
    target = start_server()
    restore(server, target, name, tmp_path / "backup")
    assert [row[0] for row in target.query("SHOW DATABASES")[0]["values"] if row[0] != "_internal"] == [name]


def test_restored_data_is_completed_and_compared(server, start_server, tmp_path):
    """influxd restore of 1.8.10 ignores tombstones, so a deleted value returns."""
    server.query("CREATE DATABASE db")
    server.write("db", ["m v=1 1", "m v=2 2", "m v=3 3", "gone v=1 1"])
    server.flush()
    server.query("DELETE FROM m WHERE time = 1; DROP MEASUREMENT gone", "db")
    migration = Migration(server, [start_server()], tmp_path / "state")
    restore(server, migration.target, "db", tmp_path / "backup")
    returned = len(rows(migration.target)) - 2
    server.write("db", ["m v=30 3", "m v=4 4"])
    assert migration.transfer()["stored_values"] == 1
    assert migration.counts() == (0, 1, returned)

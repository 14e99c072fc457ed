# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps before the undo of a restore: a backup, an upgrade, newer data, and the restore."""

from __future__ import annotations

from contextlib import closing

from backups import ACCEPTED
from influxdb2_fleet import NODE, V1, verified
from outcomes import succeed
from reader import DIRECTORY

UNDO = {**ACCEPTED, "fleet_backup_name": "undo", "fleet_backup_dir": ""}


def back_up_and_upgrade(one, **variables):
    for node in one.hosts:
        one.sh(node, f"mkdir -p {DIRECTORY}")
    one.variables["fleet_backup_dir"] = DIRECTORY
    verified(one.run(**variables))


def write_newer_data(one):
    with one.load():
        one.sh(NODE, "sleep 2")


def restore_and_write(one, version):
    """Restore the backup, remove it, and give the restored server a database that only it has."""
    run = succeed(one, **ACCEPTED)
    one.sh(NODE, f"rm -r {DIRECTORY}")
    with closing(one.client()) as client:
        assert client.wait(5).lstrip("v") == version
        if version == V1:
            client.query("CREATE DATABASE since_the_restore")
    return run

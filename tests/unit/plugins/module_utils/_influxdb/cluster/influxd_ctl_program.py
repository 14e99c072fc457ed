# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster of InfluxDB Enterprise in place of servers: its meta node, and the influxd-ctl that backs it up and restores it.

What the program prints is from the manual of InfluxDB Enterprise; the files are those of a real portable backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import os
import shutil

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import FIXTURES

PORTABLE = os.path.join(FIXTURES, "influxdb", "portable-1.8.10")
STAMP = "20261121T012513Z"
MANIFEST = STAMP + ".manifest"

BACKUP_OPTIONS = {"1.1": "db from rp shard", "1.2": "db from full rp shard", "1.8": "db from full rp shard strategy"}
RESTORE_OPTIONS = {"1.1": "db list newdb newrf newrp rp shard", "1.2": "db full list newdb newrf newrp rp shard"}
RESTORE_OPTIONS["1.8"] = RESTORE_OPTIONS["1.2"]
RESTORE_OPTIONS["guide"] = RESTORE_OPTIONS["1.2"] + " portable"  # only the migration guide has this option

PARAMS = {
    "program": "/usr/bin/influxd-ctl",
    "host": "localhost",
    "port": 8091,
    "ssl": False,
    "validate_certs": True,
    "timeout": 60,
}


def shard(number, database, policy, size=160, **changes):
    owner = {"id": 4, "address": "data1:8088", "size": size}
    usual = {
        "id": number,
        "database": database,
        "retention_policy": policy,
        "start": "2026-11-{0:02}T00:00:00Z".format(number),
    }
    return dict(usual, expires=None, owners=[owner, dict(owner, id=5, address="data2:8088")], **changes)


WRITTEN = [shard(number, "metrics", "keep") for number in (1, 2, 3)]
WRITTEN += [shard(4, "metrics", "one_week")] + [shard(number, "app", "autogen") for number in range(5, 10)]
OWN = shard(20, "_internal", "monitor")


class Cluster(object):
    """Both the meta node that is asked and the program, as run_command. does: whether the program does what it is told."""

    url = "http://localhost:8091"

    def __init__(self, shards=(), release="1.8"):
        self.held = list(shards) + [OWN]
        self.release = release
        self.leader = "meta1:8089"
        self.silent = []
        self.version = "1.8.10-c1.8.10"
        self.restores = WRITTEN
        self.does, self.result = True, None
        self.insists = False
        self.ran = []

    def status(self):
        if self.insists:
            raise FleetError("http://localhost:8091 answers 401 to GET /status", reason="credentials")
        return {
            "raft_address": "meta1:8089",
            "leader": self.leader,
            "peers": ["meta1:8089", "meta2:8089", "meta3:8089"],
        }

    def members(self):
        return [
            {"address": name + ":8088", "kind": "data", "version": None if name in self.silent else self.version}
            for name in ("data1", "data2")
        ]

    def shards(self):
        return copy.deepcopy(self.held)

    def __call__(self, argv):
        if argv[-1] == "-h":
            return self._help(argv[1])
        assert argv[:4] == ["timeout", "-k", "10", "60"]
        self.ran.append(argv[4:])
        return self._backup(argv[-1]) if "backup" in argv else self._restore()

    def _help(self, command):
        if self.release == "open":
            return Result(1, "", "unknown command \"{0}\"\nRun 'influxd-ctl help' for usage\n\n".format(command))
        names = {"backup": BACKUP_OPTIONS, "restore": RESTORE_OPTIONS}[command][self.release]
        lines = ["Usage: influxd-ctl {0} [options]".format(command), "", "Options:"]
        return Result(
            0,
            "",
            "\n".join(lines + ["  -{0} string\n    \tWhat it is for".format(name) for name in names.split()]) + "\n",
        )

    def _backup(self, folder):
        assert os.listdir(folder) == ["unfinished"]
        if self.does:
            for name in os.listdir(PORTABLE):
                shutil.copy(os.path.join(PORTABLE, name), os.path.join(folder, name))
        return self.result or Result(0, "Backing up meta data... Done. 733 bytes transferred\n", "")

    def _restore(self):
        if self.does:
            self.held = [dict(copy.deepcopy(one), id=one["id"] + 100) for one in self.restores] + [OWN]
        return self.result or Result(0, "Restoring meta data... Done. Restored in 9.585639ms, 9 shards mapped\n", "")

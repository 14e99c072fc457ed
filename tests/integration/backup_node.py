# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A loopback InfluxDB 1.x or 2.x for tests of full backups."""

from __future__ import annotations

import getpass
import itertools
import shutil
from contextlib import closing
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.writing import Backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.backup.copying import copy_data
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import control
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server_factory import options_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2.queues import with_queues
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2

WEEK = 7 * 24 * 3600 * 10**9


def new_server(major, directory, settings):
    if major == 1:
        return Influxd(directory, config={"data": {"index-version": "tsi1", **settings}})
    return Influxd2(directory, config={f"storage-{key}": value for key, value in settings.items()})


class Node:
    """A server with the database db."""

    def __init__(self, major, server, directory):
        self.major = major
        self.server = server
        self.directory = directory
        self.names = itertools.count()
        self.parts = {"data": str(server.data_dir), "wal": str(server.wal_dir)}
        (directory / "backups").mkdir()
        (directory / "state").mkdir()
        if major == 1:
            self.parts["meta"] = str(server.meta_dir)
            server.query("CREATE DATABASE db")
            return
        self.parts |= {"bolt": str(server.bolt_file), "sqlite": str(server.sqlite_file)}
        with closing(server.client()) as client:
            self.org = influxdb2_fixture.set_up(client)
            self.bucket = influxdb2_api.create_policy(client, self.org, "db", "autogen")

    def create(self, kind, **body):
        with closing(self.server.client()) as client:
            return influxdb2_api.call(client, "POST", kind, {"orgID": self.org, **body}).get("id")

    def add_remote(self, name, url):
        return self.create("remotes", name=name, remoteURL=url, remoteAPIToken="t", remoteOrgID=self.org)

    def replicate(self, url):
        remote = self.add_remote("r", url)
        self.create("replications", name="r", remoteID=remote, localBucketID=self.bucket, remoteBucketID=self.bucket)

    def back_up(self):
        options = {"directory": str(self.directory / "backups"), "state_dir": str(self.directory / "state")}
        options |= {"host": "a", "name": f"run{next(self.names)}", "product": "influxdb", "version": "1", "server": {}}
        options |= {"data": with_queues(self.parts), "configuration": [], "supporting": [], "package": []}
        return Path(Backup(options).copy(copy_data, Meter())["path"])

    def copy_in(self, backup):
        return Path(f"{backup}/files{self.server.directory}")

    def restored(self, backup):
        directory = self.directory / "restored"
        shutil.rmtree(directory, ignore_errors=True)
        shutil.copytree(self.copy_in(backup), directory)
        return new_server(self.major, directory, {})

    def try_out(self, backup, **options):
        server = self.server
        params = {name: spec.get("default") for name, spec in control.ARGUMENTS.items()} | options_of(self.parts)
        params |= {"program": str(server.binary), "config": str(server.config_file), "url": server.url}
        params |= {"state_dir": str(self.directory / "state"), "run_id": "1", "interval": 0, "backup": str(backup)}
        params |= {"user": getpass.getuser(), "service": "dbfleet-test", "token": getattr(server, "token", None)}
        params |= {"process": server.process.pid if server.process else 0, **options}
        try:
            return control.trial(params, False)
        finally:
            control.trial(params | {"state": "absent"}, False)

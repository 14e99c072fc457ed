# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks that an upgrade runs beside a live InfluxDB 1.x or 2.x on loopback."""

import getpass

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.observer import Influxdb2Observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.observer import InfluxdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import control
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import job
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import influxdb_fingerprint, node_service
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import baseline
from dbfleet_lab.loopback.influxd2 import Influxd2


class LiveChecks:
    def __init__(self, server, directory):
        self.is_v2 = isinstance(server, Influxd2)
        self.options = {
            "url": server.url,
            "host": server.host,
            "port": server.port,
            "data_dir": str(server.data_dir),
            "wal_dir": str(server.wal_dir),
            "program": str(server.binary),
            "config": str(server.config_file),
            "process": server.process.pid,
            "service": "dbfleet-test",
            "user": getpass.getuser(),
            "backup_dir": str(directory),
            "state_dir": str(directory / "state"),
            "interval": 0,
        }
        if self.is_v2:
            self.options |= {"bolt_path": str(server.bolt_file), "sqlite_path": str(server.sqlite_file)}
            self.options["token"] = server.token
        else:
            self.options["meta_dir"] = str(server.meta_dir)

    def params(self, arguments, **options):
        defaults = {name: spec.get("default") for name, spec in arguments.items()}
        return defaults | self.options | options

    def data_check(self, query_all=True):
        """Query every series, as the verification does at most; or only look them up, as without a trial."""
        return Check(self.params(job.ARGUMENTS, query_all=query_all)).run()

    def trial(self, **options):
        params = self.params(control.ARGUMENTS, run_id="live", verify_files=False, **options)
        try:
            result = control.trial(params, False)
        finally:
            control.trial(params | {"state": "absent"}, False)
        assert result["problem"] == ""
        return result

    def service_baseline(self):
        observer = Influxdb2Observer if self.is_v2 else InfluxdbObserver
        return baseline.record(observer, self.params(node_service.ARGUMENTS), False)

    def fingerprint(self, level):
        """This replaces the data check for shards that are not TSM."""
        params = self.params(influxdb_fingerprint.SPEC["argument_spec"], level=level, values=level == "points")
        return influxdb_fingerprint.execute(params, False)

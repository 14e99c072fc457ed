# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls the states of the service comparison for a loopback InfluxDB."""

from __future__ import annotations

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.observer import InfluxdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.baseline import STATES

ADMIN = ("admin", "admin-password")


class Service:
    """Calls node_service's states for a server."""

    def __init__(self, server, directory):
        self.server, self.directory, self.observer = server, directory, InfluxdbObserver

    def call(self, state, **options):
        params = {
            "service": "dbfleet-none",
            "program": str(self.server.binary),
            "config": str(self.server.config_file),
            "url": self.server.url,
            "certificate": None,
            "username": ADMIN[0],
            "password": ADMIN[1],
            "timeout": 30,
            "backup_dir": str(self.directory),
            "target": None,
            "announced": [],
            "accept": [],
        }
        return STATES[state](self.observer, {**params, **options}, False)

    def predict(self, old="", new="", version="1.8.10", **options):
        """Predict a restart with one replacement in the configuration."""
        staged = self.directory / "staged.conf"
        staged.write_text(self.server.config_file.read_text().replace(old, new))
        return self.call("predicted", target={"version": version, "package": None, "config": str(staged)}, **options)

    def restart(self, by_operator=False, **sections):
        """Restart with other settings. A file that a swap restores keeps its earlier mtime."""
        for section, values in sections.items():
            self.server.config.setdefault(section, {}).update(values)
        self.server.restart()
        if not by_operator:
            os.utime(self.server.config_file, (1, 1))


def ids(result):
    return [one["id"] for one in result["findings"]]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The options with which the catch-up of scheduled work runs against a loopback server."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import catch_up
from dbfleet_lab.loopback.influxd2 import Influxd2

DELAY = 5


def options(server, tmp_path, **own):
    defaults = {name: spec.get("default") for name, spec in catch_up.ARGUMENTS.items()}
    if isinstance(server, Influxd2):
        own.update(token=server.token, bolt_path=str(server.bolt_file))
    own.update(data_dir=str(server.data_dir), wal_dir=str(server.wal_dir))
    return {**defaults, "url": server.url, "state_dir": str(tmp_path), "delay": DELAY, **own}

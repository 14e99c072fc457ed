# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A wide schema as Telegraf writes it: every host has every measurement, and each measurement has fields of its own."""

from __future__ import annotations

import time
from dataclasses import dataclass

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb2_fixture

DATABASE = "telegraf"
SECOND = 10**9


@dataclass(frozen=True)
class Telegraf:
    hosts: int = 1000
    measurements: int = 20
    fields: int = 10
    points: int = 18
    """Of each series, ten seconds apart."""

    def load(self, influx: Influx) -> None:
        """Create the database, and write points that end half a minute ago."""
        if influxdb2_api.is_v2(influx):
            influxdb2_api.create_policy(influx, influxdb2_fixture.set_up(influx), DATABASE, "autogen")
        else:
            influx.query(f"CREATE DATABASE {DATABASE}")
        last = time.time_ns() - 30 * SECOND
        for age in reversed(range(self.points)):
            self.write(influx, last - age * 10 * SECOND)

    def write(self, influx: Influx, moment: int) -> None:
        """Write one point of each series."""
        for number in range(self.measurements):
            values = ",".join(f"f{number}_{field}={moment // SECOND % 97 + field}" for field in range(self.fields))
            lines = [f"m{number},host=host{host} {values} {moment}" for host in range(self.hosts)]
            influx.write(DATABASE, "autogen", lines)


def add_downsampling(influx: Influx, interval: str = "1m") -> None:
    """Create the continuous query with which the vendor's manual downsamples a whole database."""
    influx.query(f"CREATE RETENTION POLICY long ON {DATABASE} DURATION 52w REPLICATION 1")
    select = f"SELECT mean(*) INTO long.:MEASUREMENT FROM /.*/ GROUP BY time({interval}), *"
    influx.query(f"CREATE CONTINUOUS QUERY downsample ON {DATABASE} BEGIN {select} END")

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A wide InfluxDB 1.8.10 with the usual downsampling query needs no decision, and no check restarts it."""

from __future__ import annotations

import pytest
from influxdb_fleet import NODE, ROLLBACK
from trials import leftovers, node, result, staging
from vendor_versions import needs_influxdb

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import telegraf

pytestmark = pytest.mark.vendor
STARTS = "journalctl -u influxdb | grep -c 'InfluxDB starting'"


@needs_influxdb
def test_it_is_rehearsed_upgraded_and_rolled_back(fleet, tmp_path):
    one = node(fleet, tmp_path)
    client = Influx(one.address(NODE))
    telegraf.Telegraf().load(client)
    telegraf.add_downsampling(client)
    starts = int(one.sh(NODE, STARTS))

    with one.writer(NODE) as writer:
        rehearsal = one.run(playbook="rehearse")
        assert (rehearsal.code, result(rehearsal)["status"]) == (0, "passed"), rehearsal.text
        assert "2 continuous queries" in result(rehearsal)["passed"], rehearsal.text
        assert int(one.sh(NODE, STARTS)) == starts

        for options in ({}, ROLLBACK):
            run = one.run(**options)
            assert run.code == 0, run.text
            staging(run)
    assert int(one.sh(NODE, STARTS)) == starts + 2
    assert (writer.lost(), leftovers(one)) == ([], "")

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import writers


class Server(object):
    """points: what its inputs took, before and after the watch."""

    url = "http://a:8086"

    def __init__(self, writes, *points):
        self.writes = lambda seconds: writes if seconds == 5 else None
        self.points = list(points)

    def query(self, text):
        assert text.count("SHOW STATS FOR") == 5
        return [
            {"_name": name, "pointsTx": number, "pointsWrittenOK": number, "pointsWrittenFail": 1}
            for name, number in self.points.pop(0)
        ]


def test_clients_of_all_data_nodes_are_added_up():
    servers = {
        "a": Server(
            {u"telegraf:10.0.0.7": 2, u"10.0.0.8": 1},
            [("udp", 5), ("udp", 1), ("httpd", 0)],
            [("udp", 9), ("udp", 2), ("httpd", 0)],
        ),
        "b": Server({u"telegraf:10.0.0.7": 3}, [("graphite", 9), ("httpd", 10)], [("graphite", 4), ("httpd", 17)]),
    }
    timeouts = []

    def connect(target):
        timeouts.append(target["timeout"])
        return servers[target["host"]]

    params = {"data_nodes": [{"host": host, "port": None} for host in "ab"], "port": 8086, "timeout": 30, "seconds": 5}
    assert writers.read_writers(params, connect) == {
        "writers": [
            {"address": u"10.0.0.7", "user": u"telegraf", "writes": 5},
            {"address": u"10.0.0.8", "user": None, "writes": 1},
        ],
        "http_points": 7,
        "total_points": 34,
        "inputs": {"udp": 5, "graphite": 0},
    }
    assert timeouts == [35, 35]


@pytest.mark.parametrize(
    ("name", "address", "user"),
    [
        (u"10.0.0.7", u"10.0.0.7", u""),
        (u"::1", u"::1", u""),
        (u"bob:::1", u"::1", u"bob"),
        (u"a:b:10.0.0.7", u"10.0.0.7", u"a:b"),
        (u"m\xfcller:fe80::1%eth0", u"fe80::1%eth0", u"m\xfcller"),
        (u"/run/influxdb.sock", u"/run/influxdb.sock", u""),
    ],
)
def test_user_and_address_are_split(name, address, user):
    assert writers.address_and_user(name) == (address, user)


def test_a_response_without_counters_does_not_mean_that_nobody_writes():
    params = {"data_nodes": [{"host": "a", "port": None}], "port": 8086, "timeout": 30, "seconds": 5}
    with pytest.raises(FleetError, match="writers are unknown"):
        writers.read_writers(params, lambda _target: Server({}, [], []))

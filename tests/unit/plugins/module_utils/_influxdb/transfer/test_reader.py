# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.splitter import Splitter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.reader import Reader

SERVER = {"host": "127.0.0.1", "port": 0, "ssl": False, "username": None, "password": None, "timeout": 1, "patience": 0}


@pytest.fixture(autouse=True)
def small_measurements(monkeypatch):
    monkeypatch.setattr(Splitter, "is_small", lambda _self, _selection: True)


class Limited(Reader):
    """Has a value at each millisecond, and rejects a query for more than ten."""

    times = tuple(range(-50 * 10**6, 51 * 10**6, 10**6))

    def _series_keys(self, selection):
        return []

    def _chunks(self, selections):
        found = [(one.measurement, time) for one in selections for time in self.times if one.start <= time < one.end]
        if len(found) > 10:
            raise QueryFailed("max-select-point limit exceeed")
        return found


def test_a_rejected_query_is_split_by_measurement_and_time():
    found = []
    Limited(SERVER).read(("db", "rp"), [(b"a", -(10**9), 10**9), (b"b", 0, 0)], found.extend)
    assert found == [(b"a", time) for time in Limited.times] + [(b"b", 0)]


def test_splitting_ends_with_the_name_of_the_measurement(monkeypatch):
    monkeypatch.setattr(Limited, "times", range(20))
    with pytest.raises(QueryFailed, match="measurement a: max-select-point"):
        Limited(SERVER).read(("db", "rp"), [(b"a", 0, 10**9)], list)

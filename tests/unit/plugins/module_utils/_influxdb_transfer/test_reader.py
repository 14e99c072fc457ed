# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.reader import Reader

SERVER = {"host": "127.0.0.1", "port": 0, "ssl": False, "username": None, "password": None, "timeout": 1, "patience": 0}


class Limited(Reader):
    """Has a value at each timestamp, and rejects a query for more than ten."""

    def _chunks(self, place, selections, tags):
        found = [(name, time) for name, first, last in selections for time in range(first, last + 1)]
        if len(found) > 10:
            raise QueryFailed("max-select-point limit exceeed")
        return found


def test_a_rejected_query_is_split_by_measurement_and_time():
    found = []
    Limited(SERVER).read(None, [(b"a", -50, 50), (b"b", 0, 0)], found.extend)
    assert found == [(b"a", time) for time in range(-50, 51)] + [(b"b", 0)]


def test_splitting_ends_with_the_name_of_the_measurement():
    with pytest.raises(QueryFailed, match="measurement a: max-select-point"):
        Limited(SERVER).read(None, [(b"a", 0, 50000)], list)

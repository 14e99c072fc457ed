# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The index of a shard that a real InfluxDB 0.7.3 wrote: tables from before its restart, and a log from after."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import tarfile

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.forecast import forecast
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy.data_directory import FIXTURES


class Server(object):
    def databases(self):
        return ["metrics", "app"]

    def query(self, database, statement):
        if statement.endswith("limit 1"):
            return [{"name": "plan", "points": [[1]]}] if "emptied" not in statement else []
        assert "/^(plan)$/ where time > 1030s and time < 5000s" in statement
        return [{"name": "plan", "points": [[2000 * 10**6 if database == "app" else 1]] * 5}]


@pytest.fixture
def shard(tmpdir):
    with tarfile.open(os.path.join(FIXTURES, "shard-0.7.3.tar.gz")) as archive:
        archive.extractall(str(tmpdir))
    return tmpdir.join("00001")


def read(shard, end=0):
    return forecast(Server(), [{"id": "00001", "path": str(shard)}], [{"end": end}], 1000)


def test_names_are_read_from_tables_and_the_log_without_the_dropped_ones(shard):
    found = read(shard)
    assert [one["series"] for one in found["unmigratable"]] == ["a~b", 'say "hi"', "tilde", "win\\cpu"]
    assert found["contents"] == {"00001": [["app", "short_term"], ["metrics", "short_term"]]}


def test_future_points_are_counted(shard):
    assert [read(shard, end)["future"] for end in (1010, 5000)] == [
        [],
        [{"database": "app", "series": "plan", "points": 5}],
    ]


def test_files_that_are_being_written_are_no_damage(shard):
    [log], [table] = shard.listdir("*.log"), shard.listdir("*.ldb")
    shard.join("999999.ldb").write_binary(table.read_binary()[:-9])
    log.write_binary(log.read_binary()[:-9])
    assert "a~b" in [one["series"] for one in read(shard)["unmigratable"]]
    table.write_binary(b"\xff" * (table.size() - 48) + table.read_binary()[-48:])
    with pytest.raises(FleetError, match="is damaged"):
        read(shard)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the number of series that a server reports is current."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.index_files import IndexFiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.series_counts import SeriesCounts

SHARD = "db/rp/7"


class Server(object):
    def __init__(self, version, *responses):
        self.version = version
        self.responses = list(responses)

    def shard_sizes(self, _name):
        return self.responses.pop(0)


def counts_of(server, tmp_path, index_age):
    log = tmp_path / SHARD / "index/0/L0-00000001.tsl"
    log.parent.mkdir(parents=True)
    log.write_bytes(b"entries")
    os.utime(str(log), (time.time() - index_age,) * 2)
    return SeriesCounts(server, IndexFiles(str(tmp_path)))


def test_1x_is_asked_again_only_for_a_number_that_is_too_low(tmp_path):
    counts = counts_of(Server([1, 8, 10], {"7": 5}, {"7": 6}), tmp_path, index_age=0)
    assert [counts.of(SHARD, expected) for expected in (5, 5, 6)] == [5, 5, 6]


@pytest.mark.parametrize(
    ("reported", "index_age", "current"),
    [({"7": 5}, 60, 5), ({"7": 5}, 20, None), ({"7": 0}, 60, None), ({}, 60, None)],
    ids=["cold", "written since", "just started", "no metrics"],
)
def test_2x_is_asked_once_and_believed_only_for_an_older_index(tmp_path, reported, index_age, current):
    counts = counts_of(Server([2, 7, 12], reported), tmp_path, index_age)
    assert [counts.of(SHARD, 9), counts.of(SHARD, 9)] == [current, current]

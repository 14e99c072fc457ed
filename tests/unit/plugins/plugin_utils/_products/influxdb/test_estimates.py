# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import estimates

GB = 10**9


@pytest.mark.parametrize(
    ("seconds", "text"), [(0.2, "1 s"), (23, "25 s"), (200, "3 min"), (3000, "50 min"), (40000, "10 h")]
)
def test_durations_are_coarse(seconds, text):
    assert estimates.rough(seconds) == text


def test_an_upgrade_is_estimated_from_the_check():
    size = {"index_bytes": 3 * GB, "inmem_index_bytes": 3 * GB, "wal_values": 400000, "series": 1000000, "seconds": 180}
    size |= {"sampled_series": 1000000, "sampled_after_trial": 1000000, "listed_bytes": 0}
    check = {"size": size, "progress": {"shards_total": 50, "bytes_total": 100 * GB, "series_done": 40000}}
    [found] = estimates.upgrade(check)
    assert "For 100.0 GB of data, expect roughly 25 s of downtime and 3 min of verification" in found["message"]
    [tsi1] = estimates.upgrade({**check, "size": {**size, "inmem_index_bytes": 0}})
    assert "roughly 10 s of downtime" in tsi1["message"]
    assert found["message"].endswith("adds 25 s to staging, and up to 15 s more for recently changed shards")
    [unsampled] = estimates.upgrade({**check, "size": {**size, "sampled_series": 0, "sampled_after_trial": 0}})
    assert "4 min of verification" in unsampled["message"]
    assert "adds 1 min" in unsampled["message"]
    [cold] = estimates.upgrade({**check, "size": {**size, "sampled_series": 0, "cold_series": 1000000}})
    assert "adds 40 s" in cold["message"]
    assert "only samples" in estimates.upgrade({**check, "deferred": {"shards": ["db/rp/1"]}})[0]["message"]
    assert "Comparing queries" in estimates.upgrade({**check, "has_queries": True})[0]["message"]
    usage = {"uses": [{"endpoint": estimates.INPUTS["collectd"]}]}
    assert "30 s longer" in estimates.upgrade({**check, "usage": usage})[0]["message"]
    for counted in ({"full_census": True}, {"size": {**size, "is_reported": False}}):
        assert "adds 60 min" in estimates.upgrade({**check, **counted})[0]["message"]


def test_a_migration_is_estimated_by_how_its_shards_travel():
    assert estimates.migration({"files": 90 << 30, "values": 1 << 30}, 2, False)["message"] == (
        "Copying and comparing takes roughly 60 min, while the server runs:"
        " 96.6 GB is copied as files and 1.1 GB is copied point by point."
        " The data nodes need 195 GB for that in all"
    )
    assert (
        "20 h, all of it downtime: 91.0 GB is copied point by point."
        in estimates.migration({"files": 0, "values": 91 * GB}, 2, True)["message"]
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback from 2.x to 1.x has no trial, so its plan lists what it could not check."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2 import conversion, footprint
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_steps import (
    CHECK,
    CONVERSION,
    FOUND,
    OBSERVATION,
    V1,
    checked,
    inspected,
    observed,
)


@pytest.mark.parametrize(
    ("index", "data", "has_series_limits"),
    [("inmem", "keep", True), ("tsi1", "keep", False), ("inmem", "snapshot", False)],
)
def test_a_rollback_to_1_x_names_the_limits_that_it_cannot_check(index, data, has_series_limits):
    old = {**V1, "settings": {**V1["settings"], "index_version": index}}
    db, _modules = checked(
        inspected("2.9.1", [{**CONVERSION, "old": old}]), {}, "rollback", influxdb_rollback_data=data
    )
    gaps = " ".join(finding["message"] for finding in db.fleet.findings if finding["id"] == "not-checked")
    assert "the service's limits, continuous queries, subscriptions and logins" in gaps
    assert ("max-values-per-tag" in gaps) == has_series_limits


def servers_after_conversion(**observation):
    db, _modules = checked(inspected("1.8.10"), {"influxdb2_change_info": {**FOUND, **observed(**observation)}})
    return db.servers


@pytest.mark.parametrize(
    ("limits", "series", "is_listed"),
    [
        (["1000", "100"], 99, False),
        (["1000", "100"], 100, True),
        (["1000", "100"], None, True),
        (["0", "0"], None, False),
        (["1000"], 1, True),
    ],
)
def test_the_series_limits_are_ruled_out_by_the_count_of_the_data_check(limits, series, is_listed):
    settings = {**OBSERVATION["settings"], **dict(zip(conversion.SERIES_LIMITS, limits, strict=False))}
    old = {**servers_after_conversion(settings=settings)["old"], "size": {}}
    check = {**CHECK, "progress": {}, "size": {"series": series} if series else {}}
    db, _modules = checked(inspected("2.9.1", [{**CONVERSION, "old": old}]), {"influxdb_data_check": check}, "rollback")
    assert any("outgrown" in finding["message"] for finding in db.fleet.findings) == is_listed


@pytest.mark.parametrize("jobs", [{}, {'continuous query "q" on "db"': "runs"}])
def test_the_backfill_is_listed_only_if_1_x_had_continuous_queries(jobs):
    facts = {
        "influxdb2_servers": servers_after_conversion(jobs=jobs),
        "fleet_recovery": {"unfinished": None, "last": {"source": "1.8.10"}},
    }
    assert any(line.startswith("Backfills") for line in footprint.of_rollback(facts)) == bool(jobs)

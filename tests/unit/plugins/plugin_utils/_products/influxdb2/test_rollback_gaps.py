# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback from 2.x to 1.x has no trial, so its plan lists what it could not check."""

import pytest

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_steps import (
    CONVERSION,
    V1,
    checked,
    inspected,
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

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes can take the unit that starts a wrapper script."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.unit import keeps_unit

UNIT, DROP_INS = "/lib/systemd/system/influxdb.service", "/etc/systemd/system/influxdb.service.d/"
SERVICE = {"exec": "/usr/bin/influxd", "user": "influxdb", "unit_files": [UNIT, DROP_INS + "dbfleet-series.conf"]}
NODE = {
    "service": SERVICE,
    "config_path": "/etc/influxdb/influxdb.conf",
    "settings": {"http": {"host": ""}},
    "environment": {},
}


@pytest.mark.parametrize(
    ("changes", "is_kept"),
    [
        ({}, False),
        ({"has_proxy": True}, True),
        ({"service": {**SERVICE, "unit_files": [UNIT, DROP_INS + "override.conf"]}}, True),
        ({"service": {**SERVICE, "user": "metrics"}}, True),
        ({"config_path": "/etc/own.conf"}, True),
        ({"settings": {"http": {"host": "::1"}}}, True),
        ({"environment": {"INFLUXDB_HTTP_BIND_ADDRESS": ":9086"}}, True),
        (
            {"config_path": "/etc/own.conf", "service": {**SERVICE, "exec": "/usr/share/influxd-systemd-start.sh"}},
            False,
        ),
    ],
)
def test_the_unit_stays_where_the_wrapper_would_fail(changes, is_kept):
    assert keeps_unit({**NODE, **changes}) == is_kept

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Custom names in the identification of a host or a peer."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.products import inspection_options

ROW = {"role": "influxdb", "product": {"package": "influxdb", "program": "influxd", "service": "influxdb"}}


@pytest.mark.parametrize(
    ("host", "own", "effective", "expected"),
    [
        ("", "", "", ""),
        ("peer", "own", "own", "peer"),
        ("", "own", "own", ""),
        ("", "", "play", "play"),
        ("own", "own", "play", "play"),
        ("peer", "", "default", "peer"),
    ],
)
def test_each_host_is_inspected_with_its_own_names(host, own, effective, expected):
    names = ("influxdb_service", "fleet_state_dir")
    found = inspection_options([ROW], *(dict.fromkeys(names, one) if one else {} for one in (host, own, effective)))
    assert found["products"] == [{**ROW["product"], "service": expected or "influxdb"}]
    assert found["state_dir"] == (expected or "/var/lib/dbfleet")

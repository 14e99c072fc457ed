# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An InfluxDB 1.x server whose continuous queries a conversion replaces by tasks."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from influxdb2_fleet import SETUP, V1, Fleet2

ID = "continuous-queries"
OTHER_BLOCKERS = ["passwords-short", "clients-unchecked", "subscriptions"]


def start(fleet: Callable[..., Any]) -> Fleet2:
    return fleet(
        "--version", V1, "--auth", kind=Fleet2, fleet_accept=OTHER_BLOCKERS, influxdb_catch_up_delay=5, **SETUP
    )


def without_own_queries(one: Fleet2) -> None:
    for series in one.client().query("SHOW CONTINUOUS QUERIES"):
        for name, _text in series.get("values", ()):
            one.client().query(f'DROP CONTINUOUS QUERY "{name}" ON "{series["name"]}"')

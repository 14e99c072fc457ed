# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the input ports that two versions of InfluxDB 0.7 or 0.8 open differently with one configuration.

The version numbers are from server/server.go and configuration/configuration.go of each tag.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

from ....module_utils._service import rule
from ....module_utils._service.listeners import name_of
from ..._records import Facts, Finding
from ..._versions import Release, release

UDP_SERVERS_SINCE = (0, 7, 1)
UDP_ENABLED_SINCE = (0, 8)
"""From UDP_SERVERS_SINCE until this version, a UDP input runs even if it is not enabled."""
COLLECTD_SINCE = (0, 8, 4)
ADDRESS_SINCE = (0, 8, 5)
"""From this version on, Graphite and collectd have an address of their own."""


def check_inputs(inputs: Sequence[Facts], running: str, other: str) -> list[Finding]:
    """Return the blockers for the ports that open, close or move when the other version runs. inputs: see config.inputs()."""
    before, after = ({"listeners": _listeners(inputs, release(version))} for version in (running, other))
    return cast("list[Finding]", rule.blockers(rule.differences(before, after)))


def _listeners(inputs: Sequence[Facts], version: Release) -> dict[str, str]:
    found = {}
    for one in (one for one in inputs if _runs(one, version)):
        has_address = version >= ADDRESS_SINCE and one["plugin"] in ("graphite", "collectd")
        address = (has_address and one["address"]) or one["default_address"] or "0.0.0.0"
        for protocol in ["TCP"] * (one["plugin"] == "graphite") + ["UDP"] * one["udp"]:
            found[name_of(protocol, one["port"])] = address
    return found


def _runs(one: Facts, version: Release) -> bool:
    if one["plugin"].startswith("udp") and UDP_SERVERS_SINCE <= version < UDP_ENABLED_SINCE:
        return True
    since = {"udp_servers": UDP_SERVERS_SINCE, "collectd": COLLECTD_SINCE}.get(one["plugin"], ())
    return bool(one["enabled"]) and version >= since

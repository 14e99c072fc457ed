# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the input ports that two versions of InfluxDB 0.7 or 0.8 open differently with one configuration.

The ports are predicted from the configuration alone; no socket is inspected. The rule of the service comparison decides
which differences are blockers. The version numbers are from server/server.go and configuration/configuration.go of
each tag.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

from ....module_utils._service import rule
from ....module_utils._service.listeners import name_of
from ....module_utils._version_rules.influxdb import COLLECTD_PLUGIN, DISABLED_UDP_RUNS, INPUT_ADDRESSES, UDP_SERVERS
from ..._records import Facts, Finding
from ..._versions import Release, release


def check_inputs(inputs: Sequence[Facts], running: str, other: str) -> list[Finding]:
    """Return the blockers for the ports that open, close or move if the other version runs. inputs: config.inputs()."""
    before = {"listeners": _listeners(inputs, release(running))}
    after = {"listeners": _listeners(inputs, release(other))}
    return cast("list[Finding]", rule.blockers(rule.differences(before, after)))


def _listeners(inputs: Sequence[Facts], version: Release) -> dict[str, str]:
    """Return the address of each port that a version opens for the inputs, by the port's name."""
    listeners = {}
    for input_ in inputs:
        if not _runs(input_, version):
            continue
        address = _bind_address(input_, version)
        if input_["plugin"] == "graphite":
            listeners[name_of("TCP", input_["port"])] = address
        if input_["udp"]:
            listeners[name_of("UDP", input_["port"])] = address
    return listeners


def _bind_address(input_: Facts, version: Release) -> str:
    reads_own_address = INPUT_ADDRESSES.applies_to(version) and input_["plugin"] in ("graphite", "collectd")
    if reads_own_address and input_["address"]:
        return input_["address"]
    return input_["default_address"] or "0.0.0.0"


def _runs(input_: Facts, version: Release) -> bool:
    plugin = input_["plugin"]
    if plugin == "udp_servers" and not UDP_SERVERS.applies_to(version):
        return False
    if plugin == "collectd" and not COLLECTD_PLUGIN.applies_to(version):
        return False
    if plugin in ("udp", "udp_servers") and UDP_SERVERS.applies_to(version) and DISABLED_UDP_RUNS.applies_to(version):
        return True
    return bool(input_["enabled"])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight's test of the readiness probe, without which a swap cannot tell that either version has started."""

from __future__ import annotations

from ...module_utils._host.procfs import mask_logins
from .._records import Facts, Finding
from .._records.node import StartInfo
from .checks import finding

PROBE_SECONDS = 20
"""The time for a busy server to respond."""


def probe_findings(probe: Facts, start_info: StartInfo) -> list[Finding]:
    """Return an error if the running server has failed a probe. start_info is the result of node_start_info."""
    if not probe or not start_info["not_ready"]:
        return []
    message = (
        f"The run could not tell when the server has restarted: on the node, {mask_logins(probe['url'])}"
        f" gives {start_info['not_ready']}"
    )
    remedy = (
        "make that URL work from the node itself; if the certificate was renewed since the start, restart the service"
    )
    return [finding("ready-probe", "error", message, remedy)]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the clients that a change would break."""

from __future__ import annotations

from typing import Any

from .....module_utils._clients.usage import new_usage
from .....module_utils._http.connection import base_url
from ...._steps.modules import NODE_SERVICE
from ..clients import Move
from ..row_conditions import affected_objects
from ..scope import InfluxServer


def check_clients(db: InfluxServer, target: str, **details: Any) -> None:
    """Add the findings for the clients of a change to the version target. details: further fields of Move."""
    fleet = db.fleet
    http = db.node["settings"]["http"]
    is_serving = bool(db.node.get("server", True))  # the record of a cluster node has no such key
    why_no_usage = "the server does not respond"
    # The data check has read the usage, unless it was left out.
    if not fleet.usage and is_serving:
        result = db.host.attempt(NODE_SERVICE, state="surveyed", product=db.observer, **db.survey, **db.local_options)
        fleet.usage = result.get("usage", {})
        why_no_usage = result.get("msg") or "the server's log and counters could not be read"
    usage = fleet.usage or new_usage(gaps=[why_no_usage])

    url = base_url({"host": db.host.address, "port": fleet.outer_port(http["port"]), "ssl": http["https"]})
    affected = affected_objects(db.node, db.data_check, target, usage)
    move = Move(db.node["version"], target, url, is_serving=is_serving, node=db.node, affected=affected, **details)
    fleet.findings += move.findings(usage)
    if broken := move.broken_uses(usage):
        fleet.usage = {**usage, "announced": broken}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mode for InfluxDB Enterprise 1.1 and 1.2: clients get only what the vendor documents, not what InfluxDB Cluster adds.

A meta node serves three read-only pages, without a version header. Changes go through influxd-ctl.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from enterprise_sim.web import Request, Response

CTL = "X-Lab-Ctl"
"""A header that stands for the undocumented protocol of influxd-ctl."""
BETWEEN_NODES = ("/raft", "/announce", "/welcome")


def applies(version: str) -> bool:
    """Return whether a version runs in this mode."""
    return version.startswith(("1.1.", "1.2."))


def restrict(handle: Callable[[Request], Response], request: Request) -> Response:
    """Return the documented part of a meta node's response."""
    if CTL in request.headers or request.page in (*BETWEEN_NODES, "/status"):
        return handle(request)
    reduce = {"/show-cluster": _members, "/show-shards": _shards}.get(request.page)
    return Response.of(reduce(json.loads(handle(request).body))) if reduce else Response(404)


def _members(found: Any) -> Any:
    keys = {"meta": ("addr", "tcpAddr", "version"), "data": ("id", "tcpAddr", "httpAddr", "version")}
    return {kind: [{key: row[key] for key in keys[kind]} for row in found[kind] or ()] for kind in keys}


def _shards(found: Any) -> Any:
    return [
        {
            **shard,
            "id": str(shard["id"]),
            "shard-group-id": str(shard["shard-group-id"]),
            "owners": [{"id": str(owner["id"]), "tcpAddr": owner["tcpAddr"]} for owner in shard["owners"]],
        }
        for shard in found or ()
    ]

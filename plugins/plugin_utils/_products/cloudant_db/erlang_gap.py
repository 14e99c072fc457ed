# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a rolling upgrade in which the new version's Erlang could not connect to that of its peers.

The first member would start alone, after it has perhaps converted its data. Each build has its own Erlang, in a
directory that is named after the version of the runtime system (ERTS).
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from ....module_utils._evidence import not_checked
from ....module_utils._version_rules.couchdb import NEEDS_ERTS_14
from ..._node.checks import finding
from ..._records import Finding
from ..._records.packages import PackageInfo
from ..._versions import release
from .detection import DbNode

ERTS_DIRECTORY = re.compile(r"/erts-(\d+)\.")
OTP_19, OTP_23, OTP_24, OTP_25, OTP_26 = 8, 11, 12, 13, 14
"""Their major versions of ERTS."""
OLDEST_PEER = {OTP_23: OTP_19, OTP_25: OTP_23, OTP_26: OTP_24}
"""From each of these on, a peer must have further capabilities: the mandatory flags in the kernel's dist.hrl."""


def gap_findings(node: DbNode, package: PackageInfo, target: str) -> list[Finding]:
    """Return an error if the package's Erlang rejects the one that a cluster member runs."""
    running = _erts(process["exe"] for process in node["processes"] if process["service"])
    if running and running >= max(OLDEST_PEER.values()):
        return []
    new = _erts(package.get("files") or ())  # an image lists none
    if not new and NEEDS_ERTS_14.applies_to(release(target)):
        new = OTP_26
    if not running or not new:
        return [not_checked("whether old and new members can connect", "the version of their Erlang is unknown")]
    if _can_connect(running, new):
        return []
    message = f"The Erlang of CouchDB {target} cannot connect to the older one (erts-{running}) of the other members"
    remedy = "use couchdb_to_new_cluster"
    if running >= OTP_19:
        remedy = f"first upgrade to a build of 3.2 or 3.3 with Erlang/OTP 24 (erts-{OTP_24}), or {remedy}"
    return [finding("membership-differs", "error", message, remedy)]


def downgrade_findings(node: DbNode, package: PackageInfo, version: str) -> list[Finding]:
    """Return an error if the Erlang that a cluster member runs rejects that of an older package."""
    running = _erts(process["exe"] for process in node["processes"] if process["service"])
    old = _erts(package.get("files") or ())
    if not running or not old:
        return [not_checked("whether old and new members can connect", "the version of their Erlang is unknown")]
    if _can_connect(old, running):
        return []
    message = f"The Erlang of CouchDB {version} (erts-{old}) cannot connect to that of the other members"
    remedy = f"first downgrade to a build with Erlang/OTP 24 (erts-{OTP_24})"
    return [finding("membership-differs", "error", message, remedy)]


def _can_connect(older: int, newer: int) -> bool:
    return all(older >= oldest for since, oldest in OLDEST_PEER.items() if newer >= since)


def _erts(paths: Iterable[str]) -> int:
    """Return the major version of ERTS that some paths show, or 0."""
    match = ERTS_DIRECTORY.search(" ".join(paths))
    return int(match[1]) if match else 0

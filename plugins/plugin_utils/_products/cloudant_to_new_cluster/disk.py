# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the free disk space of the new cluster, which CouchDB's API does not report."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Sequence

from ..._node.checks import finding, some
from ..._records import Facts, Finding

HOME = "/opt/couchdb"
"""What a relative database_dir refers to in the official packages."""
HEADROOM = 2
"""The files are append-only, and compaction writes a second copy."""
MIB = 1 << 20


def data_directory(override: str, new: Facts) -> str:
    """Return the data directory of a new node, given its cloudant_new_data_dir and the result of couchdb_info."""
    configured = (new.get("settings") or {}).get("couchdb/database_dir") or "data"
    return posixpath.normpath(posixpath.join(HOME, override or configured))


def disk_findings(results: Sequence[Facts], batch: Facts, old: Facts, new: Facts) -> list[Finding]:
    """Return the findings for the results of df -Pk on each new node."""
    if not results:
        return []
    size = sum(
        max(0, old["details"][name]["bytes"] - new["details"].get(name, {}).get("bytes", 0))
        for name in batch["pending"]
    )
    replicas = min(len(results), int((new["settings"] or {}).get("cluster/n", 3)))
    needed = HEADROOM * size * replicas // len(results)
    need = f"Each new node needs about {-(-needed // MIB):,} MiB for databases, views and compaction"
    free = {
        one["item"]: int(match[1]) * 1024
        for one in results
        if (match := re.search(r"(-?\d+) +\d+% ", one.get("stdout", "")))
    }
    found = []
    if short := [f"{host} has {available // MIB:,} MiB free" for host, available in free.items() if available < needed]:
        found.append(
            finding(
                "new-cluster-disk",
                "blocker",
                f"{need}, but {some(short)}",
                "add disk space, or migrate fewer databases",
            )
        )
    if unknown := [one["item"] for one in results if one["item"] not in free]:
        remedy = "check it by hand, or let Ansible log in there and set cloudant_new_data_dir"
        found.append(
            finding(
                "new-cluster-disk-unchecked", "warning", f"{need}; the free space of {some(unknown)} is unknown", remedy
            )
        )
    return found

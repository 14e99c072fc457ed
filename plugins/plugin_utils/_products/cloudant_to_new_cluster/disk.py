# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the free disk space of the new cluster, which CouchDB's API does not report.

The need is an estimate: what the pending databases and their views occupy in the old cluster beyond what the new one
already has, times the replicas and HEADROOM, spread evenly over the new nodes. A node with less free space is a
blocker. One whose space cannot be measured is only a warning.

Only the file system of the data directory is measured, so a separate view_index_dir is not seen.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Sequence

from ..._node.checks import finding, some
from ..._records import Facts, Finding
from .checks import settings_of

HOME = "/opt/couchdb"
"""What a relative database_dir refers to in the official packages."""
HEADROOM = 2
"""The files are append-only, and compaction writes a second copy."""
DEFAULT_REPLICAS = 3
KIB = 1024
MIB = 1 << 20
AVAILABLE_KIB = re.compile(r"(-?\d+) +\d+% ")
"""Matches the column before the percentage in the output of df -Pk."""


def data_directory(override: str, new: Facts) -> str:
    """Return the data directory of a new node, given its cloudant_new_data_dir and the result of couchdb_info."""
    settings = new.get("settings") or {}
    configured = settings.get("couchdb/database_dir") or "data"
    return posixpath.normpath(posixpath.join(HOME, override or configured))


def disk_findings(results: Sequence[Facts], batch: Facts, old: Facts, new: Facts) -> list[Finding]:
    """Return the findings for the results of df -Pk on each new node. A result names its node in item."""
    if not results:
        return []
    needed = _bytes_needed_per_node(batch["pending"], old, new, node_count=len(results))
    needed_mib = (needed + MIB - 1) // MIB  # rounded up
    need = f"Each new node needs about {needed_mib:,} MiB for databases, views and compaction"
    free_by_host = _free_bytes_by_host(results)
    short_hosts = [host for host, free in free_by_host.items() if free < needed]
    short = [f"{host} has {free_by_host[host] // MIB:,} MiB free" for host in short_hosts]
    unmeasured = [result["item"] for result in results if result["item"] not in free_by_host]
    findings = []
    if short:
        remedy = "add disk space, or migrate fewer databases"
        findings.append(
            finding("new-cluster-disk", "blocker", f"{need}, but {some(short)}", remedy, subjects=short_hosts)
        )
    if unmeasured:
        message = f"{need}; the free space of {some(unmeasured)} is unknown"
        remedy = "check it by hand, or let Ansible log in there and set cloudant_new_data_dir"
        findings.append(finding("new-cluster-disk-unchecked", "warning", message, remedy))
    return findings


def _bytes_needed_per_node(databases: Sequence[str], old: Facts, new: Facts, node_count: int) -> int:
    bytes_to_copy = 0
    for name in databases:
        source_bytes = old["details"][name]["bytes"]
        target_bytes = new["details"].get(name, {}).get("bytes", 0)
        bytes_to_copy += max(0, source_bytes - target_bytes)
    replicas = min(node_count, int(settings_of(new).get("cluster/n", DEFAULT_REPLICAS)))
    return HEADROOM * bytes_to_copy * replicas // node_count


def _free_bytes_by_host(results: Sequence[Facts]) -> dict[str, int]:
    """Return the free space of the nodes on which df reported it."""
    free_by_host = {}
    for result in results:
        if match := AVAILABLE_KIB.search(result.get("stdout", "")):
            free_by_host[result["item"]] = int(match[1]) * KIB
    return free_by_host

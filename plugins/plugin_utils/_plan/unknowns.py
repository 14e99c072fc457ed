# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a plan for InfluxDB cannot know yet: the checks that an error prevents, and those that need staging."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from .._records import Finding as NodeFinding
from .model import NOTHING, Finding, PlannedNode
from .path import Path
from .verdict import names

PREREQUISITES = (
    *("api-", "server-empty", "service-not-running", "service-unknown", "process-", "swap-unfinished", "detect-failed"),
    *("package-none", "package-mismatch", "config-unreadable", "config-unusable", "metadata-unreadable", "metastore-"),
    *("shards-elsewhere", "shards-interrupted", "shards-unchecked", "shards-unknown", "databases-none"),
    *("cluster-empty", "cluster-mixed", "cluster-unchecked", "join-config", "join-package"),
    *("member-silent", "member-unknown", "meta-disagrees", "meta-unreached"),
)
"""Id prefixes of the errors with which the server, its files or its cluster cannot be inspected. No other error hides a finding."""
_TRIED = "how the staged version treats the settings and the data"
_AFTER_STAGING = {
    "influxdb": _TRIED,
    "influxdb2": _TRIED,
    "influxdb_enterprise": "how the staged version treats the settings",
    "influxdb_to_enterprise": "whether the target accepts the metadata and the settings",
}


def can_inspect(findings: Iterable[NodeFinding]) -> bool:
    """Return whether preflight can continue with the data."""
    return not any(one["severity"] == "error" and one["id"].startswith(PREREQUISITES) for one in findings)


def unknowns(planned: Sequence[PlannedNode], findings: Sequence[Finding], paths: Sequence[Path]) -> Iterator[str]:
    """Yield the notes of the plan."""
    if ids := sorted({one.id for one in findings if one.severity == "error" and one.id.startswith(PREREQUISITES)}):
        yield f"Further checks can run only after {names(ids)} {'is' if len(ids) == 1 else 'are'} fixed."
    used = {node.path for node in planned if node.state != NOTHING}
    for subject in filter(None, dict.fromkeys(_AFTER_STAGING.get(path.role) for path in paths if path.id in used)):
        yield f"Only staging shows {subject}; it can still refuse the run."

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

# Id prefixes of the errors with which the server, its files or its cluster cannot be inspected. No other error hides a
# finding.
PREREQUISITES = (
    # The server.
    "api-",
    "server-empty",
    "service-not-running",
    "service-unknown",
    "process-",
    "swap-unfinished",
    "detect-failed",
    # Its package, configuration and metadata.
    "package-none",
    "package-mismatch",
    "config-unreadable",
    "config-unusable",
    "metadata-unreadable",
    "metastore-",
    # Its data.
    "shards-elsewhere",
    "shards-interrupted",
    "shards-unchecked",
    "shards-unknown",
    "databases-none",
    # Its cluster.
    "cluster-empty",
    "cluster-mixed",
    "cluster-unchecked",
    "join-config",
    "join-package",
    "member-silent",
    "member-unknown",
    "meta-disagrees",
    "meta-unreached",
)

# What only staging shows, by role.
_SHOWN_BY_STAGING = {
    "influxdb": "how the staged version treats the settings and the data",
    "influxdb2": "how the staged version treats the settings and the data",
    "influxdb_enterprise": "how the staged version treats the settings",
    "influxdb_to_enterprise": "whether the target accepts the metadata and the settings",
}


def can_inspect(findings: Iterable[NodeFinding]) -> bool:
    """Return whether preflight can continue with the data."""
    return not any(_prevents_checks(finding["severity"], finding["id"]) for finding in findings)


def _prevents_checks(severity: str, finding_id: str) -> bool:
    return severity == "error" and finding_id.startswith(PREREQUISITES)


def unknowns(planned: Sequence[PlannedNode], findings: Sequence[Finding], paths: Sequence[Path]) -> Iterator[str]:
    """Yield the plan's notes on the checks that have not run yet."""
    ids = sorted({finding.id for finding in findings if _prevents_checks(finding.severity, finding.id)})
    if ids:
        verb = "is" if len(ids) == 1 else "are"
        yield f"Further checks can run only after {names(ids)} {verb} fixed."
    yield from staging_notes(planned, paths)


def staging_notes(planned: Sequence[PlannedNode], paths: Sequence[Path]) -> Iterator[str]:
    used_paths = {node.path for node in planned if node.state != NOTHING}
    roles = [path.role for path in paths if path.id in used_paths]
    subjects = [_SHOWN_BY_STAGING[role] for role in roles if role in _SHOWN_BY_STAGING]
    for subject in dict.fromkeys(subjects):
        yield f"Only staging shows {subject}; it can still refuse the run."

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The preflight of a migration: whether there are two healthy clusters, and what the batch would copy.

An unreachable cluster is an error that ends the checks. Once the batch has been moved it is only a warning, because the
old cluster may be gone. Otherwise both clusters must be healthy and not the same one. Nothing is copied into a database
that has its own documents, or whose migration has finished, unless the operator accepts that.

old and new are results of couchdb_info, and batch comes from batch.plan_batch. No document is compared here. Before
CouchDB 3.0, one cluster under two URLs can only be inferred, and is missed if it reports no uuid. The remaining checks
are in after_switch.py, compatibility.py, access.py, sessions.py and disk.py.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils._couchdb.api.names import REPLICATOR, is_replicator
from ....module_utils._errors import error_in, name_list
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..cloudant_db.health import of_cluster
from . import after_switch
from .access import access_findings, access_gaps
from .batch import OCCUPIED
from .checks import findings_naming
from .compatibility import database_findings, search_findings, settings_findings
from .hosts import GROUPS
from .sessions import session_findings

CHANGE_LABELS = {
    "seq": "documents",
    "head": "documents",
    "purges": "purged documents",
    "created": "recreated",
    "security": "_security",
    "local": "_local documents",
}
"""What a message calls a changed key of a database's mark. Other keys are shown as they are."""


def preflight(batch: Facts, old: Facts, new: Facts, members: Sequence[Facts], groups: Facts = GROUPS) -> list[Finding]:
    """Return the findings about both clusters. members are their results of cloudant_cluster_info, old before new."""
    sides = {"old": old, "new": new}
    unreachable = []
    for side, info in sides.items():
        if "version" not in info:
            unreachable.append(_unreachable(side, groups[side], info, batch["moved"]))
    exempted = findings_naming(
        "validation-exempted",
        "warning",
        new.get("exempted", ()),
        "An interrupted run left an exemption from validation functions in the new cluster",
        "the next run that passes preflight removes it, and so does couchdb_replication with state=absent",
    )
    if unreachable or batch["moved"]:
        return unreachable + exempted
    return [
        *_health_findings(sides, members),
        *exempted,
        *_identity_findings(batch, old, new, members, groups["new"]),
        *_selection_findings(batch, new),
        *_replication_findings(old, new),
        *_history_findings(batch),
        *database_findings(batch["pending"], old, new),
        *search_findings(batch["pending"], old, new),
        *access_findings(batch, old, new),
        *access_gaps(old, new),
        *session_findings(old, new),
        *settings_findings(old, new),
    ]


def _unreachable(side: str, group: str, info: Facts, is_moved: bool) -> Finding:
    prefix = GROUPS[side]
    cause = error_in(info, "it has no hosts").description
    return finding(
        "old-cluster-unreachable" if side == "old" else "new-cluster-unreachable",
        "warning" if is_moved else "error",
        f"The {side} cluster cannot be queried: {cause}",
        f"check the group {group}, and {prefix}_host, {prefix}_port, {prefix}_admin_user and {prefix}_admin_password",
    )


def _health_findings(sides: Facts, members: Sequence[Facts]) -> Iterator[Finding]:
    """Yield the problems of both clusters. A member that is down can be the only one with the latest writes."""
    for side, cluster in zip(sides, members, strict=True):
        if not sides[side]["clustered"]:  # CouchDB 1
            continue
        for problem in of_cluster(cluster):
            yield {**problem, "message": f"In the {side} cluster: {problem['message']}"}


def _identity_findings(batch: Facts, old: Facts, new: Facts, members: Sequence[Facts], group: str) -> Iterator[Finding]:
    old_url, new_url = batch["urls"]
    if old_url == new_url or _is_same_cluster(old, new, members):
        message = f"{old_url} and {new_url} are the same cluster"
        yield finding("cluster-same", "error", message, f"list the new nodes in the group {group}")


def _is_same_cluster(old: Facts, new: Facts, members: Sequence[Facts]) -> bool:
    # From CouchDB 3.0, "instance" identifies a running cluster, even if another one has the same configuration.
    if old["instance"] or new["instance"]:
        return old["instance"] == new["instance"]
    # A uuid can have been copied with the configuration, so the version, members and databases must agree too.
    old_members, new_members = members
    return (
        old["uuid"] is not None
        and old["uuid"] == new["uuid"]
        and old["version"] == new["version"]
        and old_members.get("names") == new_members.get("names")
        and set(old["databases"]) == set(new["databases"])
    )


def _selection_findings(batch: Facts, new: Facts) -> Iterator[Finding]:
    """Yield the findings about what the patterns select, and whether the new cluster is ready for it."""
    if _selects_nothing(batch):
        message = f"No database of the old cluster matches {name_list(batch['patterns'])}"
        remedy = "check cloudant_to_new_cluster_databases, and that the user is a server administrator"
        yield finding("databases-none", "error", message, remedy)
    if REPLICATOR not in new["databases"]:
        remedy = 'finish its setup: POST /_cluster_setup with {"action": "finish_cluster"}'
        yield finding("replicator-none", "error", "The new cluster has no _replicator database", remedy)
    yield from findings_naming(
        "databases-left",
        "info",
        batch["internal"],
        "Skipped as internal databases of Cloudant Local",
        "if they are yours, list their exact names in cloudant_to_new_cluster_databases",
    )
    yield from findings_naming(
        OCCUPIED,
        "blocker",
        batch["occupied"],
        "The new cluster already has its own documents in",
        f"delete these databases there, or add {OCCUPIED} to fleet_accept to merge them",
    )


def _selects_nothing(batch: Facts) -> bool:
    """Return whether the batch is empty, and that is explained neither by deletions nor by an earlier finish."""
    if batch["databases"] or batch["deleted"]:
        return False
    if not batch["finish"]:
        return True
    return set(batch["patterns"]).isdisjoint(batch["state"]["patterns"])


def _replication_findings(old: Facts, new: Facts) -> Iterator[Finding]:
    """Yield the findings about the operator's own replications, which are not migrated."""
    replications = [name for name in old["replications"] if not name.startswith("dbfleet ")]
    yield from findings_naming(
        "replications-own",
        "info",
        replications,
        "These replications stay in the old cluster",
        "after the switch, move their documents to the new cluster",
    )
    yield from findings_naming(
        "replications-twice",
        "blocker",
        [name for name in replications if name in new["replications"]],
        "Both clusters have these replications, and run them",
        "delete them in one cluster, or add replications-twice to fleet_accept if they are different jobs",
    )
    yield from findings_naming(
        "replicators-left",
        "warning",
        sorted(name for name in old["databases"] if is_replicator(name) and name != REPLICATOR),
        "These replicator databases are not copied, because both clusters would run their jobs",
        "after the switch, create them in the new cluster with their _security, and move their documents",
    )


def _history_findings(batch: Facts) -> Iterator[Finding]:
    """Yield the findings about what has changed on either side since an earlier run."""
    modified = []
    for name, changed_keys in batch["modified"].items():
        labels = {CHANGE_LABELS.get(key, key) for key in changed_keys}
        modified.append(f"{name} ({', '.join(sorted(labels))})")
    yield from findings_naming(
        "source-changed",
        "warning",
        modified,
        "Changed in the old cluster since the last verification",
        "they are copied and compared again; if the applications have switched, find what still writes there",
    )
    yield from after_switch.blockers(batch)
    yield from findings_naming(
        "database-deleted",
        "blocker" if batch["finish"] else "warning",
        batch["orphaned"],
        "Deleted in the old cluster after the copy began, and still in the new cluster",
        "delete them there too, or add database-deleted to fleet_accept to keep them at the finish",
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which backup a cluster returns to, and whether it may. A single node is a cluster of one.

Each member decides alone, from what node_restore has found on all members. A backup names its own members, so nothing
has to be detected. A restored member must never meet one with newer data, which would replicate into it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ....module_utils._errors import FleetError
from ....module_utils._product_names import AMBIGUOUS, HAPROXY, LABELS, how_to_choose, labels
from ....module_utils._restore.records import Found
from ....module_utils._restore.states import REPLACED
from ..._node.checks import finding
from ..._records import Finding
from ..._report.formatting import names

Cluster = Mapping[str, Found]
"""The results of node_restore, by member."""
PASSED_OVER_SHOWN = 3


def wanted_products(requested: Collection[str]) -> list[str]:
    """Return the requested products that have full backups. Raises FleetError if only HAProxy is requested."""
    databases = [product for product in requested if product != HAPROXY]
    if requested and not databases:
        remedy = "to restore a database on this host, select its group"
        raise FleetError("The run has selected HAProxy, which has no full backups", remedy=remedy, reason=AMBIGUOUS)
    return databases


def require_meant(product: str, listed: Collection[str], is_named: bool) -> None:
    """Refuse a backup unless the host's groups show that its product is meant.

    is_named: fleet_backup_name or an unfinished restore has chosen it, which is enough among the listed products.
    """
    rivals = [other for other in listed if other not in (product, HAPROXY)]
    if rivals and not (is_named and product in listed):
        problem = f"The backup is one of {LABELS[product]}, but the host is in the group of {labels(rivals)}"
        if product in listed:
            problem = f"The host is in the groups of {labels([product, *rivals])}"
        raise FleetError(problem, remedy=how_to_choose([product, *rivals]), reason=AMBIGUOUS)


def successors(members: Collection[str], sources: Mapping[str, str]) -> list[str]:
    """Return the host that gets each member's backup. sources: whose backup each selected host gets.

    Raises FleetError if a member would exist twice.
    """
    hosts = []
    for member in members:
        getting = [host for host, source in sources.items() if source == member]
        if len(getting) > 1:
            raise FleetError(
                f"{names(getting)} would all get the backup of the cluster's member {member}",
                remedy="give each new member its own fleet_backup_host in the inventory, and do not select the old one",
                reason="cluster-incomplete",
            )
        hosts.append(getting[0] if getting else member)
    return sorted(hosts)


def require_selected(
    members: Collection[str], selected: Collection[str], inventory: Collection[str], can_rebuild: bool = False
) -> None:
    missing = [name for name in members if name not in selected]
    if not missing:
        return
    remedy = f"select all of {','.join(members)}"
    if unlisted := [name for name in missing if name not in inventory]:
        remedy = f"add {names(unlisted)} to the inventory, and {remedy}"
    if can_rebuild:
        remedy += "; or select only one member, to rebuild it from its healthy peers"
    problem = f"A cluster is restored as a whole, and the run lacks {names(missing)}"
    raise FleetError(problem, remedy=remedy, reason="member-missing")


def require_known(current: Collection[str], backed_up: Collection[str], backup: str) -> None:
    """Refuse a cluster that has gained a member since the backup."""
    if added := sorted(set(current) - set(backed_up)):
        raise FleetError(
            f"The backup {backup} does not know the cluster's {names(added)}, whose newer data would mix with it",
            remedy="stop each such node, and remove it from the cluster and from its fleet_cluster."
            " Add it again after the restore, without its data",
            reason="member-unknown",
        )


def default_backup(cluster: Cluster) -> str:
    """Return the backup of an unfinished restore, or else the newest that is whole on every member.

    If none is, return the newest that is finished on every member.
    """
    begun = {found["unfinished"]["name"] for found in cluster.values() if _has_unfinished_restore(found)}
    if len(begun) > 1:
        problem = f"The members have unfinished restores of different backups: {names(sorted(begun))}"
        raise FleetError(problem, remedy="choose one with -e fleet_backup_name=NAME", reason="unfinished")
    if begun:
        return str(begun.pop())
    if candidates := _whole(cluster) or _finished(cluster):
        return candidates[-1]
    problem = f"No backup is finished on all of {names(sorted(cluster))}"
    raise FleetError(problem, remedy="check fleet_backup_dir on each of them", reason="unfinished")


def _finished(cluster: Cluster) -> list[str]:
    """Return the backups that every member has, oldest first."""
    return [name for name in cluster[min(cluster)]["backups"] if not _members_without(name, cluster)]


def _whole(cluster: Cluster) -> list[str]:
    return [name for name in _finished(cluster) if not _damage_by_member(name, cluster)]


def _has_unfinished_restore(found: Found) -> bool:
    """Return whether a restore is unfinished. A member's unfinished rebuild has placed none of a backup's data."""
    return bool(found["unfinished"]) and not found["unfinished"].get("rebuild")


def _members_without(backup: str, cluster: Cluster) -> list[str]:
    return [member for member, found in cluster.items() if backup not in found["backups"]]


def _damage_by_member(backup: str, cluster: Cluster) -> dict[str, list[str]]:
    causes = {member: found.get("damaged", {}).get(backup) for member, found in cluster.items()}
    return {member: member_causes for member, member_causes in causes.items() if member_causes}


def _is_newer(name: str, other: str, cluster: Cluster) -> bool:
    """The nodes know the order of finished backups. For any other, only its name has a time."""
    for found in cluster.values():
        if name in found["backups"] and other in found["backups"]:
            return found["backups"].index(name) > found["backups"].index(other)
    return name > other


def _passed_over(chosen: str, cluster: Cluster) -> list[str]:
    """Describe the newer backups that are unfinished or not whole, newest first."""
    known: set[str] = set()
    for found in cluster.values():
        known.update(found["backups"], found.get("incomplete", ()))
    described = []
    for name in sorted(known, reverse=True):
        if not _is_newer(name, chosen, cluster):
            continue
        if lacking := _members_without(name, cluster):
            described.append(f"{name} (not finished on {names(lacking)})")
        elif damage := _damage_by_member(name, cluster):
            member = min(damage)
            where = f" on {member}" if len(cluster) > 1 else ""
            described.append(f"{name} (not whole{where}: {damage[member][0]})")
    return described


def blockers(member: str, cluster: Cluster, is_named: bool) -> list[Finding]:
    """Return the decisions about the chosen backup. is_named: fleet_backup_name has chosen it."""
    found = cluster[member]
    chosen = found["name"]
    findings = []
    if not is_named and (newer := _passed_over(chosen, cluster)):
        message = f"{chosen} is not the newest backup. Passed over: {names(newer, PASSED_OVER_SHOWN)}"
        remedy = "to restore another backup, pass -e fleet_backup_name=NAME. A damaged one also needs data-damaged in fleet_accept"
        findings.append(finding("restore-replaces", "blocker", message, remedy, subjects=[chosen]))
    if is_named and (newer := [name for name in _whole(cluster) if _is_newer(name, chosen, cluster)]):
        message = f"{chosen} is not the newest whole backup. That is {newer[-1]}"
        remedy = "to restore that one, leave out fleet_backup_name"
        findings.append(finding("restore-replaces", "blocker", message, remedy, subjects=[chosen]))
    if causes := found.get("damaged", {}).get(chosen):
        message = f"The backup {chosen} is not whole: {'. '.join(causes)}"
        remedy = "to restore it nevertheless, add data-damaged to fleet_accept"
        if is_named:
            remedy = f"leave out fleet_backup_name to get the newest whole backup, if there is one; or, {remedy}"
        findings.append(finding("data-damaged", "blocker", message, remedy, subjects=[chosen]))
    return findings


def require_same(cluster: Cluster) -> None:
    """Refuse members that have chosen different backups, as when each has its own fleet_backup_name."""
    if len({found["name"] for found in cluster.values()}) > 1:
        choices = [f"{found['name']} on {member}" for member, found in cluster.items()]
        problem = f"The members would get different backups: {names(choices)}"
        raise FleetError(problem, remedy="choose one with -e fleet_backup_name=NAME", reason="cluster-incomplete")


def is_resumed(found: Found) -> bool:
    return _has_unfinished_restore(found) and found["unfinished"]["name"] == found["name"]


def _awaits_start(found: Found) -> bool:
    """Return whether a member has an unfinished restore that has put all files in place."""
    return bool(found["unfinished"].get("state") == REPLACED)


def has_other_data(cluster: Cluster) -> bool:
    """Return whether any member may have data that is not the backup's. Then even a restored one must start over."""
    for found in cluster.values():
        has_backup_in_place = is_resumed(found) and _awaits_start(found)
        if not found["restored"] and not has_backup_in_place:
            return True
    return False


def needs_acceptance(member: str, cluster: Cluster) -> bool:
    """Return whether a member loses anything that an earlier run has not given up already."""
    found = cluster[member]
    has_come_up = _awaits_start(found) and found["current"]["running"]
    return has_other_data(cluster) and (has_come_up or not is_resumed(found))

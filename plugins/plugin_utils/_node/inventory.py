# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Groups inventory hosts into clusters, and clusters into slices."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ...module_utils._errors import FleetError
from .._records import Facts, HostVars

ALIASES = {
    "cloudant_db": {
        "cloudant_db": "couchdb",
        "cloudant_new": "couchdb_new",
        "cloudant_to_new_cluster": "couchdb_to_new_cluster",
    },
    "cloudant_lb": {"cloudant_lb": "haproxy"},
}
"""The other names of groups and playbooks, by the group whose hosts use them."""


def playbook_group(variables: Facts) -> str:
    """Return the group that the playbook is for. A migration selects only its first host, as GROUP[0]."""
    return str(variables.get("fleet_group", "all")).partition("[")[0]


def possible_peers(selected: Sequence[str], variables: Facts) -> list[str]:
    """Return the playbook's group, or all hosts if fleet_hosts has selected any outside it."""
    groups = variables["groups"]
    group = groups.get(playbook_group(variables), [])
    return list(group if set(group).issuperset(selected) else groups["all"])


def name_for(name: str, variables: Facts) -> str:
    """Return the name of a group or playbook as it applies to a host: its alias, or the name itself.

    The playbook's group decides, so an unrelated group that is named like an alias has no effect. In a playbook for all hosts,
    the host's own groups decide.
    """
    selected = playbook_group(variables)
    own, groups = variables.get("group_names", ()), variables.get("groups", {})
    for group, aliases in ALIASES.items():
        if name not in aliases:
            continue
        if selected != "all":
            return aliases[name] if selected == aliases[group] else name
        exists, alias_exists = bool(groups.get(name)), bool(groups.get(aliases[name]))
        if aliases[group] in own and (group not in own if exists == alias_exists else alias_exists):
            return aliases[name]
    return name


def cluster_of(name: str, facts: Facts) -> str:
    """Return a host's cluster. A host without fleet_cluster is a cluster of one."""
    return str(facts.get("fleet_cluster") or name)


def members(name: str, hostvars: HostVars, hosts: Sequence[str]) -> list[str]:
    """Return the hosts in the same cluster as name, with name first."""
    cluster = cluster_of(name, hostvars[name])
    return [name, *(host for host in hosts if host != name and cluster_of(host, hostvars[host]) == cluster)]


def clusters(hosts: Sequence[str], hostvars: HostVars) -> dict[str, list[str]]:
    """Return the hosts of each cluster."""
    found: dict[str, list[str]] = {}
    for host in hosts:
        found.setdefault(cluster_of(host, hostvars[host]), []).append(host)
    return found


def in_slice(hosts: Sequence[str], hostvars: HostVars, wanted: str) -> list[str]:
    """Return the hosts of slice "K/N". Slices hold whole clusters, and do not depend on the inventory's order."""
    match = re.fullmatch(r"([1-9]\d{0,3})/([1-9]\d{0,3})", wanted)
    if not match or int(match[1]) > int(match[2]):
        raise FleetError(f"fleet_slice is {wanted!r}", "the number of this slice and of all slices, such as 2/4")
    found = clusters(hosts, hostvars)
    if len(found) < int(match[2]):
        raise FleetError(f"fleet_slice is {wanted}", f"no more slices than clusters ({len(found)})")
    slices: list[set[str]] = [set() for _number in range(int(match[2]))]
    for name in sorted(found, key=lambda cluster: (-len(found[cluster]), cluster)):
        min(slices, key=len).update(found[name])
    return [host for host in hosts if host in slices[int(match[1]) - 1]]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Groups inventory hosts into clusters, and clusters into slices.

The variables of a host outside the run may be unreadable, as in another team's vault. Such a host counts as a cluster of
one. unreadable_peers() names those that may belong to a cluster of the run, judging by their groups alone.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from ...module_utils._errors import FleetError
from .._inputs.products import GROUPS, hosts_of
from .._records import Facts, HostVars
from .._steps.errors import variable_error

ALIASES = {
    "cloudant_db": {
        "cloudant_db": "couchdb",
        "cloudant_new": "couchdb_new",
        "cloudant_to_new_cluster": "couchdb_to_new_cluster",
    },
    "cloudant_lb": {"cloudant_lb": "haproxy"},
}
"""The other names of groups and playbooks, by the group whose hosts use them."""
PRODUCT_GROUPS = [group for groups in GROUPS.values() for group in groups]
UNREADABLE_REMEDY = (
    "make them readable, as with the vault's password."
    " If the host is no member, list the members in fleet_cluster_members"
)


def playbook_group(variables: Facts) -> str:
    """Return the group that the playbook is for. A migration selects only its first host, as GROUP[0]."""
    pattern = str(variables.get("fleet_group", "all"))
    return pattern.partition("[")[0]


def possible_peers(selected: Sequence[str], variables: Facts, product: str = "") -> list[str]:
    """Return the playbook's group, or all hosts if fleet_hosts has selected any outside it.

    In a playbook for all products, the groups of product take its place: other servers may share a fleet_cluster.
    """
    groups = variables["groups"]
    group = groups.get(playbook_group(variables), [])
    if product and playbook_group(variables) == "all":
        group = hosts_of(product, variables)
    if set(group).issuperset(selected):
        return list(group)
    return list(groups["all"])


def name_for(name: str, variables: Facts) -> str:
    """Return the name of a group or playbook as it applies to a host: its alias, or the name itself."""
    for group, aliases in ALIASES.items():
        if name in aliases and _uses_alias(name, group, variables):
            return aliases[name]
    return name


def _uses_alias(name: str, group: str, variables: Facts) -> bool:
    """Return whether a host uses the alias of a name. group is the key of ALIASES that has the name."""
    aliases = ALIASES[group]
    # The playbook's group decides, so an unrelated group that is named like an alias has no effect.
    selected = playbook_group(variables)
    if selected != "all":
        return selected == aliases[group]

    # In a playbook for all hosts, the host's own groups decide.
    own_groups = variables.get("group_names", ())
    if aliases[group] not in own_groups:
        return False
    groups = variables.get("groups", {})
    name_has_hosts = bool(groups.get(name))
    alias_has_hosts = bool(groups.get(aliases[name]))
    if name_has_hosts != alias_has_hosts:
        return alias_has_hosts
    return group not in own_groups


def cluster_of(name: str, facts: Facts) -> str:
    """Return a host's cluster. A host without fleet_cluster is a cluster of one."""
    return str(facts.get("fleet_cluster") or name)


def _cluster_or_name(name: str, hostvars: HostVars) -> str:
    return name if read_error(name, hostvars) else cluster_of(name, hostvars[name])


def read_error(name: str, hostvars: HostVars) -> str:
    """Return why a host's variables or its fleet_cluster cannot be read, or ""."""
    try:
        cluster_of(name, hostvars[name])
    except FleetError as error:  # it names the host, which the callers do too
        return variable_error(error.__cause__ or error)
    except Exception as error:  # a template can raise any
        return variable_error(error)
    return ""


def unreadable_peers(
    known: Sequence[str], hosts: Sequence[str], hostvars: HostVars, groups: Mapping[str, Sequence[str]]
) -> dict[str, str]:
    """Return the error of each host whose cluster is unknown, and may be that of the known members."""
    neighbors = _neighbors(known, groups)
    errors = {}
    for host in hosts:
        if host in known or host not in neighbors:
            continue
        if error := read_error(host, hostvars):
            errors[host] = error
        elif "{{" in cluster_of(host, hostvars[host]):  # before ansible-core 2.19, hostvars leaves it unrendered
            errors[host] = "fleet_cluster uses an undefined variable"
    return errors


def _neighbors(known: Sequence[str], groups: Mapping[str, Sequence[str]]) -> set[str]:
    """Return the hosts of a cluster's product group. Without one, return those of its smallest groups."""
    own_groups = [set(groups[name]) for name in PRODUCT_GROUPS if set(known).intersection(groups.get(name, ()))]
    if not own_groups:
        common = [set(hosts) for hosts in groups.values() if set(hosts).issuperset(known)]
        smallest = min(map(len, common), default=0)
        own_groups = [hosts for hosts in common if len(hosts) == smallest]
    return set().union(*own_groups)


def unreadable_problem(name: str, error: str) -> str:
    return f"{name} may be a member of the same cluster, but its variables cannot be read: {error}"


def members(name: str, hostvars: HostVars, hosts: Sequence[str]) -> list[str]:
    """Return the hosts in the same cluster as name, with name first."""
    cluster = cluster_of(name, hostvars[name])
    others = [host for host in hosts if host != name and _cluster_or_name(host, hostvars) == cluster]
    return [name, *others]


def clusters(hosts: Sequence[str], hostvars: HostVars) -> dict[str, list[str]]:
    """Return the hosts of each cluster."""
    by_cluster: dict[str, list[str]] = {}
    for host in hosts:
        cluster = _cluster_or_name(host, hostvars)
        by_cluster.setdefault(cluster, []).append(host)
    return by_cluster


def in_slice(hosts: Sequence[str], hostvars: HostVars, wanted: str) -> list[str]:
    """Return the hosts of slice "K/N". Slices hold whole clusters, and do not depend on the inventory's order."""
    match = re.fullmatch(r"(?P<number>[1-9]\d{0,3})/(?P<count>[1-9]\d{0,3})", wanted)
    if not match or int(match["number"]) > int(match["count"]):
        raise FleetError(f"fleet_slice is {wanted!r}", "the number of this slice and of all slices, such as 2/4")
    number = int(match["number"])
    count = int(match["count"])
    by_cluster = clusters(hosts, hostvars)
    if len(by_cluster) < count:
        raise FleetError(f"fleet_slice is {wanted}", f"no more slices than clusters ({len(by_cluster)})")

    slices: list[set[str]] = [set() for _index in range(count)]
    largest_first = sorted(by_cluster, key=lambda cluster: (-len(by_cluster[cluster]), cluster))
    for cluster in largest_first:
        smallest_slice = min(slices, key=len)
        smallest_slice.update(by_cluster[cluster])
    return [host for host in hosts if host in slices[number - 1]]

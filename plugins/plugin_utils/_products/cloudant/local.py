# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rules that follow from how IBM upgrades Cloudant Local.

An upgrade uninstalls the old version and then runs an installer. It has no rollback, and IBM does not support it on a
cluster with traffic. So the installer must fit the node's system, the operator must declare that traffic is off, and
the load balancers' request counters must not grow. A balancer whose counters cannot be read is an error.

Only the balancers in cloudant_db_balancers are seen, and no client that connects to a node directly. The installer's
system is compared by name and major version only.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping, Sequence

from ....module_utils._errors import split_remedy
from ....module_utils._text import plural
from ..._node.checks import finding
from ..._node.product import Routine
from ..._records import Facts, Finding, Result
from ..._records.packages import PackageInfo

INSTALLER = "installer"
RED_HAT = "RedHat"
_NAME_ARGUMENT = re.compile(r"^\s*-name\s+(\S+)", re.MULTILINE)


def erlang_names(results: Sequence[Facts], change: Facts) -> list[str]:
    """Return the Erlang name in each slurped vm.args, or "" where there is none.

    The first result is this node's. Its name falls back on the one in change, the node's maintenance record.
    """
    names = [_erlang_name(result.get("content") or "") for result in results]
    if not names[0]:
        names[0] = change.get("node", "")
    return names


def _erlang_name(encoded_vm_args: str) -> str:
    vm_args = base64.b64decode(encoded_vm_args).decode("utf-8", "replace")
    match = _NAME_ARGUMENT.search(vm_args)
    return match.group(1) if match else ""


def balancer_error(page: Facts, names: Sequence[str], state: str) -> str:
    """Return why a load balancer does not show the node in a state of maintenance mode, or "" if it does.

    page is a result of haproxy_info. Exactly one of its servers must have one of the names, as its name or its host.
    With the state "enabled" that server must get no requests. Otherwise it must be up.
    """
    balancer = page.get("item", {}).get("stats_url") or "The balancer"
    if "backends" not in page:
        return f"{balancer} is unreachable: {page.get('msg') or 'no reason was given'}"
    servers = _servers(page)
    matches = [server for server in servers if _is_known_as(server, names)]
    if len(matches) != 1:
        listed = ", ".join(sorted(server["name"] for server in servers)) or "no servers"
        return (
            f"{balancer} shows {plural(len(matches), 'server')} of the node, among: {listed}."
            " Expected: one. What to do: set cloudant_db_server to its name"
        )
    server = matches[0]
    if state == "enabled":
        is_as_expected = server["out"]
        expected = "no requests for it"
    else:
        is_as_expected = server["up"]
        expected = "UP"
    if is_as_expected:
        return ""
    return (
        f"{balancer} shows {server['name']} as {server['status']} (check {server['check_code']}). Expected: {expected}"
    )


def server_findings(pages: Sequence[Facts], names: Sequence[str]) -> list[Finding]:
    """Return an error for each reachable load balancer that does not show the node as UP."""
    findings = []
    for page in pages:
        if "backends" not in page:
            continue
        if error := balancer_error(page, names, "disabled"):
            message, remedy = split_remedy(error)
            remedy = remedy or "fix its health check, or enable it there"
            findings.append(finding("balancer-server", "error", message, remedy))
    return findings


def _servers(page: Facts) -> list[Facts]:
    """Return the servers of all backends in a result of haproxy_info."""
    servers = []
    for backend in page["backends"]:
        servers.extend(backend["servers"])
    return servers


def _is_known_as(server: Facts, names: Sequence[str]) -> bool:
    host = _host(server["address"])
    return server["name"] in set(names) or host in set(names)


def _host(address: str | None) -> str | None:
    """Return the host of HOST:PORT or [HOST]:PORT."""
    if not address:
        return None
    host, _colon, _port = address.rpartition(":")
    return host.strip("[]")


def traffic_findings(before: Sequence[Facts], after: Sequence[Facts], is_off: bool) -> list[Finding]:
    """Return errors unless traffic is declared off, and no load balancer has counted a request between two readings.

    before and after hold a result of haproxy_info for each balancer. Health checks are not counted.
    """
    if not is_off:
        return [
            finding(
                "traffic-not-off",
                "error",
                "Cloudant Local does not support upgrades of a cluster with production traffic, and cloudant_db_traffic_is_off is not set",
                "take the applications off the cluster, or go to a new cluster; then set cloudant_db_traffic_is_off=true",
            )
        ]
    unreachable = []
    busy = []
    for earlier_page, later_page in zip(before, after, strict=True):
        if "backends" not in earlier_page or "backends" not in later_page:
            unreachable.append(_traffic_unseen(later_page))
            continue
        new_requests = _request_count(later_page) - _request_count(earlier_page)
        if new_requests > 0:
            busy.append(_traffic_seen(later_page, new_requests))
    return unreachable + busy


def _request_count(page: Facts) -> int:
    return sum(server["requests"] for server in _servers(page))


def _traffic_unseen(page: Facts) -> Finding:
    return finding(
        "traffic-unseen",
        "error",
        f"{page['item']['stats_url']} is unreachable, so traffic cannot be checked",
        "check that stats_url, stats_user, stats_password and backend in cloudant_db_balancers are those of the balancer",
    )


def _traffic_seen(page: Facts, requests: int) -> Finding:
    return finding(
        "traffic",
        "error",
        f"{page['item']['stats_url']} shows {plural(requests, 'request')} from clients since the previous check",
        "take the applications off the cluster; Cloudant Local does not support upgrades of a cluster with traffic",
    )


def of_installer(installer: PackageInfo, package: Facts, system: Facts) -> list[Finding]:
    """Return findings if a package is no installer, is made for another system, or has no checksum.

    installer is the result of the module fleet_package, package the variable fleet_package, and system holds Ansible's
    facts about the node.
    """
    if installer.get("manager") != INSTALLER:
        return [
            finding(
                "package-product",
                "error",
                f"Cloudant Local needs its installer, but fleet_package is {installer.get('name') or 'nothing'}",
                "give the installer of the target (cloudant-1.1.0-....bin) as file or url in fleet_package",
            )
        ]
    findings = []
    installer_system, _dot, _minor_version = installer["system"].partition(".")
    node_system = _system_name(system)
    if installer_system != node_system:
        findings.append(
            finding(
                "package-system",
                "blocker",
                f"The installer is made for {installer['system']}, and the node is {node_system}. It is run only when the old"
                " version is gone",
                "use the installer for the node's system, or add package-system to fleet_accept if it is compatible",
                subjects=[installer["system"], node_system],
            )
        )
    has_sha256 = isinstance(package, Mapping) and package.get("sha256")
    if not installer.get("checksum_verified") and not has_sha256:
        findings.append(
            finding(
                "package-unproved",
                "blocker",
                "The installer has no checksum, and runs only after the old version is uninstalled",
                "give the sha256 in fleet_package, or add package-unproved to fleet_accept",
                subjects=[],
            )
        )
    return findings


def _system_name(system: Facts) -> str:
    """Return the system as IBM names it in installers, such as ubuntu14, or el6 for the whole Red Hat family."""
    if system["ansible_os_family"] == RED_HAT:
        family = "el"
    else:
        family = str(system["ansible_distribution"]).lower()
    return f"{family}{system['ansible_distribution_major_version']}"


def one_way(node: Facts) -> list[Finding]:
    """Return the finding that refuses a rollback."""
    return [
        finding(
            "one-way",
            "error",
            f"Cloudant Local cannot roll back from {node['version']} to an earlier version",
            "replicate the data into a new cluster of the old version",
        )
    ]


def cut_off(change: Facts, installation: Facts | None) -> Result:
    """Return a recorded change with "one_way": whether its uninstallation has started. An empty change stays empty.

    installation is what cloudant_install has recorded on the node, if anything.
    """
    if not change:
        return {}
    installation = installation or {}
    return {**change, "one_way": installation.get("id") == change["id"]}


def sync_error(compared: Facts, limit: int) -> str:
    """Describe replicas that could not be compared, or that made no progress for limit seconds."""
    if compared.get("msg"):
        return str(compared["msg"])
    pairs = compared["pairs"]
    behind = "; ".join(_describe_lag(pair) for pair in compared["behind"])
    maps = ", ".join(compared["differing_maps"])
    return (
        f"After {limit} s without progress, {pairs['done']} of {pairs['total']} replica pairs have caught up."
        f" Behind: {behind or 'none'}. Known to some nodes only: {maps or 'none'}. Waiting jobs: {compared['jobs']}."
        " What to do: look for mem3_sync in the logs of the nodes, and run again"
    )


def _describe_lag(pair: Facts) -> str:
    shard = f"{pair['database']} {pair['range']}"
    return f"{shard} from {pair['source']} to {pair['target']} at {pair['at']} of {pair['wanted']}"


def installer_footprint() -> Iterator[str]:
    """List what the installer changes on a node, for the plan."""
    yield "Regenerates the configuration with the vendor's uninstaller and installer, which leave /root/cloudant"
    yield Routine(
        "Runs them from a temporary directory in /usr/lib/dbfleet, if /tmp or the state directory is mounted noexec"
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks specific to Cloudant Local."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._errors import split_remedy
from ....module_utils._text import plural
from ..._node.checks import finding
from ..._records import Facts, Finding

INSTALLER = "installer"
RED_HAT = "RedHat"
_NAME = re.compile(r"^\s*-name\s+(\S+)", re.MULTILINE)


def erlang_names(results: Sequence[Facts], change: Facts) -> list[str]:
    """Return the name in each slurped vm.args, or "". The first falls back to the maintenance record."""
    names = [_erlang_name(result.get("content") or "") for result in results]
    return [names[0] or change.get("node", ""), *names[1:]]


def _erlang_name(content: str) -> str:
    match = _NAME.search(base64.b64decode(content).decode("utf-8", "replace"))
    return match.group(1) if match else ""


def balancer_error(page: Facts, names: Sequence[str], state: str) -> str:
    """Return an error unless a result of haproxy_info shows the node, known by names, in the maintenance state."""
    where = page.get("item", {}).get("stats_url") or "The balancer"
    if "backends" not in page:
        return f"{where} is unreachable: {page.get('msg') or 'no reason was given'}"
    servers = [server for backend in page["backends"] for server in backend["servers"]]
    own = [server for server in servers if {server["name"], _host(server["address"])} & set(names)]
    if len(own) != 1:
        known = ", ".join(sorted(server["name"] for server in servers)) or "no servers"
        return (
            f"{where} shows {plural(len(own), 'server')} of the node, among: {known}. Expected: one. What to do: set cloudant_db_server"
            " to its name"
        )
    if own[0]["out" if state == "enabled" else "up"]:
        return ""
    expected = "no requests for it" if state == "enabled" else "UP"
    return f"{where} shows {own[0]['name']} as {own[0]['status']} (check {own[0]['check_code']}). Expected: {expected}"


def server_findings(pages: Sequence[Facts], names: Sequence[str]) -> list[Finding]:
    """Return findings for balancers that do not show the node as UP."""
    errors = [balancer_error(page, names, "disabled") for page in pages if "backends" in page]
    return [_server_finding(text) for text in errors if text]


def _server_finding(text: str) -> Finding:
    message, remedy = split_remedy(text)
    return finding("balancer-server", "error", message, remedy or "fix its health check, or enable it there")


def _host(address: str | None) -> str | None:
    return address.rpartition(":")[0].strip("[]") if address else None


def traffic_findings(before: Sequence[Facts], after: Sequence[Facts], is_off: bool) -> list[Finding]:
    """Return findings unless traffic is declared off and the request counters did not grow. Health checks are not counted."""
    if not is_off:
        return [
            finding(
                "traffic-not-off",
                "error",
                "Cloudant Local does not support upgrades of a cluster with production traffic, and cloudant_db_traffic_is_off is not set",
                "take the applications off the cluster, or go to a new cluster; then set cloudant_db_traffic_is_off=true",
            )
        ]
    readings = list(zip(before, after, strict=True))
    seen = [(old, new) for old, new in readings if "backends" in old and "backends" in new]
    unseen = [_unseen(new) for old, new in readings if (old, new) not in seen]
    return unseen + [
        _busy(new, _requests(new) - _requests(old)) for old, new in seen if _requests(new) > _requests(old)
    ]


def _requests(page: Facts) -> int:
    return sum(server["requests"] for backend in page["backends"] for server in backend["servers"])


def _unseen(page: Facts) -> Finding:
    return finding(
        "traffic-unseen",
        "error",
        f"{page['item']['stats_url']} is unreachable, so traffic cannot be checked",
        "check that stats_url, stats_user, stats_password and backend in cloudant_db_balancers are those of the balancer",
    )


def _busy(page: Facts, requests: int) -> Finding:
    return finding(
        "traffic",
        "error",
        f"{page['item']['stats_url']} shows {plural(requests, 'request')} from clients since the previous check",
        "take the applications off the cluster; Cloudant Local does not support upgrades of a cluster with traffic",
    )


def of_installer(installer: Facts, package: Facts, system: Facts) -> list[Finding]:
    """Return the findings about a result of fleet_package. package is what was given, and system holds Ansible's facts."""
    if installer.get("manager") != INSTALLER:
        return [
            finding(
                "package-product",
                "error",
                f"Cloudant Local needs its installer, but fleet_package is {installer.get('name') or 'nothing'}",
                "give the installer of the target (cloudant-1.1.0-....bin) as file or url in fleet_package",
            )
        ]
    found = []
    if not _fits(installer["system"], system):
        found.append(
            finding(
                "package-system",
                "blocker",
                f"The installer is made for {installer['system']}, and the node is {_system(system)}. It is run only when the old"
                " version is gone",
                "use the installer for the node's system, or add package-system to fleet_accept if it is compatible",
            )
        )
    if not (installer.get("checksum_verified") or (isinstance(package, Mapping) and package.get("sha256"))):
        found.append(
            finding(
                "package-unproved",
                "warning",
                "The installer has no checksum, and runs only after the old version is uninstalled",
                "give the sha256 in fleet_package",
            )
        )
    return found


def _fits(name: str, system: Facts) -> bool:
    return name.partition(".")[0] == _system(system)


def _system(system: Facts) -> str:
    """Return the system as IBM names those of installers: el6 for everything that is built like Red Hat's."""
    family = "el" if system["ansible_os_family"] == RED_HAT else str(system["ansible_distribution"]).lower()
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


def cut_off(change: Facts, installation: Facts | None) -> dict[str, Any]:
    """Add one_way to a recorded change: whether the uninstallation has started."""
    return {**change, "one_way": (installation or {}).get("id") == change["id"]} if change else {}


def sync_error(compared: Facts, limit: int) -> str:
    """Describe replicas that could not be compared or did not catch up within the limit."""
    if compared.get("msg"):
        return str(compared["msg"])
    pairs = compared["pairs"]
    behind = "; ".join(
        f"{one['database']} {one['range']} from {one['source']} to {one['target']} at {one['at']} of {one['wanted']}"
        for one in compared["behind"]
    )
    maps = ", ".join(compared["differing_maps"])
    return (
        f"After {limit} s without progress, {pairs['done']} of {pairs['total']} replica pairs have caught up. Behind: {behind or 'none'}."
        f" Known to some nodes only: {maps or 'none'}. Waiting jobs: {compared['jobs']}. What to do: look for mem3_sync in the logs"
        " of the nodes, and run again"
    )


def installer_footprint() -> Iterator[str]:
    yield "Runs the vendor's uninstaller and installer, which leave /root/cloudant and regenerate the configuration"
    yield "Runs them from a temporary directory in /usr/lib/dbfleet, if /tmp or the state directory is mounted noexec"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the facts of a load balancer from module results."""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from itertools import pairwise
from typing import cast

from ....module_utils._release import canonical
from ..._node.changes import open_entry, package_facts, recovery, revision_facts, swap_id, unverified
from ..._records import Facts
from ..._records.node import Change, Node, NodeInfo, NodeSummary, Recovery, Slurped
from ..._records.packages import PackageInfo
from ..cloudant.local import cut_off

SWAP_ID = swap_id("haproxy")
"""How a swap of a balancer is named: PATH-FROM-TO."""
FIRST_RANK = -1
"""Lower ranks are changed first within a cluster."""
SHOWN_ALERTS = 3
HAPROXY_VERSION = re.compile(r"(?m)^HA-?Proxy version (\S+?)(?:-[0-9a-f]{6,})?(?:\s|$)")
"""Matches the output of haproxy -v. Red Hat appends a commit, as in 2.4.22-f8e3218."""


class LbNode(Node):
    """The fact cloudant_lb_node. For Cloudant Local, resume also has installer and one_way."""

    keepalived: Facts  # its service
    mark: Facts  # the out-of-service record, or {}
    running: str  # the running version, or "" if it is unknown
    config_error: str  # why HAProxy does not accept its configuration, or ""
    edited: Facts  # that result of haproxy_config_info


def detected(info: NodeInfo, keepalived: Facts, running: str, valid: Facts) -> LbNode:
    """Combine the results of node_info and haproxy_config_info (valid).

    The node's version is that before an unfinished change, or else the running one, or else the package's.
    """
    out_of_service = open_entry(info, "cloudant_lb")
    resume = _interrupted_change(info, out_of_service)
    if resume:
        version = resume["source"]
    elif running:
        version = running
    else:
        version = info["package"].get("upstream") or ""
    return {
        **info,
        "keepalived": keepalived["service"],
        "mark": out_of_service,
        "running": running,
        "config_error": valid["error"],
        "edited": valid.get("edited", {}),
        "resume": resume,
        "version": version,
    }


def _interrupted_change(info: NodeInfo, out_of_service: Facts) -> Change | None:
    """Return HAProxy's unfinished or unverified swap, or else Cloudant Local's recorded change, or None."""
    if swap := unverified(info, SWAP_ID):
        return swap
    installation = cut_off(out_of_service.get("change") or {}, info["state"]["installation"])
    return cast(Change, installation) if installation else None


def cloudant_version(result: Slurped) -> str:
    """Return the version in a slurped version.txt, or ""."""
    return base64.b64decode(result.get("content") or "").decode("utf-8", "replace").strip()


def haproxy_version(result: Facts) -> str:
    """Return the version in the output of haproxy -v, or ""."""
    match = HAPROXY_VERSION.search(str(result.get("stdout") or ""))
    return canonical(match[1]) if match else ""


def configuration(info: NodeInfo, file: str) -> list[str]:
    """List the running process's configuration files and directories, such as Red Hat's conf.d.

    If its command line does not name the file, return only that file.
    """
    paths = [path for option, path in pairwise(_command_line(info)) if option == "-f"]
    return paths if file in paths else [file]


def _command_line(info: NodeInfo) -> Sequence[str]:
    """Return the arguments of the service's main process, or none if it does not run."""
    pid = info["service"]["pid"]
    for process in info["processes"]:
        if process["pid"] == pid:
            return process["args"]
    return ()


def start_error(log: Facts, failure: Facts) -> str:
    """Return HAProxy's latest alerts from the output of journalctl, or else the service manager's message."""
    alerts = re.findall(r"\[ALERT\].*? : ([^\r\n]+)", str(log.get("stdout") or ""))
    if not alerts:
        return str(failure.get("msg") or "no reason was given")
    distinct_alerts = list(dict.fromkeys(alerts))
    return "; ".join(distinct_alerts[-SHOWN_ALERTS:])


def rollback_state(node: Node) -> Recovery:
    """Return the unfinished change and the last finished one, for recover and rollback."""
    return recovery(node, SWAP_ID)


def summary(node: LbNode, package: PackageInfo, cluster: str, rank: int, product: str) -> NodeSummary:
    """Return the planner's input. package is the result of fleet_package, and product is cloudant or haproxy.

    A balancer whose change was interrupted, or that is out of service, goes first in its cluster.
    """
    package_bytes = int(package.get("size") or 0) + int(package.get("installed_size") or 0)
    arch = node["package"].get("arch") or node["machine"].get("arch")
    return {
        "product": product,
        "version": node["version"],
        "arch": arch or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        **revision_facts(node, package),
        "cluster": cluster,
        "rank": FIRST_RANK if node["resume"] or node["mark"] else rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 0 if node["resume"] else 2 * package_bytes,
        "stages_rollback": product == "haproxy",
    }

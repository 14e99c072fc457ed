# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the facts of a load balancer from module results."""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from ....module_utils._release import canonical
from ..._node.changes import open_entry, package_facts, recovery, revision_facts, swap_id, unverified
from ..._records import Facts, Node, NodeInfo, NodeSummary, Recovery
from ..cloudant.local import cut_off

SWAP_ID = swap_id("haproxy")
"""How a swap of a balancer is named: PATH-FROM-TO."""


class LbNode(Node):
    """The fact cloudant_lb_node. For Cloudant Local, resume also has installer and one_way."""

    keepalived: Facts  # its service
    mark: Facts  # the out-of-service record, or {}
    running: str
    config_error: str


def detected(info: NodeInfo, keepalived: Facts, mark: Facts, running: str, valid: Facts) -> LbNode:
    """Combine the results of node_info and haproxy_config_info (valid) with the out-of-service record (mark).

    version is that before an unfinished change, or else the running one, or else the package's.
    """
    out = open_entry(info, "cloudant_lb", mark)
    resume: Any = unverified(info, SWAP_ID) or cut_off(out.get("change") or {}, info["state"]["installation"]) or None
    packaged = info["package"].get("upstream") or ""
    return {
        **info,
        "keepalived": keepalived["service"],
        "mark": out,
        "running": running,
        "config_error": valid["error"] if "error" in valid else "" if valid.get("rc") == 0 else last_line(valid),
        "resume": resume,
        "version": resume["source"] if resume else running or packaged,
    }


def cloudant_version(result: Facts) -> str:
    """Return the version in a slurped version.txt, or ""."""
    return base64.b64decode(result.get("content") or "").decode("utf-8", "replace").strip()


def haproxy_version(result: Facts) -> str:
    """Return the version in the output of haproxy -v, or "". Red Hat appends a commit, as in 2.4.22-f8e3218."""
    match = re.search(r"(?m)^HA-?Proxy version (\S+?)(?:-[0-9a-f]{6,})?(?:\s|$)", str(result.get("stdout") or ""))
    return canonical(match[1]) if match else ""


def configuration(info: NodeInfo, file: str) -> list[str]:
    """List the running process's configuration files and directories, such as Red Hat's conf.d."""
    pid = info["service"]["pid"]
    words: Sequence[str] = next((process["args"] for process in info["processes"] if process["pid"] == pid), ())
    named = [path for option, path in pairwise(words) if option == "-f"]
    return named if file in named else [file]


def last_line(result: Facts) -> str:
    """Return a command's first alert, or else its last error line."""
    lines = [line.strip() for line in str(result.get("stderr") or result.get("msg") or "").splitlines() if line.strip()]
    alerts = [line for line in lines if "ALERT" in line]
    return (alerts or lines or ["it gave no reason"])[0 if alerts else -1]


def start_error(log: Facts, failure: Facts) -> str:
    """Return HAProxy's latest alerts from the output of journalctl, or else the service manager's message."""
    alerts = re.findall(r"\[ALERT\].*? : ([^\r\n]+)", str(log.get("stdout") or ""))
    return "; ".join(list(dict.fromkeys(alerts))[-3:]) or str(failure.get("msg") or "no reason was given")


def rollback_state(node: Node) -> Recovery:
    """Return the unfinished change and the last finished one, for recover and rollback."""
    return recovery(node, SWAP_ID)


def summary(node: LbNode, package: Facts, cluster: str, rank: int, product: str) -> NodeSummary:
    """Return the node as the engine's planner reads it. package is the result of fleet_package, product cloudant or haproxy.

    One whose change was interrupted comes before all others of its cluster.
    """
    size = int(package.get("size") or 0) + int(package.get("installed_size") or 0)
    return {
        "product": product,
        "version": node["version"],
        "arch": node["package"].get("arch") or node["machine"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        **revision_facts(node, package),
        "cluster": cluster,
        "rank": -1 if node["resume"] or node["mark"] else rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 0 if node["resume"] else 2 * size,
        "stages_rollback": product == "haproxy",
    }

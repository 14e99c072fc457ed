# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released functions of the cloudant_db and cloudant_lb filters that the roles no longer use."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._couchdb.config import marked
from ...module_utils._couchdb.config.own_settings import LEFT_BESIDE, PACKAGED
from ...module_utils._couchdb.node import baseline
from .._products.cloudant_db.balancers import without_login
from .._products.cloudant_db.formats import is_unreadable, record
from .._products.cloudant_lb.detection import configuration
from .._records import Facts
from .._records.node import NodeInfo


def changed_security(before: Facts, after: Facts) -> list[str]:
    """Return the databases whose _security differs from cluster.json."""
    current = record(after)["security"]
    changed = []
    for name, security in before["security"].items():
        if name in current and current[name] != security:
            changed.append(name)
    return sorted(changed)


def gone_back(before: Facts, after: Facts) -> list[str]:
    """Return the losses between two results of cloudant_copies_info."""
    differences = baseline.shard_differences(before.get("copies", {}), after["copies"])
    return [difference["message"] for difference in differences]


def without_baseline(before: Facts, after: Facts) -> list[str]:
    """Describe each shard in after if there is no baseline (before), and otherwise none."""
    if before:
        return []
    return [f"{shard}: the server was down when its baseline was due" for shard in after["copies"]["shards"]]


def counted(result: Facts) -> dict[str, int]:
    """Count the shards and documents in a result of cloudant_copies_info."""
    return baseline.counts(result.get("copies", {}))


def shares(result: Facts) -> bool:
    """Return whether any shard of the node has another replica."""
    return baseline.has_replicas(result["copies"])


def loop_items(balancers: Sequence[Facts]) -> list[Facts]:
    """Return the balancers without credentials, because Ansible prints loop items."""
    urls = [without_login(balancer["stats_url"]) for balancer in balancers]
    return [{"index": index, "stats_url": url} for index, url in enumerate(urls)]


def reading(node: NodeInfo, file: str, copy: str) -> list[str]:
    """Return HAProxy's -f options, with a copy in place of the file."""
    options = []
    for path in configuration(node, file):
        options += ["-f", copy if path == file else path]
    return options


def former_formats(former: str, target: str) -> str:
    """Return the ini text that keeps the target's files readable by the old version, or "" if none is needed."""
    if not is_unreadable(former, target):
        return ""
    return "".join(f"[{section}]\n{key} = false\n" for section, key in marked.FORMATS)


def own_files(paths: Sequence[str], etc: str) -> list[str]:
    """Return the operator's files among paths in etc: neither packaged defaults nor leftovers of dpkg and rpm."""
    prefix = etc.rstrip("/") + "/"
    own = []
    for path in paths:
        name = path[len(prefix) :]
        if not name.startswith(PACKAGED) and not name.endswith(LEFT_BESIDE):
            own.append(path)
    return sorted(own)


def placed(paths: Sequence[str], etc: str, copies: str) -> list[dict[str, str]]:
    """Return the files that node_swap restores after the installation. copies is the directory with the copy of etc."""
    directory = etc.rstrip("/")
    return [{"src": f"{copies}{path[len(directory) :]}", "dest": path} for path in own_files(paths, etc)]

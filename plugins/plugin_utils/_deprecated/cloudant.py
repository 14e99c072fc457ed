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
from .._records import Facts, NodeInfo


def changed_security(before: Facts, after: Facts) -> list[str]:
    """Return the databases whose _security differs from cluster.json."""
    now = record(after)["security"]
    return sorted(name for name, old in before["security"].items() if now.get(name, old) != old)


def gone_back(before: Facts, after: Facts) -> list[str]:
    """Return the losses between two results of cloudant_copies_info."""
    return [one["message"] for one in baseline.shard_differences(before.get("copies", {}), after["copies"])]


def without_baseline(before: Facts, after: Facts) -> list[str]:
    """List the shards that have no baseline."""
    return (
        []
        if before
        else [f"{shard}: the server was down when its baseline was due" for shard in after["copies"]["shards"]]
    )


def counted(result: Facts) -> dict[str, int]:
    """Count the shards and documents in a result of cloudant_copies_info."""
    return baseline.counts(result.get("copies", {}))


def shares(result: Facts) -> bool:
    """Return whether any shard of the node has another replica."""
    return baseline.has_replicas(result["copies"])


def loop_items(balancers: Sequence[Facts]) -> list[Facts]:
    """Return the balancers without credentials, because Ansible prints loop items."""
    return [{"index": index, "stats_url": without_login(one["stats_url"])} for index, one in enumerate(balancers)]


def reading(node: NodeInfo, file: str, copy: str) -> list[str]:
    """Return HAProxy's -f options, with a copy in place of the file."""
    return [word for path in configuration(node, file) for word in ("-f", copy if path == file else path)]


def former_formats(former: str, target: str) -> str:
    """Return the ini text that keeps the target's files readable by the old version, or "" if none is needed."""
    return "".join(f"[{section}]\n{key} = false\n" for section, key in marked.FORMATS if is_unreadable(former, target))


def own_files(paths: Sequence[str], etc: str) -> list[str]:
    """Return the user's files: neither packaged defaults nor leftovers of dpkg and rpm."""
    relative = [(path, path[len(etc.rstrip("/")) + 1 :]) for path in paths]
    return sorted(path for path, name in relative if not name.startswith(PACKAGED) and not name.endswith(LEFT_BESIDE))


def placed(paths: Sequence[str], etc: str, copies: str) -> list[dict[str, str]]:
    """Return the files that node_swap restores after the installation."""
    directory = etc.rstrip("/")
    return [{"src": f"{copies}{path[len(directory) :]}", "dest": path} for path in own_files(paths, etc)]

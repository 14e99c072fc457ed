# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a job that runs again from replacing what a finished restore or rebuild has put in place.

Such a job has restore-replaces in fleet_accept already. module_utils/_restore/serving.py judges each node. If all members
still serve the restored data, there is nothing to do, and if it is gone on all, the restore begins. The rest is decided here.
"""

from __future__ import annotations

import time

from ....module_utils._backup.order import rank_of
from ....module_utils._evidence import REPEATED_AFTER
from ....module_utils._restore.records import DOWN, INCOMPLETE, SERVED, SUPERSEDED, UNKNOWN, Earlier
from ..._node.checks import finding
from ..._records import Finding
from ..._report.formatting import timestamp
from .choice import Cluster
from .scope import Restore

_CONDITIONS = {
    SERVED: "The node still serves that data, but not every member does",
    DOWN: "That data is still in place, but the server does not respond",
    INCOMPLETE: "Some of its shards are lost, but the server has others",
    SUPERSEDED: "Another restore or an undo has been run since",
    UNKNOWN: "Could not check whether the server still has that data",
}
_ALTERNATIVES = {
    SERVED: "start the other members, or rebuild a lost one alone",
    DOWN: "start the service",
    INCOMPLETE: "get only the lost data back (docs/backup_recipes.md)",
    SUPERSEDED: "check that this job is meant to run again",
    UNKNOWN: "query the server. If it has its data, nothing needs to be done",
}


def blockers(node: Restore) -> list[Finding]:
    """Return the blocker of a run that is about to replace the node's data."""
    earlier = node.found.get("earlier")
    if not earlier:
        return []
    subject = "rebuild" if node.is_rebuild else f"restore of {earlier['name']}"
    message = f"The {subject} began at {timestamp(earlier['time'])}, and has finished"
    if earlier["is_same"]:
        message += f". {_CONDITIONS[earlier['condition']]}"
        alternative = _ALTERNATIVES[earlier["condition"]]
    elif _selects_later_backup(node, earlier):
        message += f". The same command would now restore {node.found['name']}, which was taken since"
        alternative = "if you mean that backup, name it with fleet_backup_name"
    else:
        return []
    remedy = f"{alternative}. To replace the data nevertheless, add {earlier['decision']} to fleet_accept"
    return [finding("restore-repeated", "blocker", message, remedy, subjects=[earlier["decision"]])]


def _selects_later_backup(node: Restore, earlier: Earlier) -> bool:
    """Return whether the earlier restore's command would have this result. With another fleet_backup_host, it would not."""
    manifest = node.found["manifest"]
    if node.full_backup_name or manifest["host"] != earlier["host"]:
        return False
    return rank_of(manifest) > earlier["time"]


def how_to_repeat(cluster: Cluster) -> str:
    """Return the option that repeats a finished restore or rebuild once."""
    return _how_to_accept(sorted({found["earlier"]["decision"] for found in cluster.values()}))


def how_to_repeat_restore_at(stopped_at: float) -> str:
    """The same for a node's restore that this run has made. In a cluster, the next run names the other members' ids."""
    return _how_to_accept([time.strftime(REPEATED_AFTER, time.gmtime(stopped_at))])


def _how_to_accept(decisions: list[str]) -> str:
    return f"pass -e fleet_accept={','.join(['restore-replaces', *decisions])}"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells what has become of the data that the last restore or rebuild has put in place. Read-only.

A finished restore stays finished, whatever clients have written since, and through restarts and upgrades. It ends when
its data is gone: the server is a new one, or has lost all shards that have not expired. Anything between
needs the operator's decision, and so does a backup whose restore was since undone or replaced by another. The decision
names the latest restore by its time, so a job that has it does not repeat the restore in turn.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .._backup.without_data import REBUILD
from .._evidence import REPEATED_AFTER
from .._host.paths import list_dir, os_path
from .._host.undo_points import UNDO
from .._swap.places import LOST_AND_FOUND
from . import history
from .host import Host  # noqa: F401
from .record import Record  # noqa: F401
from .records import DOWN, GONE, INCOMPLETE, SERVED, SUPERSEDED, UNKNOWN, Backup, Earlier  # noqa: F401


def finished_restore(backup, record, host, is_drill, accept):
    # type: (Backup, Record, Host, bool, list[str]) -> Earlier
    """Describe the finished restore that one of this backup would repeat or replace. Return {} if it may begin."""
    if not is_drill and _was_superseded(backup, record):
        return _superseded_restore(backup, record, host, accept)
    if not record.is_finished() or UNDO in record.fields["manifest"] or UNDO in backup["manifest"]:
        return {}
    is_rebuild = REBUILD in backup["manifest"]
    if is_rebuild != (REBUILD in record.fields["manifest"]):
        return {}
    if record.fields.get("is_drill", False) != is_drill:  # a drill copy is not the real server, nor the reverse
        return {}
    decision = time.strftime(REPEATED_AFTER, time.gmtime(record.fields["stopped_at"]))
    if decision in accept:
        return {}
    condition = _condition(record, host)
    if condition == GONE:
        return {}
    return {
        "name": record.fields["name"],
        "host": record.fields["manifest"]["host"],
        "time": record.fields["stopped_at"],
        "is_same": is_rebuild or record.is_about(backup),  # a rebuild takes no data from its backup
        "condition": condition,
        "decision": decision,
    }


def _was_superseded(backup, record):
    # type: (Backup, Record) -> bool
    """Return whether the backup was restored here before, and the record no longer describes that restore."""
    if UNDO in backup["manifest"] or REBUILD in backup["manifest"] or record.is_unfinished():
        return False
    if record.is_finished() and UNDO not in record.fields["manifest"] and record.is_about(backup):
        return False
    return bool(history.restores_of(record.state_dir, backup["manifest"]))


def _superseded_restore(backup, record, host, accept):
    # type: (Backup, Record, Host, list[str]) -> Earlier
    manifest = backup["manifest"]
    latest = history.restores(record.state_dir, manifest)[-1]
    decision = time.strftime(REPEATED_AFTER, time.gmtime(latest["data"]["began"]))
    now = host.product.identity()
    has_no_data = now is not None and not any(now["shards"].values())
    if decision in accept or has_no_data:
        return {}
    return {
        "name": manifest["name"],
        "host": manifest["host"],
        "time": history.restores_of(record.state_dir, manifest)[-1]["data"]["began"],
        "is_same": True,
        "condition": SUPERSEDED,
        "decision": decision,
    }


def is_restored(finished):
    # type: (Earlier) -> bool
    """Return whether a result of finished_restore() leaves nothing to do."""
    return bool(finished and finished["is_same"] and finished["condition"] == SERVED)


def _condition(record, host):
    # type: (Record, Host) -> str
    serves = host.current()["serves"]
    intact = SERVED if serves else DOWN
    if host.product.superseded_data():  # InfluxDB 2 has converted the data since
        return intact
    has_restarted = host.process() != record.started_process()
    before = record.fields.get("identity")
    now = host.product.identity()
    if not before or not now:  # 0.7.0 recorded none
        if _has_lost_directories(record):
            return GONE
        return UNKNOWN if has_restarted and serves else intact
    if not now["server"] and serves and has_restarted:  # it would have created the file, so its data is elsewhere
        return UNKNOWN
    expired = [shard for shard, moment in before.get("expiry", {}).items() if moment < time.time()]
    filled = [shard for shard, mark in before["shards"].items() if mark and shard not in expired]
    if now["server"] != before["server"] or (filled and not any(now["shards"].values())):
        return GONE
    if any(now["shards"][shard] != before["shards"][shard] for shard in filled if shard in now["shards"]):
        return INCOMPLETE
    return intact


def _has_lost_directories(record):
    # type: (Record) -> bool
    manifest = record.fields["manifest"]
    paths = [path for path in manifest["data"].values() if path not in manifest["absent"]]
    return was_emptied(record) or not all(os.path.exists(os_path(path)) for path in paths)


def landmarks(record):
    # type: (Record) -> list[list[str]]
    """Return the top entries of each part and place of the data, without hidden ones, which a wildcard spares."""
    tops = {os_path(path) for path in record.fields["manifest"]["data"].values()}
    tops.update(place.live for place in record.places())
    groups = [[top] for top in tops if os.path.isfile(top)]
    for top in filter(os.path.isdir, tops):
        names = [name for name in list_dir(top) if name != LOST_AND_FOUND and not name.startswith(".")]
        if names:
            groups.append([os.path.join(top, name) for name in names])
    return groups


def was_emptied(record):
    # type: (Record) -> bool
    return any(not any(map(os.path.lexists, group)) for group in record.fields["landmarks"])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells whether a server still serves what a restore has put in place. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .._host.paths import list_dir, os_path
from .._swap.places import LOST_AND_FOUND
from . import states

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from .host import Host  # noqa: F401
    from .record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

RECENT_SECONDS = 86400


def is_restored(backup, record, host, is_drill=False):
    # type: (Dict[str, Any], Record, Host, bool) -> bool
    """Return whether the process that a restore of this backup has started still serves, with its version and data."""
    if not _serves_restored_data(backup, record, host, is_drill):
        return False
    started_process = record["process"][1:]
    return bool(host.process() == started_process)


def was_restored_recently(backup, record, host, is_drill=False):
    # type: (Dict[str, Any], Record, Host, bool) -> bool
    """Return whether any process serves what a restore of this backup has put in place within a day."""
    if not _serves_restored_data(backup, record, host, is_drill):
        return False
    return bool(time.time() - record["stopped_at"] < RECENT_SECONDS)


def _serves_restored_data(backup, record, host, is_drill):
    # type: (Dict[str, Any], Record, Host, bool) -> bool
    if not record.is_about(backup) or not states.is_finished(record):
        return False
    if record.fields.get("is_drill", False) != is_drill:  # a drill copy is not the real server, nor the reverse
        return False
    manifest = backup["manifest"]
    paths = list(manifest["data"].values()) + manifest["configuration"]
    if not all(os.path.exists(os_path(path)) for path in paths if path not in manifest["absent"]):
        return False
    if was_emptied(record):
        return False
    current = host.current()
    started_version = record["process"][0]
    return bool(current["serves"] and current["version"] == started_version)


def running_server(host):
    # type: (Host) -> List[Any]
    """Return the record's field "process": the installed version, followed by what identifies the server's process."""
    version = host.current()["version"]
    return [version] + host.process()


def landmarks(record):
    # type: (Record) -> List[List[str]]
    """Return the top entries of each part and place of the data, without hidden ones, which a wildcard spares."""
    tops = {os_path(path) for path in record["manifest"]["data"].values()}
    tops.update(place.live for place in record.places())
    groups = [[top] for top in tops if os.path.isfile(top)]
    for top in filter(os.path.isdir, tops):
        names = [name for name in list_dir(top) if name != LOST_AND_FOUND and not name.startswith(".")]
        if names:
            groups.append([os.path.join(top, name) for name in names])
    return groups


def was_emptied(record):
    # type: (Record) -> bool
    return any(not any(map(os.path.lexists, group)) for group in record["landmarks"])

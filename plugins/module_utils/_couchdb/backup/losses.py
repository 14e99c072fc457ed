# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds in a backup's files what CouchDB had lost. The server replaces a missing or empty file with a new one, silently.

    _dbs      is missing, or has had fewer updates than there are databases with shard files
    a file    has no header
    a file    was created again since an earlier backup, which has its documents

A member of a cluster gets its documents back from its peers, so its new file counts only while it has fewer.
A shard file that is still missing is found by the trial, or without one in the server's shard map.
Not seen is a file that was created again before any backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._backup import damage
from ..._errors import name_list
from . import header

SHOWN = 3
SHARD_MAP = "_dbs.couch"
OTHER_OWN_FILES = ("_nodes.couch", "_users.couch", "_replicator.couch")
SHARD = re.compile(r"shards/[0-9a-f]{8}-[0-9a-f]{8}/(?P<database>[^.]+)\.(?P<created>\d+)\.couch\Z")


def is_newer(path, began):
    # type: (str, float) -> bool
    """Return whether a shard's database was created after a backup began, which may have caught it halfway."""
    match = SHARD.match(path)
    return bool(match and int(match.group("created")) > began)


def find(stored, earlier):
    # type: (damage.Stored, t.Optional[damage.Stored]) -> list[t.Any]
    """Return the findings for a backup. earlier: one to compare it with."""
    directory = stored.manifest["data"]["database"]
    paths = damage.files_below(stored, directory)
    own_files = [path for path in paths if os.sep not in path and path.endswith(".couch")]
    if set(own_files).issubset(OTHER_OWN_FILES):  # [mem3] shards_db can give the shard map another name
        message = "{0} does not exist, so no server can serve the backup's shards"
        remedy = "if the server still lists its databases, replicate them elsewhere before it stops. Otherwise "
        return [damage.loss(message.format(os.path.join(directory, SHARD_MAP)), remedy + damage.RESTORE)]

    shards = [path for path in paths if SHARD.match(path) and not is_newer(path, stored.manifest["began"])]
    to_read = []  # type: list[str]
    if stored.is_new:  # a restore cannot wait for the header of every shard
        to_read += shards
    if SHARD_MAP in paths:
        to_read.append(SHARD_MAP)
    headers = {path: _header_in(stored, path) for path in to_read}
    empty = {path for path in shards if not paths[path]["size"]}
    empty.update(path for path in headers if headers[path] is None)
    if empty:
        message = "These files in {0} are empty or have no header: {1}"
        return [damage.loss(message.format(directory, name_list(sorted(empty), SHOWN)))]
    findings = _unmapped(shards, headers.get(SHARD_MAP), directory)
    if earlier and not findings:
        findings += _created_again(headers, stored, earlier)
    return findings


def _header_in(stored, path):
    # type: (damage.Stored, str) -> t.Optional[header.Header]
    """Return the header of a file below database_dir, or None if the backup has none."""
    if stored.meter:
        stored.meter.add()
    copy = damage.copy_of(stored, os.path.join(stored.manifest["data"]["database"], path))
    return header.read(copy) if os.path.isfile(copy) else None


def _unmapped(shards, shard_map, directory):
    # type: (list[str], t.Optional[header.Header], str) -> list[t.Any]
    """Report a shard map that cannot know all databases. One that a deletion has left behind had its update too."""
    matches = [SHARD.match(path) for path in shards]
    databases = {match.group("database", "created") for match in matches if match}
    if not shard_map or shard_map.updates >= len(databases):
        return []
    names = sorted({name for name, _created in databases}, key=lambda name: (name.startswith("_"), name))
    message = "{0} was lost or replaced: it lacks some or all of the databases that have shard files: {1}"
    remedy = damage.RESTORE + ". If the databases that /_all_dbs lacks are not wanted, move their shard files away"
    return [damage.loss(message.format(os.path.join(directory, SHARD_MAP), name_list(names, SHOWN)), remedy)]


def _created_again(headers, stored, earlier):
    # type: (dict[str, t.Any], damage.Stored, damage.Stored) -> list[t.Any]
    has_peers = len(stored.manifest["server"].get("members", ())) > 1
    lost = []
    for path, now in sorted(headers.items()):
        stored.meter.add()
        before = _header_in(earlier, path)
        if not before or not before.documents or before.uuid == now.uuid:
            continue
        if not has_peers or now.documents < before.documents:
            lost.append(path)
    if not lost:
        return []
    message = "These files in {0} were created again since the backup {1}, without their documents: {2}"
    message = message.format(stored.manifest["data"]["database"], earlier.manifest["name"], name_list(lost, SHOWN))
    remedy = damage.MOUNT_OR_RESTORE if SHARD_MAP in lost else damage.RESTORE
    if has_peers:
        remedy = "wait until the node has caught up with its peers, and run again. If it does not: " + remedy
    return [damage.loss(message, remedy)]

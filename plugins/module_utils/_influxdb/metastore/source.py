# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds and reads the metastore that a restore starts from.

That is a backup by influxdb_metastore_backup, one by influxd backup in either format, or a copy of meta.db. Only the
first has a checksum. The others are parsed strictly, which misses a changed name or number.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host.paths import list_dir, os_path, path_text
from ..._host.store import read_json
from ..formats.meta_file import content_of, metastore_in, parse, parse_metastore
from ..storage.backup import MARKER, portable_metastore
from .backup import META_DB
from .original import FORMER

LEGACY_NAME = re.compile(r"^meta\.\d+$")
PORTABLE_SUFFIX = ".meta"
KEPT_FILE = os.path.join(FORMER, META_DB)


class Source(object):
    """One file. message is its bare metastore, and record is what influxdb_metastore_backup noted about it, or {}."""

    def __init__(self, path, sha256=None):
        # type: (str, t.Optional[str]) -> None
        self.path = path
        self.record = _record_of(path)
        content = content_of(path)
        self.sha256 = hashlib.sha256(content).hexdigest()
        expected = sha256 or self.record.get("sha256")
        if expected and expected != self.sha256:
            raise FleetError(
                "{0} has the SHA-256 {1}".format(path_text(path), self.sha256),
                expected + ", as when it was verified",
                "use another backup, or take a new one",
            )
        self.message = _message_in(path, content)
        self.metastore = parse_metastore(self.message, path_text(path))

    def is_of_raft(self):
        # type: () -> bool
        """Return whether 0.10 or 0.11 wrote it. Later versions list no nodes."""
        return bool(self.metastore["meta_nodes"] or self.metastore["data_nodes"])


def find_source(backup, sha256=None):
    # type: (str, t.Optional[str]) -> t.Optional[Source]
    """Read the file at a path, or the last backup in that directory. Return None if there is none."""
    path = os_path(backup)
    if os.path.isdir(path):
        path = os.path.join(path, _last_in(path))
    if not os.path.isfile(path):
        return None
    return Source(os.path.abspath(path), sha256)


def _last_in(directory):
    # type: (str) -> str
    """Return the relative path of the last complete backup in a directory, or ""."""
    record = read_json(os.path.join(directory, MARKER))
    if "attempt" in record:
        return str(os.path.join(record["attempt"], record["file"]))

    names = sorted(list_dir(directory), key=lambda name: (len(name), name))  # meta.100 follows meta.99
    legacy = [name for name in names if LEGACY_NAME.match(name)]
    portable = [name for name in names if name.endswith(PORTABLE_SUFFIX)]
    copies = [name for name in (META_DB, KEPT_FILE) if os.path.isfile(os.path.join(directory, name))]
    candidates = legacy[-1:] + portable[-1:] + copies
    if len(candidates) > 1:
        raise FleetError(
            "{0} holds backups of several formats: {1}".format(path_text(directory), name_list(candidates)),
            remedy="set backup to one of these files",
        )
    if candidates:
        return candidates[0]

    # Choosing the last one would make a second run undo the first.
    kept = [path_text(name) for name in reversed(names) if os.path.isfile(os.path.join(directory, name, KEPT_FILE))]
    if kept:
        raise FleetError(
            "{0} holds the metastores that restores have replaced: {1}".format(path_text(directory), name_list(kept)),
            remedy="set backup to one of these directories. Compare them with --check --diff",
            reason="no-backup",
        )
    return ""


def _record_of(path):
    # type: (str) -> dict[str, t.Any]
    """Return the record of a file DEST/attempt-N/meta.NN. Of an earlier attempt, only the checksum is kept."""
    dest, attempt = os.path.split(os.path.dirname(path))
    record = read_json(os.path.join(dest, MARKER))
    if record.get("attempt") == attempt:
        return record
    if attempt in record.get("earlier", {}):
        return dict(record, sha256=record["earlier"][attempt], raft_sha256=None)
    return {}


def _message_in(path, content):
    # type: (str, bytes) -> bytes
    if os.path.basename(path).startswith(META_DB):
        return content
    if path.endswith(PORTABLE_SUFFIX):
        return portable_metastore(path, content)
    parse(content, path_text(path))
    return metastore_in(content)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a join: join.json in the state directory. A phase is written before the changes that it covers.

Beside the module's option plan, the record has these keys:

phase        one of the phases below
previous     the phase before LEAVING
began        when the join, or the rollback of a finished one, began
directories  the server's directories; see directories.py
checksums    their checksums, from just before they are moved aside until they are back
parents      the ownership of other directories that removing a package may delete
files        the saved configuration and service files; see service_files.py
restored     the files that a rollback restores instead of those
carried      whether a rollback uses a prepared configuration
config_file  the real path of config_path
binaries     the binaries that an archive replaces; see archive_install.py
adds_guard   whether the join installs the compaction guard
gid, enabled, runtime  the service's group, whether it was enabled, and its runtime directories
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.files import sync_path
from ..._host.store import read_json, write_json
from . import directories

NAME = "join.json"

REPLACING = "replacing"
"""The backup is complete, and the server is being replaced."""
STARTED = "started"
"""The data node is installed and may start."""
JOINED = "joined"
"""The join was verified."""
LEAVING = "leaving"
"""The data node is stopped for a rollback, which can still be cancelled."""
RESTORING = "restoring"
"""The data node is being replaced with the server."""
RESTORED = "restored"
"""The server is installed and may start."""
ROLLED_BACK = "rolled_back"
"""The rollback was verified."""

INSTALLED = (STARTED, JOINED, LEAVING)
"""The phases in which the host has the data node's package and files."""
NODE_CONFIG = "data_node.conf"
"""In the backup directory, the configuration that the join installed."""


def load(state_dir):
    # type: (str) -> dict[str, t.Any]
    """Return the record, or {} if no join has begun since the last rollback."""
    path = os.path.join(state_dir, NAME)
    record = read_json(path)
    if os.path.exists(path) and "phase" not in record:
        remedy = "restore it from its copy in {0}/backup".format(state_dir)
        raise FleetError("{0} is damaged".format(path), remedy=remedy)
    if record.get("phase") == ROLLED_BACK:
        return {}
    return record


def save(state_dir, record):
    # type: (str, dict[str, t.Any]) -> None
    """Write the record durably, in the backup directory and then in the state directory."""
    document = dict(record, finished=record["phase"] in (JOINED, ROLLED_BACK))
    # The copy in the backup directory tells the cleanup playbook where the saved directories are.
    for directory in (backup_dir(state_dir, record), state_dir):
        write_json(os.path.join(directory, NAME), document, durable=True)
        sync_path(directory)


def backup_dir(state_dir, record):
    # type: (str, dict[str, t.Any]) -> str
    return os.path.join(state_dir, "backup", record["id"])


def saved_config(record):
    # type: (dict[str, t.Any]) -> str
    """Return the copy of the server's configuration from before the join."""
    copies = (entry["copy"] for entry in record["files"] if entry["path"] == record["config_file"])
    return next(copies)


def damaged(record):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the saved directories and files that a rollback needs and that are missing or changed."""
    paths = []
    for part, checksum in sorted(record["checksums"].items()):
        directory = record["directories"][part]
        if directories.checksum(directory) != checksum:
            paths.append(directory["path"] + directories.SAVED)
    needed = [package["path"] for package in record["old_packages"]]
    needed += [entry["copy"] for entry in record["files"]]
    paths += [path for path in needed if not os.path.lexists(path)]
    return paths

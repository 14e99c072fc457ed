# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a join: join.json in the state directory. A phase is written before the changes that it covers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host.files import sync_path
from ..._host.store import read_json, write_json
from . import directories

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NAME = "join.json"
REPLACING, STARTED, JOINED = "replacing", "started", "joined"
LEAVING, RESTORING, RESTORED, ROLLED_BACK = "leaving", "restoring", "restored", "rolled_back"
INSTALLED = (STARTED, JOINED, LEAVING)
"""The phases in which the host has the data node's package and files."""
NODE_CONFIG = "data_node.conf"
"""In the backup directory, the configuration that the join installed."""


def load(state_dir):
    # type: (str) -> Dict[str, Any]
    """Return the record, or {} if no join has begun since the last rollback."""
    path = os.path.join(state_dir, NAME)
    record = read_json(path)
    if os.path.exists(path) and "phase" not in record:
        raise FleetError(
            "{0} is damaged".format(path), remedy="restore it from its copy in {0}/backup".format(state_dir)
        )
    return {} if record.get("phase") == ROLLED_BACK else record


def save(state_dir, record):
    # type: (str, Dict[str, Any]) -> None
    """The copy in the backup directory tells the cleanup playbook where the saved directories are."""
    for directory in (backup_dir(state_dir, record), state_dir):
        write_json(
            os.path.join(directory, NAME), dict(record, finished=record["phase"] in (JOINED, ROLLED_BACK)), durable=True
        )
        sync_path(directory)


def backup_dir(state_dir, record):
    # type: (str, Dict[str, Any]) -> str
    return os.path.join(state_dir, "backup", record["id"])


def saved_config(record):
    # type: (Dict[str, Any]) -> str
    """Return the copy of the server's configuration from before the join."""
    return str(next(one["copy"] for one in record["files"] if one["path"] == record["config_file"]))


def damaged(record):
    # type: (Dict[str, Any]) -> List[str]
    """Return the saved directories and files that a rollback needs and that are missing or changed."""
    saved = [(record["directories"][part], checksum) for part, checksum in sorted(record["checksums"].items())]
    changed = [one["path"] + directories.SAVED for one, checksum in saved if directories.checksum(one) != checksum]
    needed = [one["path"] for one in record["old_packages"]] + [one["copy"] for one in record["files"]]
    return changed + [path for path in needed if not os.path.lexists(path)]

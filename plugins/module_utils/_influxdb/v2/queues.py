# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The replication queues of InfluxDB 2: for each replication in the SQLite file, a directory with the writes that its remote lacks.

A start deletes every queue without a replication. Before 2.7, it fails on a replication without a queue.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._errors import name_list
from ..._host import files, links
from ..._host.paths import list_dir, move_aside
from . import store

try:
    from typing import Callable, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PART = "replicationq"
ID = re.compile(r"[0-9a-f]{16}$")


def with_queues(dirs):
    # type: (Dict[str, str]) -> Dict[str, str]
    """Return the parts of a server, including its queues if it is 2.x. No setting moves them out of the engine's directory."""
    return dict({PART: os.path.join(os.path.dirname(dirs["data"]), PART)}, **dirs) if "bolt" in dirs else dirs


def align(dirs, sqlite_path, note):
    # type: (Dict[str, str], Optional[str], Callable[[str], None]) -> None
    """Prepare a stopped server for another SQLite file, or for none: move aside the queues that it would delete, and add missing ones."""
    top = os.path.realpath(with_queues(dirs)[PART])
    rows = store.tables(sqlite_path).get("replications", []) if sqlite_path else []
    wanted = [row["id"] for row in rows if ID.match(row["id"])]
    moved = [
        move_aside(os.path.join(top, name), top) for name in list_dir(top) if ID.match(name) and name not in wanted
    ]
    if moved:
        note("the queues of replications that no longer exist are not sent, and were moved to " + name_list(moved, 5))
    for path in [one for name in wanted for one in (top, os.path.join(top, name))]:
        if not os.path.isdir(path):
            partial = path + ".tmp"  # the service must never find a queue that it cannot write to
            links.make_dirs(partial, 0o700)
            files.restore_owner(dict(files.ownership(dirs["data"]), path=partial, below=False))
            links.rename(partial, path)

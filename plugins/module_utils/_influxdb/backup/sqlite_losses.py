# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds in a backup's files that InfluxDB 2 has lost its SQLite file, which a start silently replaces.

The file has no identity. But its header counts the transactions, so a new one shows fewer than an earlier backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from ... import _annotations as t  # noqa: F401
from ..._backup import damage
from ..._errors import FleetError, name_list
from ..._version_rules.influxdb import SQLITE_FILE
from ..api.metadata import version_tuple
from ..v2 import store

SHOWN = 3
MAGIC = b"SQLite format 3\0"
HEADER = struct.Struct(">16s8xI")
"""The magic and the file change counter."""


def find(stored, earlier):
    # type: (damage.Stored, t.Optional[damage.Stored]) -> list[t.Any]
    """Return the findings for a backup of 1.x or 2.x. earlier: one of the same product to compare it with."""
    path = stored.manifest["data"].get("sqlite")
    if not path or not SQLITE_FILE.applies_to(version_tuple(stored.manifest["version"])):
        return []
    transactions = _transactions(stored)
    if transactions is None:
        message = "{0} is missing or damaged, so the backup has no notebooks, annotations, remotes or replications"
        remedy = damage.RESTORE + ". If you have none of these, stop the server, move any such file away, and start it"
        return [damage.loss(message.format(path), remedy)]
    if not earlier or transactions >= (_transactions(earlier) or 0):
        return []
    before = _objects(earlier)
    if not before or before & _objects(stored):  # a rollback puts an earlier state of the file back
        return []
    message = "{0} was created again since the backup {1}, without: {2}"
    return [damage.loss(message.format(path, earlier.manifest["name"], name_list(sorted(before), SHOWN)))]


def _copy(stored):
    # type: (damage.Stored) -> str
    return damage.copy_of(stored, stored.manifest["data"]["sqlite"])


def _transactions(stored):
    # type: (damage.Stored) -> t.Optional[int]
    """Return the number of a backup's SQLite transactions, or None if it has no such file."""
    if not os.path.isfile(_copy(stored)):
        return None
    with io.open(_copy(stored), "rb") as stream:
        header = stream.read(HEADER.size)
    if len(header) < HEADER.size or not header.startswith(MAGIC):
        return None
    return int(HEADER.unpack(header)[1])


def _objects(stored):
    # type: (damage.Stored) -> set[str]
    try:
        return set(store.table_items(store.tables(_copy(stored))))
    except FleetError:  # the files matter more than this comparison
        return set()

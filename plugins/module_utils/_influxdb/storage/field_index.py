# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A shard's field index, fields.idx, and its change log. Only the server writes them.

From 1.11 and 2.5, a server logs new fields, and merges the log when it starts or stops cleanly (MeasurementFieldSet in
tsdb/shard.go). Any version rebuilds a missing index from the data, but fails if a field is stored in two types.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.paths import list_dir, move_aside

INDEX = "fields.idx"
LOG = "fields.idxl"


def remove(shard_dir, data_dir):
    # type: (str, str) -> None
    """Move aside the index, and then the files whose names begin like it, such as its log."""
    for name in sorted(list_dir(shard_dir)):
        if name.startswith(INDEX):
            move_aside(os.path.join(shard_dir, name), data_dir)


def remove_if_unmerged(shard_dir, data_dir):
    # type: (str, str) -> bool
    """Have the index rebuilt if a crash has left a log, which an earlier version would ignore. Return whether it has."""
    if not os.path.exists(os.path.join(shard_dir, LOG)):
        return False
    remove(shard_dir, data_dir)
    return True

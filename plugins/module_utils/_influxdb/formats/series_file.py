# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize series files that influx_inspect has compacted."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._host.paths import list_dir, status

SERIES = "_series"
"""The series file of a database, from 1.5: sparse, rebuilt from the shards if it is missing, and in no backup."""

COMPACTS_SINCE = (1, 11)
"""The first version whose start scripts compact the series files."""

SEGMENT = re.compile(r"[0-9a-f]{4}\Z")


def is_compacted(database):
    # type: (str) -> bool
    """Return whether the series file in a database directory has been compacted.

    The server allocates each segment at its full size, doubling from 4 MiB to 256 MiB, and only compaction truncates one
    (tsdb/series_segment.go). 1.8 maps the full size regardless, and gets SIGBUS if a segment ends on a page boundary.
    """
    top = os.path.join(database, SERIES)
    partitions = [os.path.join(top, name) for name in list_dir(top)] if os.path.isdir(top) else []
    for partition in filter(os.path.isdir, partitions):
        for name in filter(SEGMENT.match, list_dir(partition)):
            found = status(os.path.join(partition, name), True)
            if found and found.st_size < 1 << min(22 + int(name, 16), 28):
                return True
    return False

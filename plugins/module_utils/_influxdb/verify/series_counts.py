# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The number of series that a server reports for the index of each shard.

1.x counts them for each request. 2.x renews its metric every 30 seconds, and has 0 until the first time. So its number
holds only for an index that nothing has written to since.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import CURRENT_SERIES_COUNTS
from .index_files import IndexFiles  # noqa: F401 (read by type comments)

METRIC_AGE = 35
"""The seconds between two renewals of the metric, with a margin."""


class SeriesCounts(object):
    """One response has all shards, so it is kept."""

    def __init__(self, api, index_files):
        # type: (t.Any, IndexFiles) -> None
        self._api = api
        self._index_files = index_files
        self._count_by_id = {}  # type: dict[str, int]
        self._requested_at = None  # type: t.Optional[float]

    def of(self, path, expected):
        # type: (str, int) -> t.Optional[int]
        """Return the current number for a shard, or None if the server does not tell it.

        expected: the number that the caller has found in the files.
        """
        shard_id = os.path.basename(path)
        if CURRENT_SERIES_COUNTS.applies_to(self._api.version):
            if self._count_by_id.get(shard_id, 0) < expected:  # clients may have added series since the last request
                self._request()
            return self._count_by_id.get(shard_id)

        requested_at = self._requested_at or self._request()
        if self._index_files.last_write(path) > requested_at - METRIC_AGE:
            return None
        return self._count_by_id.get(shard_id) or None

    def _request(self):
        # type: () -> float
        """Request the numbers, and return when that was."""
        self._requested_at = time.time()
        self._count_by_id = self._api.shard_sizes("series")
        return self._requested_at

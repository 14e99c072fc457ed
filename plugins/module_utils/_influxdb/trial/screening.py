# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Probes a trial server for what the files of its shards hold, at no cost to the live server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.paths import os_path
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import wal_bytes
from ..verify.job import Job
from ..verify.sampling import Sampling, is_served

try:
    from typing import Any, Dict, Iterable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SMALL_WAL = 2 << 20
"""A larger one is slow to read. Without an index on disk that could lack its series, the size of the cache vouches for it."""


class Screening(Job):
    """params: those of the trial server. Shards have the live server's paths in arguments and results; a conversion keeps their ids."""

    def __init__(self, params, shards):
        # type: (Dict[str, Any], Iterable[str]) -> None
        super(Screening, self).__init__(params)
        self._wanted = {os.path.basename(shard): shard for shard in shards}
        self._sampling = Sampling(self.api, self.dirs, self.index_files, params["served_shards"])
        self.pause = 0

    def shards(self):
        # type: () -> List[str]
        return [
            path for path in self.listed_shards() if os.path.basename(path) in self._wanted and self._is_stored(path)
        ]

    def _is_stored(self, path):
        # type: (str) -> bool
        return os.path.isdir(os.path.join(self.dirs["data"], os_path(path)))

    def shard(self, task):
        # type: (Any) -> Dict[str, Any]
        """The measurements that the live server does not fully serve either are counted anyway."""
        known = self.params["unserved"].get(self._wanted[os.path.basename(task.path)], ())
        path = os_path(task.path)
        logged = wal_bytes(self.dirs, path)
        try:
            with Outline(
                self.dirs, path, logged <= SMALL_WAL or os.path.isdir(os.path.join(self.dirs["data"], path, "index"))
            ) as outline:
                found = self._sampling.search(task, outline, self.pause)
        except Damaged:
            return {}
        has_only_known_failures = set(found["counts"]) <= set(known) and not found["skipped"]
        return {"passed": has_only_known_failures, "served": is_served(found)}

    def policy(self, task):
        # type: (Any) -> Dict[str, Any]
        """Query the tags of a retention policy if the check has deferred that."""
        if task.path not in self.params["deferred_policies"]:
            return {}
        wrong = self.wrong_tags(task)
        return {"has_right_tags": not wrong["tags"] and not wrong["skipped"]}

    def end(self):
        # type: () -> Dict[str, Any]
        """Return as "failed" the shards that must be counted after all, and as "served" those without any failure.

        "tags_passed" has the retention policies whose tags select only their own series.
        """
        passed = {os.path.basename(path) for path in self.results("passed")}
        failed = [shard for number, shard in self._wanted.items() if number not in passed]
        served = [self._wanted[os.path.basename(path)] for path in self.results("served")]
        return {"failed": failed, "served": sorted(served), "tags_passed": sorted(self.results("has_right_tags"))}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Probes a trial server for what the files of its shards hold, at no cost to the live server.

This is the evidence for the indexes of the shards that the live server does not count. A shard passes if the trial
server answers the probes for its files, apart from the measurements that are known to be unserved on the live server
too. Every other shard fails and may have to be counted: also one that is damaged, absent or not listed, and one for
which a query was skipped. The probes may cover only a sample of a shard's series (see verify/sampling.py).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import is_tsi1, wal_bytes
from ..verify.job import Job
from ..verify.sampling import Sampling, is_served

SMALL_WAL = 2 << 20
"""Bytes up to which a shard's WAL is always probed too."""


class Screening(Job):
    """The probes of some shards. params: those of the trial server.

    Shards have the live server's paths in arguments and results. A conversion changes the paths, but keeps the ids.
    """

    def __init__(self, params, shards):
        # type: (dict[str, t.Any], t.Iterable[str]) -> None
        super(Screening, self).__init__(params)
        self._live_path_by_id = {os.path.basename(shard): shard for shard in shards}
        self._sampling = Sampling(self, params["served_shards"])
        self.pause = 0

    def shards(self):
        # type: () -> list[str]
        wanted = [path for path in self.listed_shards() if os.path.basename(path) in self._live_path_by_id]
        return [path for path in wanted if self._is_stored(path)]

    def shards_of(self, policy):
        # type: (str) -> list[str]
        """Return all shards of a retention policy, because its tags may be only in those that are not probed."""
        paths = [path for path in self.listed_shards() if os.path.dirname(path) == policy]
        return sorted(path for path in paths if self._is_stored(path))

    def _live_path(self, path):
        # type: (str) -> str
        return self._live_path_by_id[os.path.basename(path)]

    def _is_stored(self, path):
        # type: (str) -> bool
        return os.path.isdir(os.path.join(self.dirs["data"], os_path(path)))

    def shard(self, task):
        # type: (t.Any) -> dict[str, t.Any]
        """Probe a shard, and return whether it has "passed", and whether it is "served" without any failure."""
        # The measurements that the live server does not fully serve either are counted anyway.
        known_unserved = self.params["unserved"].get(self._live_path(task.path), ())
        path = os_path(task.path)
        reads_wal = self._needs_wal(path)
        try:
            with Outline(self.dirs, path, reads_wal) as outline:
                failures = self._sampling.search(task, outline, self.pause)
        except Damaged:
            return {}
        has_only_known_failures = set(failures["counts"]) <= set(known_unserved) and not failures["skipped"]
        return {"passed": has_only_known_failures, "served": is_served(failures)}

    def _needs_wal(self, path):
        # type: (str) -> bool
        """Return whether the series in a shard's WAL are probed too."""
        if wal_bytes(self.dirs, path) <= SMALL_WAL:
            return True
        # A larger WAL is slow to read. Without an index on disk that could lack its series, the size of the cache
        # vouches for it.
        return is_tsi1(os.path.join(self.dirs["data"], path))

    def policy(self, task):
        # type: (t.Any) -> dict[str, t.Any]
        """Query the tags of a retention policy if the check has deferred that."""
        probed_shard = next(path for path in self.planned_shards() if os.path.dirname(path) == task.path)
        live_policy = os.path.dirname(self._live_path(probed_shard))
        if live_policy not in self.params["deferred_policies"]:
            return {}
        wrong = self.wrong_tags(task)
        if wrong["tags"] or wrong["skipped"]:
            return {}
        return {"with_right_tags": live_policy}

    def end(self):
        # type: () -> dict[str, t.Any]
        """Return as "failed" the shards that must be counted after all, and as "served" those without any failure.

        "tags_passed" has the retention policies whose tags select only their own series.
        """
        passed_ids = {os.path.basename(path) for path in self.results("passed")}
        failed = [shard for shard_id, shard in self._live_path_by_id.items() if shard_id not in passed_ids]
        served = [self._live_path(path) for path in self.results("served")]
        tags_passed = self.results("with_right_tags").values()
        return {"failed": failed, "served": sorted(served), "tags_passed": sorted(tags_passed)}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the stored values of a shard that the server does not return although no client is changing them.

The probes come from an outline, which is fast but may be out of date. The series that fail are read in full from the live files and
queried again.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import itertools
import os
import struct

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._host.paths import os_path
from ..api.timestamps import parse_time
from ..formats import integrity, keys
from ..formats.errors import Damaged
from ..formats.shard import Shard
from . import job, serving
from .probes import Probes
from .task import Paused

try:
    from typing import Any, Callable, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUSPECTS = 20000
"""So many series are read again together, at most."""


def every_failure(failures):
    # type: (List[serving.Failure]) -> List[serving.Failure]
    return failures


class Search(object):
    """One pass over a shard. found is part of the task's memo, and has these items:

    counts and examples of failures by measurement; names, their digests; deleted, the number of series that the live files no longer
    have, with an example; skipped, the sentences for what could not be queried; unqueryable; unqueried.
    """

    def __init__(self, api, dirs, task, pause, name="search"):
        # type: (Any, Dict[str, str], Any, float, str) -> None
        self._dirs = dirs
        self._pause = pause
        self._task = task
        self._names = api.names(*to_text(task.path).split(os.sep)[:2])
        self._api = api
        database, policy = self._names or ("", "")
        self._queries = serving.ShardQueries(api, database, policy, self._bounds)
        self.found = task.memo.setdefault(
            name, {"counts": {}, "examples": {}, "names": "", "deleted": 0, "skipped": [], "next": ""}
        )

    def run(self, probes, relevant=every_failure):
        # type: (Probes, Callable[[List[serving.Failure]], List[serving.Failure]]) -> Dict[str, Any]
        """relevant: leaves out the failures that are already known."""
        if not self._names:
            return self._require_open()
        probes.shard.skip = self.found.get("positions", {})
        stream = probes.since(binascii.unhexlify(self.found["next"]))
        for batch in iter(lambda: list(itertools.islice(stream, serving.PROBES_PER_REQUEST)), []):
            self._queries.query(batch)
            self._task.memo["series"] = self._task.memo.get("series", 0) + len({probe.series for probe in batch})
            try:
                self._task.step()
            except Paused:
                self._confirm(relevant, probes)
                self.found["next"] = to_native(binascii.hexlify(batch[-1].series + keys.SEPARATOR))
                self.found["positions"] = probes.shard.positions(batch[-1].series + keys.SEPARATOR)
                raise
            if len(self._queries.failures) > SUSPECTS:
                self._confirm(relevant, probes)
        self._confirm(relevant, probes)
        return self.found

    def _bounds(self):
        # type: () -> Any
        """Only a probe that fails needs them. The start of the earliest possible shard overflows in the metadata."""
        if "bounds" not in self._task.memo:
            own = [one for one in self._api.shards() if str(one["id"]) == os.path.basename(self._task.path)]
            found = [[parse_time(one["start"]), parse_time(one["end"]) - 1] for one in own]
            self._task.memo["bounds"] = next((one for one in found if one[0] < one[1]), None)
        return self._task.memo["bounds"]

    def _require_open(self):
        # type: () -> Dict[str, Any]
        """No query reaches the shard. Raises Damaged unless the server has loaded its files."""
        directory = os.path.join(self._dirs["data"], os_path(self._task.path))
        for path in job.persistent(lambda: integrity.unopened(directory), self._pause)[:1]:
            raise Damaged(path, "the server has not opened it")
        return dict(self.found, unqueried=True)

    def _confirm(self, relevant, probes):
        # type: (Callable[[List[serving.Failure]], List[serving.Failure]], Probes) -> None
        self.found["unqueryable"] = self.found.get("unqueryable") or probes.unqueryable
        suspects = {failure.series for failure in relevant(self._queries.take_failures())}
        stored = set()  # type: Set[bytes]
        failures = (
            [one for one, _writes in job.persistent(lambda: self._failures(suspects, stored), self._pause)]
            if suspects
            else []
        )
        for failure in relevant(failures):
            name = to_native(failure.measurement)
            self.found["counts"][name] = self.found["counts"].get(name, 0) + 1
            self.found["examples"].setdefault(name, serving.describe(failure))
        self.found["names"] += serving.pack_names(failures)
        if suspects - stored:
            self.found["deleted"] += len(suspects - stored)
            self.found.setdefault("deleted_example", keys.printable(min(suspects - stored)))
        limits = [
            "whether the server returns shard {0} ({1})".format(self._task.path, error)
            for error in self._queries.limited
        ]
        self.found["skipped"] = sorted(set(self.found["skipped"] + limits))

    def _failures(self, suspects, stored):
        # type: (Set[bytes], Set[bytes]) -> List[Tuple[serving.Failure, int]]
        """Pair each failure with how often the WAL mentions its timestamp, so that a point that clients keep rewriting does not persist."""
        with Shard(self._dirs, os_path(self._task.path)) as live:
            view = _Series(live, suspects)
            probes = list(Probes(view).since(b""))
            stored.update(probe.series for probe in probes)
            self._queries.query(probes)
            return [
                (one, view.logs[one.series + keys.SEPARATOR + to_bytes(one.field)].count(struct.pack(">q", one.time)))
                for one in self._queries.take_failures()
            ]


class _Series(object):
    """Some series of a shard. logs: their keys' operations in the WAL."""

    def __init__(self, shard, wanted):
        # type: (Shard, Set[bytes]) -> None
        self.logs = collections.defaultdict(bytes)  # type: Dict[bytes, bytes]
        self._shard = shard
        self._wanted = wanted

    def columns(self):
        # type: () -> Iterator[Tuple[bytes, List[Any]]]
        last = max(series + keys.SEPARATOR for series in self._wanted)
        for key, parts in itertools.takewhile(lambda item: item[0][: len(last)] <= last, self._shard.columns()):
            if key.partition(keys.SEPARATOR)[0] in self._wanted:
                self.logs.update((key, part[1]) for part in parts if part[0] is None)
                yield key, parts

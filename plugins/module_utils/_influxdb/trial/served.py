# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares what the live server serves with what a trial server serves, while clients keep changing the former.

A round counts on the live server, then takes a snapshot, starts a trial server on it and counts there. A name is a suspect if the trial
has fewer values than every reading of the live server before and after the snapshot, or more than every one, or another sum although the
live one never changed. A client can cause that by deleting and writing at the right moments, but not in every round.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import pickle
import random
import tempfile
import time

from ansible.module_utils.common.text.converters import to_native

from ..._text import plural
from ..api.query import QueryFailed
from . import doubts
from .census import Census, Metadata, listed_shards, overlap

try:
    from typing import Any, Callable, Dict, Iterable, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ROUNDS = 4
POLLS, POLL_SECONDS, POLL_PAUSE = 10, 2.0, 0.05
"""How often, and for how long at most, the suspects are read again in a round. Random pauses avoid the rhythm of a client."""
ABSENT = (0, None)
MAX_LISTED = 50


class Suspect(collections.namedtuple("Suspect", ["live", "tried"])):
    """Two readings of a count and a sum: the trial server's, and the live one that is nearest to it."""

    @property
    def missing(self):
        # type: () -> int
        return int(self.live[0] - self.tried[0])

    def after(self, reading):
        # type: (Any) -> Any
        """Return the suspect after another reading of the live server, or None if clients may explain it."""
        other = Suspect(reading, self.tried)
        if other != self and other.missing * self.missing <= 0:
            return None
        return other if abs(other.missing) < abs(self.missing) else self


class Spool(object):
    """Queries with their results, in an anonymous file."""

    def __init__(self, directory, readings):
        # type: (str, Iterable[Tuple[Any, Any]]) -> None
        self._file = tempfile.TemporaryFile(dir=directory)  # noqa: SIM115 (open for the object's lifetime)
        self.length = 0
        for query, result in readings:
            pickle.dump((query, result), self._file, 2)
            self.length += 1

    def __iter__(self):
        # type: () -> Iterator[Tuple[Any, Any]]
        self._file.seek(0)
        return (pickle.load(self._file) for _number in range(self.length))


class Served(object):
    """For each round, call read_live() before the snapshot and compare() after the start. api: that of the live server.

    uncounted: the shards that are not counted whole. The caller checks them in the first round, and passes failures to count_too().
    """

    def __init__(self, api, dirs, params, directory):
        # type: (Any, Dict[str, str], Dict[str, Any], str) -> None
        self.rounds, self._last_round = 0, ROUNDS
        self._api = api
        self._level = params["level"]
        self._directory = directory
        listed = listed_shards(api) if self._level != "metadata" else {}
        damaged = [listed[shard] for shard in params["exclude"] if shard in listed]
        self._shards = {shard: one for shard, one in listed.items() if not any(overlap(one, other) for other in damaged)}
        self._census = Census(api, dirs, self._level, self._shards)
        self._due = doubts.scopes(api, dirs, sorted(self._shards), params)
        self.uncounted = {shard for shard in self._shards if self._due.get(shard, ()) is not None}
        self._metadata = [] if params["conversion"] else [Metadata(params["exclude"])]  # a conversion checks it itself
        self._pending = Spool(directory, ())
        self._values = 0

    def is_decided(self):
        # type: () -> bool
        return self.rounds == self._last_round or (self.rounds > 0 and not self._pending.length and not self._due)

    def count_too(self, shards):
        # type: (List[str]) -> None
        self._due = dict.fromkeys(shards)
        self._last_round += bool(shards)
        self.uncounted.difference_update(shards)

    def read_live(self, report):
        # type: (Callable[[int, int], None]) -> None
        """Each query gets its result, and the names that are still in question or None for all."""
        self._pending = Spool(self._directory, self._readings(report))

    def _readings(self, report):
        # type: (Callable[[int, int], None]) -> Iterator[Tuple[Any, Any]]
        for query, result in self._census.take(self._due, report):
            self._values += 0 if query.shard in self.uncounted else sum(count for count, _sum in result.values())
            yield query, (result, None)
        for query, suspects in self._pending if self.rounds else [(one, None) for one in self._metadata]:
            for _query, result in self._census.read(query) if query.shard not in self._due else ():
                yield query, (result, suspects and list(suspects))

    def unneeded_shards(self):
        # type: () -> Set[str]
        """Return the shards that the next trial server can do without."""
        if not self.rounds:
            return set()
        needed = [self._shards[shard] for shard in {query.shard for query, _result in self._pending}.union(self._due) if shard]
        return {shard for shard, one in listed_shards(self._api).items() if not any(overlap(one, other) for other in needed)}

    def compare(self, trial):
        # type: (Any) -> None
        unlisted = ((query, (result, None)) for query, result in self._census.unlisted(self._due, trial))
        self._keep((query, self._suspects(trial, query, *live)) for query, live in itertools.chain(self._pending, unlisted))
        deadline = time.time() + POLL_SECONDS
        for poll in range(POLLS):
            if self._pending.length and (poll < 2 or time.time() < deadline):
                time.sleep(random.uniform(0, POLL_PAUSE))
                self._keep(self._polled())
        self.rounds, self._due = self.rounds + 1, {}

    def _keep(self, suspects):
        # type: (Iterable[Tuple[Any, Dict[Any, Suspect]]]) -> None
        self._pending = Spool(self._directory, (pair for pair in suspects if pair[1]))

    def _suspects(self, trial, query, live, names):
        # type: (Any, Any, Dict[Any, Any], Any) -> Dict[Any, Suspect]
        """A query that only the trial server rejects returns nothing to clients either. A new version may list more metadata."""
        if query.shard and not trial.names(*query.selection[:2]):  # before 2.4, a bucket has no mapping of its own
            self._census.skip(query.shard, QueryFailed("no DBRP mapping reaches it"))
            return {}
        try:
            result = query.read(trial)
        except QueryFailed as failure:
            if failure.is_limit:
                self._census.skip(query.shard, failure)
                return {}
            result = {}
        names = names or set(live).union(result if query.shard else ())
        pairs = ((name, live.get(name, ABSENT), result.get(name, ABSENT)) for name in names)
        return {name: Suspect(reading, tried) for name, reading, tried in pairs if tried != reading}

    def _polled(self):
        # type: () -> Iterator[Tuple[Any, Dict[Any, Suspect]]]
        for query, suspects in self._pending:
            for _query, result in self._census.read(query):
                polled = ((name, one.after(result.get(name, ABSENT))) for name, one in suspects.items())
                yield query, {name: one for name, one in polled if one}

    def record(self):
        # type: () -> Dict[str, Any]
        """Return the comparison record, with the further items that influxdb_trial documents."""
        found = {}  # type: Dict[Tuple[bool, str, str], Difference]
        for query, suspects in self._pending:
            for name in sorted(suspects):
                scope = suspects[name].missing < 0, query.shard, name.measurement if query.shard else name
                found.setdefault(scope, Difference(query.shard, name, query.shard in self.uncounted)).add(suspects[name])
        unit = "values" if self._level == "points" else "fields"
        lost, gained = ([found[scope] for scope in sorted(found) if scope[0] == is_surplus] for is_surplus in (False, True))
        before = {"shards": len(self._shards), unit: self._values}
        missing = sum(one.missing for one in found.values() if one.shard and not one.is_partial)
        return {
            "level": self._level,
            "method": "trial",
            "before": before,
            "after": dict(before, **{unit: self._values - missing}),
            "differences": [one.sentence(unit) for one in lost[:MAX_LISTED] + gained[:MAX_LISTED]],
            "surplus": [one.sentence(unit) for one in gained[:MAX_LISTED]],
            "skipped": sorted(self._census.skipped.values()),
            "notes": [],
            "sentence": plural(len(found), "difference") + " from the live server" if found else self._sentence(),
            "lost_shards": sorted({one.shard for one in lost if one.shard}),
            "surplus_shards": sorted({one.shard for one in gained}),
            "probed_shards": len(self.uncounted),
            "rounds": self.rounds,
        }

    def _sentence(self):
        # type: () -> str
        what = plural(self._values, "value") if self._level == "points" else "series and fields"
        counted = len(self._shards) - len(self.uncounted)
        parts = ["{0} in {1}".format(what, plural(counted, "shard"))] if counted else []
        parts += ["the probes of " + plural(len(self.uncounted), "shard")] if self.uncounted else []
        return (", ".join(parts) + " and the metadata are" if parts else "the metadata is") + " served as by the live server"


class Difference(object):
    """What a restart loses or brings back of one measurement in one shard, or a lost object of the metadata."""

    def __init__(self, shard, first, is_partial):
        # type: (str, Any, bool) -> None
        self.is_partial = is_partial
        self.shard = shard
        self.first = first
        self.missing = self.served = 0
        self.has_changed = False

    def add(self, suspect):
        # type: (Suspect) -> None
        self.has_changed |= not suspect.missing
        self.served += suspect.live[0]
        self.missing += suspect.missing

    def sentence(self, unit):
        # type: (str) -> str
        if not self.shard:
            return "{0} is gone".format(self.first)
        series = u",".join([self.first.measurement] + [u"=".join(pair) for pair in self.first.tags])
        counted = "{0} of {1} {2} are missing" if self.missing > 0 else "{0} {2} appear in addition to {1}"
        counted = "at least " + counted if self.is_partial else counted
        problems = [counted.format(abs(self.missing), self.served, unit)] if self.missing else []
        return 'Shard {0}, measurement "{1}": {2}, first in series "{3}", field "{4}"'.format(
            self.shard,
            to_native(self.first.measurement),
            " and ".join(problems + (["values have changed"] if self.has_changed else [])),
            to_native(series),
            to_native(self.first.field),
        )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts what the live server serves of some shards, in responses that are small enough for its limits and its memory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import contextlib
import itertools
import os
import time

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._host.paths import os_path
from ..api.metadata import INTERNAL
from ..api.query import UNQUOTABLE, QueryFailed, quote, repeated
from ..api.selection import Selection
from ..api.timestamps import BILLION, parse_time
from ..formats import tsm_file
from ..formats.errors import Damaged
from ..formats.shard import Shard, names, wal_bytes
from ..verify import catalog
from .count import Count, Sample, sample_of

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KEYS_PER_QUERY, QUERY_MEMORY = 40000, 128 << 20
KEY_BYTES, POINT_BYTES = 2500, 16
"""The server opens a cursor and decodes a block for each key and function, before it returns the first row."""
SMALL_INDEX, SMALL_WAL = 200 << 10, 2 << 20
"""Bytes up to which a shard is queried without counting its keys first."""
LATEST = 2**63 - 3


class Metadata(object):
    """The query for the databases, policies, shards, users and the like, in the form of a Count."""

    shard = ""

    def __init__(self, excluded=()):
        # type: (Any) -> None
        self._excluded = excluded

    def read(self, api):
        # type: (Any) -> Dict[Any, Tuple[int, Any]]
        """A query fails if a client has just dropped what it names."""
        return dict.fromkeys(repeated(lambda: catalog.shown(api)).difference(self._excluded), (1, None))


def listed_shards(api):
    # type: (Any) -> Dict[str, Selection]
    """Return the time range of each shard that queries reach, by its path."""
    found = {}
    for one in api.shards():
        place = to_text(one["database"]), to_text(one["policy"])
        if place[0] != INTERNAL and api.names(*place):
            start, end = max(-LATEST, parse_time(one["start"])), min(LATEST + 1, parse_time(one["end"]))
            found[to_native(u"{0}/{1}/{id}".format(*place, **one))] = Selection.of(place, None, start, end)
    return found


def overlap(one, other):
    # type: (Selection, Selection) -> bool
    """A query names a time range, so it also reads any other shard that reaches into it."""
    return bool(one[:2] == other[:2] and one.start < other.end and other.start < one.end)


class Census(object):
    """shards: a result of listed_shards. skipped: what could not be counted, by shard or policy.

    A scope is what to count in a shard: None for all of it, or a set of measurements and of pairs of a measurement and a field.
    """

    def __init__(self, api, dirs, level, shards):
        # type: (Any, Dict[str, str], str, Dict[str, Selection]) -> None
        self.skipped = {}  # type: Dict[str, str]
        self._shards = shards
        self._api = api
        self._dirs = dirs
        self._level = level
        self._fields = {}  # type: Dict[Tuple[Any, Any], Dict[Tuple[str, str], Optional[str]]]

    def take(self, scopes, report):
        # type: (Dict[str, Optional[Set[Any]]], Callable[[int, int], None]) -> Iterator[Tuple[Any, Dict[Any, Tuple[int, Any]]]]
        """Yield each query with its result. The shards that clients are writing to come last, close to the snapshot."""
        for number, shard in enumerate(sorted(scopes, key=lambda one: (wal_bytes(self._dirs, os_path(one)) > 0, self._shards[one].start))):
            report(number, len(scopes))
            for pair in self._of_shard(self._query(shard, scopes[shard], self._fields_of(self._api, shard))):
                yield pair

    def unlisted(self, scopes, trial):
        # type: (Dict[str, Optional[Set[Any]]], Any) -> Iterator[Tuple[Any, Dict[Any, Any]]]
        """Yield the queries for the fields that only a trial server lists, each with the live server's empty result."""
        for shard in [one for one in sorted(scopes) if trial.names(*self._shards[one][:2])]:
            known = self._fields_of(self._api, shard)
            query = self._query(shard, scopes[shard], dict(one for one in self._fields_of(trial, shard).items() if one[0] not in known))
            if query.fields and os.path.dirname(shard) not in self.skipped:
                yield query, {}

    def read(self, query):
        # type: (Any) -> List[Tuple[Any, Dict[Any, Tuple[int, Any]]]]
        """Return the query with its result, or nothing if the server rejects it."""
        try:
            return [(query, query.read(self._api))]
        except QueryFailed as failure:
            self.skip(query.shard, failure)
            return []

    def skip(self, scope, failure):
        # type: (str, QueryFailed) -> None
        if not _was_dropped(failure):
            self.skipped[scope] = "{0} ({1})".format(scope or "the metadata", failure.error)

    def _query(self, shard, scope, types):
        # type: (str, Optional[Set[Any]], Dict[Tuple[str, str], Optional[str]]) -> Count
        wanted = sorted(name for name in types if scope is None or name in scope or name[0] in scope)
        fields = tuple((key, tuple((name[1], types[name]) for name in own)) for key, own in itertools.groupby(wanted, lambda name: name[0]))
        return Count(shard, self._shards[shard], fields, "count" if self._level == "points" else "first", False)

    def _of_shard(self, whole):
        # type: (Count) -> Iterator[Tuple[Any, Any]]
        """Only the cache can hold an overwrite that the files lack, and only sums show it.

        The range is cut at the present, so that points that arrive before the snapshot cannot make up for lost ones.
        """
        if not whole.fields:
            return
        is_hot = wal_bytes(self._dirs, os_path(whole.shard)) > 0
        whole = whole._replace(sums=is_hot and self._level == "points")
        sample = None if self._is_small(whole.shard) else self._sample(whole.shard)
        for part in whole.of_each(whole.selection.cut(int(time.time()) * BILLION) if is_hot else []) or [whole]:
            for pair in self._count(part, sample):
                yield pair

    def _count(self, query, sample):
        # type: (Count, Optional[Sample]) -> Iterator[Tuple[Any, Any]]
        if query.shard in self.skipped:
            return
        sample = sample and query.share(sample)
        parts = query.split(sample.keys) if sample and _is_large(query, sample) else []
        if not parts:
            try:
                yield query, query.read(self._api)
                return
            except QueryFailed as failure:
                sample = sample or query.share(self._sample(query.shard))
                parts = self._smaller(query, sample.keys, failure)
        for part in parts:
            for pair in self._count(part, sample):
                yield pair

    def _smaller(self, query, sample, failure):
        # type: (Count, List[Any], QueryFailed) -> List[Count]
        """Return what to try instead of a query that failed. JSON cannot express a sum that overflows."""
        parts = []  # type: List[Count]
        if failure.is_limit:
            parts = query.split(sample) or query.of_each(query.selection.by_time())
        elif len(query.fields) > 1 and not _was_dropped(failure):
            parts = query.split(sample)
        elif query.sums:
            parts = [query._replace(sums=False)]
        if not parts:
            self.skip(query.shard, failure)
        return parts

    def _fields_of(self, api, shard):
        # type: (Any, str) -> Dict[Tuple[str, str], Optional[str]]
        place = self._shards[shard][:2]
        if (api, place) not in self._fields:
            try:
                self._fields[api, place] = _show_fields(api, *api.names(*place))
            except QueryFailed as failure:
                self._fields[api, place] = {}
                self.skip(os.path.dirname(shard), failure)
        return self._fields[api, place]

    def _paths(self, part, shard, suffix):
        # type: (str, str, str) -> List[str]
        directory = os.path.join(self._dirs[part], os_path(shard))
        return [os.path.join(directory, name) for name in names(directory, suffix)]

    def _is_small(self, shard):
        # type: (str) -> bool
        total = 0
        try:
            for path in self._paths("data", shard, tsm_file.SUFFIX):
                with contextlib.closing(tsm_file.TsmFile(path)) as source:
                    total += source.index_bytes()
        except (Damaged, EnvironmentError):
            return False
        return total <= SMALL_INDEX and wal_bytes(self._dirs, os_path(shard)) <= SMALL_WAL

    def _sample(self, shard):
        # type: (str) -> Sample
        """The files only suggest where to split, so damage to them does not matter here."""
        try:
            with Shard(self._dirs, os_path(shard)) as files:
                return sample_of(files)
        except Damaged:
            return Sample([], 1, 0, 0)


def _show_fields(api, database, policy):
    # type: (Any, str, str) -> Dict[Tuple[str, str], Optional[str]]
    """Return the type of each measurement and field. From 1.5 the empty name stands for all; with /.*/ the server scans all for each."""
    types = {}  # type: Dict[Tuple[str, str], Optional[str]]
    for row in api.query(u"SHOW FIELD KEYS FROM {0}.{1}".format(quote(policy), u'""' if api.version >= [1, 5] else u"/.*/"), database):
        name, kind = (row["_name"], row["fieldKey"]), row.get("fieldType")
        if not UNQUOTABLE.search(u"".join(name)):
            types[name] = kind if types.get(name, kind) == kind else None
    return types


def _is_large(query, sample):
    # type: (Count, Sample) -> bool
    count, points = len(sample.keys) * sample.weight, sample.points if sample.latest >= query.selection.start else 0
    return count > KEYS_PER_QUERY or count * (KEY_BYTES + POINT_BYTES * points) * (1 + query.sums) > QUERY_MEMORY


def _was_dropped(failure):
    # type: (QueryFailed) -> bool
    return "not found" in failure.error

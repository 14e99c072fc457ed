# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Splits the read of a whole measurement before it is sent, to bound the memory that it takes on a live server.

Before its first row, a SELECT opens a cursor and decodes a block for each series and field in each shard, whatever its
LIMIT. So a wide measurement is divided by its tags, once for all its shards. The index only decides the parts' sizes:
together they cover every series, also one that it did not list.

The bound is for one shard group and for numbers; a block of long strings is larger. The fields of one series stay
together, as do series that no query can tell apart. If the server rejects a listing, only its own limits split a read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import random
import re

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t
from ..._version_rules.influxdb import CASTS, SERIES_FILES
from .index import Index, series_keys
from .query import UNQUOTABLE, QueryFailed
from .selection import SAMPLE_SIZE, Selection, tags_of, within_limits  # noqa: F401 (read by type comments)

Tags = t.Dict[str, str]

CURSORS = 2000
"""The most cursors of a statement. One with a full block takes about 18 kB."""
SMALLEST_SHARE = 250
"""A part may have one in so many series, even above CURSORS.

Each statement scans all values of a tag, so parts of a fixed size would take quadratic time.
"""
MOST_TESTS = 24
"""Limits the length of a statement where the tags divide very unevenly."""
FEW_SERIES = 4
"""So many are read together without a query for their fields."""
FEW_PARTS = 4
"""So many are read without a query for how many of their series the shards have."""
ASSUMED_FIELDS = 20
"""For a measurement whose fields the server does not list."""
RESERVED_TAG = re.compile(r"(?i)(time|_name|_measurement|_field|_fieldKey|_seriesKey|_tagKey|_tagValue)$")
"""In a condition, the server takes these for something other than a tag."""

_Division = collections.namedtuple("_Division", ["tests", "series", "halves"])
"""The series that pass some TagTests: about how many they are, and two _Divisions if they are too many."""


class Splitter(object):
    """Splits the reads of one server. client has ping() and stream(). Each listing is queried once."""

    def __init__(self, client):
        # type: (t.Any) -> None
        self.index = Index(client)
        self._client = client
        self._listings = {}  # type: dict[tuple[str, str, str], dict[str, t.Any]]
        self._divisions = {}  # type: dict[str, _Division]

    def read(self, selection, read, field_count=None):
        # type: (Selection, t.Callable[[Selection], t.Any], t.Optional[int]) -> t.Iterator[t.Any]
        """Yield read(part) for parts that cover a selection, and fit both our bound and the server's limits."""
        results = (within_limits(self._client, part, read) for part in self.parts(selection, field_count))
        return itertools.chain.from_iterable(results)

    def cursors(self, selection):
        # type: (Selection) -> int
        """Return at most how many cursors a whole measurement needs in one shard group."""
        return self._series_count(selection) * self._field_count(selection)

    def is_small(self, selection):
        # type: (Selection) -> bool
        """Return whether a measurement never needs a split."""
        return self._series_count(selection) <= FEW_SERIES or self.cursors(selection) <= CURSORS

    def parts(self, selection, field_count=None):
        # type: (Selection, t.Optional[int]) -> list[Selection]
        """Divide all series of a measurement among selections. field_count: how many fields are read, if not all."""
        if self.is_small(selection):
            return [selection]
        series = self._series_count(selection)
        most_series = _most_series(series, field_count or self._field_count(selection))
        if series <= most_series:
            return [selection]
        whole = selection._replace(casts=CASTS.applies_to(self.index.version()))
        return self._needed_parts(whole, self._division(whole), most_series)

    def fields(self, selection):
        # type: (Selection) -> set[str]
        """Return the fields that the server lists for a measurement."""
        return self._look_up(self.index.fields, selection) or set()

    def fields_at_once(self, selection):
        # type: (Selection) -> int
        """Return how many fields of all series fit into one statement, but at least one."""
        return max(1, CURSORS // max(1, self._series_count(selection)))

    def _series_count(self, selection):
        # type: (Selection) -> int
        return self._look_up(self.index.series_counts, selection) or 0

    def _field_count(self, selection):
        # type: (Selection) -> int
        return len(self.fields(selection)) or ASSUMED_FIELDS

    def _look_up(self, list_policy, selection):
        # type: (t.Callable[[str, str], dict[str, t.Any]], Selection) -> t.Any
        """Return a measurement's entry in a listing of its policy; None if it has none, or no query can name it."""
        measurement = to_text(selection.measurement, errors="replace")
        if UNQUOTABLE.search(measurement):
            return None
        key = (list_policy.__name__, selection.database, selection.policy)
        if key not in self._listings:
            self._listings[key] = _unless_rejected(lambda: list_policy(selection.database, selection.policy), {})
        return self._listings[key].get(measurement)

    def _division(self, selection):
        # type: (Selection) -> _Division
        """Return the division of a measurement for a read of all its fields."""
        if selection.source not in self._divisions:
            series = self._series_count(selection)
            most_series = _most_series(series, self._field_count(selection))
            sample = _unless_rejected(lambda: self._sample(selection), [])
            self._divisions[selection.source] = _divide(selection, sample, series, most_series)
        return self._divisions[selection.source]

    def _sample(self, selection):
        # type: (Selection) -> list[Tags]
        """Return some series of a measurement, each with the tags by which the server can select it."""
        # Evenly spaced keys would miss the values that recur with the same period.
        chance = random.Random(0)
        share = SAMPLE_SIZE / self._series_count(selection)
        sample = []
        series_by_tag = collections.Counter()  # type: collections.Counter[str]
        series = 0
        for key in series_keys(self._client, selection.database, selection.source):
            tags = tags_of(key)
            series += 1
            series_by_tag.update(tags.keys())
            if chance.random() < share:
                sample.append(tags)

        usable = {tag for tag in series_by_tag if not RESERVED_TAG.match(tag)}
        if not selection.casts:
            # There, a field hides a tag of its name, and no pattern may match a series without the tag (tsdb/meta.go,
            # idsForExpr). Escaped names are misread after a restart.
            fields = self.fields(selection)
            if not fields:
                return []
            usable = {tag for tag in usable - fields if series_by_tag[tag] == series and not re.search("[ ,=]", tag)}
        return [{tag: tags[tag] for tag in usable.intersection(tags)} for tags in sample]

    def _needed_parts(self, whole, division, most_series):
        # type: (Selection, _Division, int) -> list[Selection]
        """Follow a division only as far as a time range needs it. Where series come and go, a shard has few of them."""
        selection = whole._replace(tests=division.tests)
        smallest = [whole._replace(tests=tests) for tests in _leaves(division, most_series)]
        if len(smallest) <= FEW_PARTS or self._may_exceed(selection, max(most_series, division.series // FEW_PARTS)):
            return smallest
        if not self._may_exceed(selection, most_series):
            return [selection]
        return [part for half in division.halves for part in self._needed_parts(whole, half, most_series)]

    def _may_exceed(self, selection, series):
        # type: (Selection, int) -> bool
        """Return whether a shard in the time range may have more than so many of the selected series.

        EXPLAIN would count them, but can hang forever if one shard fails (tsdb/shard.go, IteratorCost).
        """
        # The column _seriesKey comes from the index, with the time 0. SLIMIT applies before any cursor is opened.
        if selection.end <= 0 or not SERIES_FILES.applies_to(self.index.version()):
            return True
        statement = u"{0} GROUP BY * SLIMIT 1 SOFFSET {1}".format(selection.select(u"_seriesKey"), series)
        return bool(_unless_rejected(lambda: list(self._client.stream(statement, selection.database)), True))


def _most_series(series, field_count):
    # type: (int, int) -> int
    return max(1, CURSORS // field_count, series // SMALLEST_SHARE)


def _unless_rejected(ask, default):
    # type: (t.Callable[[], t.Any], t.Any) -> t.Any
    """Return ask(), or the default. A listing can fail over a limit or a shard that the read itself does not meet."""
    try:
        return ask()
    except QueryFailed as failure:
        if failure.is_busy:
            raise
        return default


def _divide(selection, sample, series, most_series):
    # type: (Selection, list[Tags], int, int) -> _Division
    """Halve a selection until each part has at most most_series. series: how many the sample stands for."""
    halves = []
    if series > most_series and len(selection.tests) < MOST_TESTS:
        for half in _halves(selection, sample, most_series / series):
            own_sample = [tags for tags in sample if half.matches(tags)]
            own_series = series * len(own_sample) // len(sample)
            halves.append(_divide(half, own_sample, own_series, most_series))
    return _Division(selection.tests, series, halves)


def _halves(selection, sample, share):
    # type: (Selection, list[Tags], float) -> list[Selection]
    """Return two halves of a selection, or none. share: how much of it a part may have in the end.

    The server scans the values of each tag in a condition, and collects the series of each before it intersects them.
    So a tag that is in use comes first, then one that suffices alone, and of those the one with the fewest values.
    """
    used = {test.tag for test in selection.tests}
    counts = collections.defaultdict(collections.Counter)  # type: dict[str, collections.Counter[str]]
    for tags in sample:
        for tag, value in tags.items():
            counts[tag][value] += 1

    def cost(tag):
        # type: (str) -> tuple[bool, float, int, str]
        without_tag = len(sample) - sum(counts[tag].values())
        indivisible = max(without_tag, *counts[tag].values())
        return tag not in used, max(share, indivisible / len(sample)), len(counts[tag]), tag

    for tag in sorted(counts, key=cost):
        halves = selection.by_series([((tag, tags.get(tag, u"")),) for tags in sample])
        if halves:
            return halves
    return []


def _leaves(division, most_series):
    # type: (_Division, int) -> list[t.Any]
    """Return the tests of the largest parts that fit, or that cannot be divided."""
    if division.series <= most_series or not division.halves:
        return [division.tests]
    return [tests for half in division.halves for tests in _leaves(half, most_series)]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects series and a time range in InfluxQL, and splits a selection until its queries fit the server's limits.

Series are divided by the characters of a tag's value. That keeps the logged queries short, and two parts together cover every series,
also one that no listing showed. SLIMIT does not help: the server checks max-select-series first.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import operator
import re

from .metadata import version_tuple
from .query import UNQUOTABLE, quote, read_in_parts

try:
    from typing import (  # noqa: F401 (read by type comments)
        Any,
        Callable,
        Dict,
        Iterable,
        Iterator,
        List,
        Optional,
        Tuple,
    )
except ImportError:  # Python 2.7 on the node has no typing
    pass

SAMPLE_SIZE, DIVIDED = 20000, 1000
"""The items in a sample, and how many of them choose a split."""
SHORTEST = 10**6
"""Nanoseconds below which a range is not split further."""
SERIES_LIMIT = "max-select-series"


class Selection(
    collections.namedtuple("Selection", "database policy measurement start end tests sample is_exact casts")
):
    """start, and the exclusive end: nanoseconds. tests: tuples (tag, position, characters, is_in). sample: the tags of some series.

    is_exact: times are sent in nanoseconds. casts: tags are told from fields of the same name. Both need InfluxDB 1.0.
    """

    @classmethod
    def of(cls, place, measurement, start, end, is_current=True):
        # type: (Any, Any, int, int, bool) -> Selection
        """place: the database and the policy."""
        return cls(place[0], place[1], measurement, start, end, (), (), is_current, is_current)

    @property
    def source(self):
        # type: () -> str
        return quote(*self[:3])

    def condition(self, keyword=u"AND"):
        # type: (str) -> str
        """Return the clause for the series. 0.11 needs the space before a regular expression."""
        terms = [
            u"{0}{1}=~ /{2}/".format(quote(tag), u"::tag" if self.casts else u"", pattern([one[1:] for one in tests]))
            for tag, tests in itertools.groupby(sorted(self.tests), operator.itemgetter(0))
        ]
        return u" {0} {1}".format(keyword, u" AND ".join(terms)) if terms else u""

    def select(self, what, source=None):
        # type: (str, Optional[str]) -> str
        """0.13 accepts no date before 1970 or after 2050, but every version accepts microseconds."""
        if self.is_exact:
            period = u"time >= {0} AND time <= {1}".format(self.start, self.end - 1)
        else:
            period = u"time >= {0}u AND time < {1}u".format(self.start // 1000, self.end // 1000)
        return u"SELECT {0} FROM {1} WHERE {2}{3}".format(what, source or self.source, period, self.condition())

    def matches(self, tags):
        # type: (Any) -> bool
        return all(_has(tags, *test[:3]) == test[3] for test in self.tests)

    def by_series(self, sample):
        # type: (Any) -> List[Selection]
        """Return two selections that together equal this one and share the sample; none if its series are all alike."""
        test = _divider(sample)
        return [
            self._replace(
                tests=self.tests + (test + (is_in,),),
                sample=tuple(tags for tags in sample if _has(tags, *test) == is_in),
            )
            for is_in in ((True, False) if test[2] else ())
        ]

    def cut(self, moment):
        # type: (int) -> List[Selection]
        """Return the selections before and from a time; none if that is outside the range."""
        moment -= moment % 1000
        return [self._replace(end=moment), self._replace(start=moment)] if self.start < moment < self.end else []

    def by_time(self):
        # type: () -> List[Selection]
        return self.cut((self.start + self.end) // 2) if self.end - self.start > SHORTEST else []

    def smaller(self, failure, list_series):
        # type: (Any, Callable[[Selection], Iterable[str]]) -> List[Selection]
        """Return what to query instead after a failure, if anything helps. list_series returns the keys of a selection's series."""
        if failure.is_busy or not failure.is_limit:
            return []
        parts = self.by_series(self.sample)
        if not parts:
            listed = (tuple(sorted(tags_of(key).items())) for key in thinned(list_series(self))[0])
            parts = self.by_series([tags for tags in listed if self.matches(tags)])
        return parts or ([] if SERIES_LIMIT in failure.error else self.by_time())


def within_limits(client, selection, read):
    # type: (Any, Selection, Callable[[Selection], Any]) -> Iterator[Any]
    """Yield read(part) for disjoint parts that cover the selection, each series in order of time."""

    def list_series(part):
        # type: (Selection) -> Iterable[str]
        rows = client.stream(u"SHOW SERIES FROM " + part.source + part.condition(u"WHERE"), part.database)
        return (row["_key"] if "_key" in row else row["key"] for row in rows)

    def split(part, failure):
        # type: (Selection, Any) -> List[Selection]
        casts = part.casts or (failure.is_limit and version_tuple(client.ping()["version"]) >= [1])
        parts = part._replace(casts=casts).smaller(failure, list_series)
        if not parts:
            raise failure
        return parts

    return read_in_parts([selection], read, split)


def thinned(items):
    # type: (Iterable[Any]) -> Tuple[List[Any], int]
    """Return evenly spaced items in bounded memory, and how many items each stands for."""
    kept, weight = [], 1  # type: List[Any], int
    for number, item in enumerate(items):
        if number % weight == 0:
            kept.append(item)
        if len(kept) == SAMPLE_SIZE:
            kept, weight = kept[::2], 2 * weight
    return kept, weight


def tags_of(key):
    # type: (str) -> Dict[str, str]
    """Parse the tags of a series key."""
    pairs = (re.split(r"(?<!\\)=", pair, maxsplit=1) for pair in re.split(r"(?<!\\),", key)[1:])
    return {_unescape(pair[0]): _unescape(pair[-1]) for pair in pairs}


def _unescape(text):
    # type: (str) -> str
    return re.sub(r"\\([, =])", r"\1", text)


def _has(tags, tag, at, characters):
    # type: (Any, str, int, str) -> bool
    value = dict(tags).get(tag, u"")
    return len(value) > at and value[at] in characters


def pattern(tests):
    # type: (List[Tuple[int, str, bool]]) -> str
    """Return one regular expression for all tests of a tag. The server's work grows with the values that each expression matches."""
    positions = sorted({at for at, _characters, _is_in in tests})
    rest, may_end = u"", True
    for before, at in reversed(list(zip([-1] + positions, positions))):
        required = [set(characters) for position, characters, is_in in tests if position == at and is_in]
        excluded = set(u"".join(characters for position, characters, is_in in tests if position == at and not is_in))
        listed = set.intersection(*required) - excluded if required else excluded
        escaped = u"".join(
            one if one.isalnum() or one > u"\x7f" else u"\\x{0:02x}".format(ord(one)) for one in sorted(listed)
        )
        rest = u".{{{0}}}[{1}{2}]{3}".format(at - before - 1, u"" if required else u"^", escaped, rest)
        may_end = may_end and not required
        if may_end:
            rest = u"(?:.{{0,{0}}}$|{1})".format(at - before - 1, rest)
    return u"(?s)^" + rest


def _divider(sample):
    # type: (Any) -> Tuple[str, int, str]
    """Return a tag, a position in its value, and the characters that about half of the series have there; none if they are all alike."""
    distinct = list(collections.OrderedDict.fromkeys(sample))
    series = distinct[:: 1 + len(distinct) // DIVIDED]
    columns = collections.defaultdict(collections.Counter)  # type: Dict[Tuple[str, int], Any]
    for (tag, value), count in collections.Counter(pair for tags in series for pair in tags).items():
        for at, character in enumerate(u"" if UNQUOTABLE.search(tag) else value):
            columns[tag, at][character] += count
    best = 0, u"", 0, u""
    for (tag, at), counts in sorted(columns.items()):
        chosen, total = u"", 0
        for character, count in counts.most_common():
            if abs(2 * (total + count) - len(series)) < abs(2 * total - len(series)):
                chosen, total = chosen + character, total + count
        if 0 < total < len(series) and at < 1000:  # the most repetitions that Go accepts
            best = max(best, (min(total, len(series) - total), tag, at, chosen))
    return best[1:]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects series and a time range in InfluxQL, and splits a selection until its queries fit the server's limits.

Series are divided by the characters of a tag's value. That keeps the logged queries short, and two parts together cover
every series, also one that no listing showed. SLIMIT does not help: the server checks max-select-series first.

A selection is split by time only when its series cannot be divided further, and never for max-select-series. The parts
do not overlap. If no split is left, or the failure is no limit on a query's size, the server's error is raised.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import re

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import CASTS
from .index import series_keys
from .metadata import version_tuple
from .query import UNQUOTABLE, QueryFailed, quote, read_in_parts  # noqa: F401 (read by type comments)

SAMPLE_SIZE = 20000
"""A sample has fewer items than this."""
DIVIDER_SAMPLE_SIZE = 1000
"""The most series of a sample from which a split is chosen."""
MOST_REPETITIONS = 1000
"""The highest count that Go accepts in a regular expression such as .{9}."""
MICROSECOND = 1000
SHORTEST = 10**6
"""Nanoseconds below which a range is not split further."""
SERIES_LIMIT = "max-select-series"

Divider = collections.namedtuple("Divider", ["tag", "position", "characters"])
"""Divides series into those whose tag has one of the characters at a position of its value, and all others."""
TagTest = collections.namedtuple("TagTest", ["tag", "position", "characters", "is_in"])
"""Selects one side of a Divider: if is_in, the series that have one of the characters."""


class Selection(
    collections.namedtuple("Selection", "database policy measurement start end tests sample is_exact casts")
):
    """Some series of a measurement, in a time range.

    start, end  nanoseconds; end is exclusive
    tests       the TagTests that each selected series passes
    sample      the tags of some selected series, each a tuple of (tag, value)
    is_exact    whether times are sent in nanoseconds; needs InfluxDB 1.0
    casts       whether ::tag tells tags from fields of the same name; needs InfluxDB 1.0
    """

    @classmethod
    def of(cls, place, measurement, start, end, is_current=True):
        # type: (t.Sequence[str], t.Any, int, int, bool) -> Selection
        """Select all series. place: the database and the policy. is_current: the server is 1.0 or later."""
        database, policy = place[:2]
        return cls(database, policy, measurement, start, end, (), (), is_exact=is_current, casts=is_current)

    @property
    def source(self):
        # type: () -> str
        """The qualified and quoted name of the measurement."""
        return quote(self.database, self.policy, self.measurement)

    def condition(self, keyword=u"AND"):
        # type: (str) -> str
        """Return the clause for the series, after a space and the keyword. It is empty if all series are selected."""
        if not self.tests:
            return u""
        cast = u"::tag" if self.casts else u""
        terms = []
        for tag, tests in itertools.groupby(sorted(self.tests), key=lambda test: test.tag):
            own_tests = [(test.position, test.characters, test.is_in) for test in tests]
            name = quote(tag) + cast
            needs_tag = any(is_in for _position, _characters, is_in in own_tests)
            if needs_tag or not self.casts:
                # 0.11 needs the space before a regular expression.
                terms.append(u"{0}=~ /{1}/".format(name, pattern(own_tests)))
            else:
                # For a pattern that matches the empty value, tsi1 takes 3 kB for each value that does not match.
                terms.append(u"({0}=~ /{1}/ OR {0} = '')".format(name, pattern(own_tests, may_be_empty=False)))
        return u" {0} {1}".format(keyword, u" AND ".join(terms))

    def select(self, what, source=None):
        # type: (str, t.Optional[str]) -> str
        """Return a SELECT statement. what: its columns. source: its FROM clause, if not the measurement."""
        if self.is_exact:
            period = u"time >= {0} AND time <= {1}".format(self.start, self.end - 1)
        else:
            # 0.13 accepts no date before 1970 or after 2050, but every version accepts microseconds.
            period = u"time >= {0}u AND time < {1}u".format(self.start // MICROSECOND, self.end // MICROSECOND)
        return u"SELECT {0} FROM {1} WHERE {2}{3}".format(what, source or self.source, period, self.condition())

    def matches(self, tags):
        # type: (t.Any) -> bool
        """Return whether a series is selected. tags: a dictionary, or pairs of a tag and its value."""
        return all(_has(tags, tag, position, characters) == is_in for tag, position, characters, is_in in self.tests)

    def by_series(self, sample):
        # type: (t.Sequence[t.Any]) -> list[Selection]
        """Return two selections that together equal this one and share the sample; none if that cannot be divided."""
        divider = _best_divider(sample)
        if divider is None:
            return []
        tag, position, characters = divider
        parts = []
        for is_in in (True, False):
            test = TagTest(tag, position, characters, is_in)
            own_sample = tuple(tags for tags in sample if _has(tags, tag, position, characters) == is_in)
            parts.append(self._replace(tests=self.tests + (test,), sample=own_sample))
        return parts

    def cut(self, moment):
        # type: (int) -> list[Selection]
        """Return the selections before and from a time, in whole microseconds; none if that is outside the range."""
        moment -= moment % MICROSECOND
        if not self.start < moment < self.end:
            return []
        return [self._replace(end=moment), self._replace(start=moment)]

    def by_time(self):
        # type: () -> list[Selection]
        """Return the two halves of the time range; none if it is too short."""
        if self.end - self.start <= SHORTEST:
            return []
        return self.cut((self.start + self.end) // 2)

    def smaller(self, failure, list_series):
        # type: (QueryFailed, t.Callable[[Selection], t.Iterable[str]]) -> list[Selection]
        """Return what to query instead after a failure; none if nothing helps.

        list_series returns the keys of a selection's series. It is only called if the sample cannot be divided.
        """
        if failure.is_busy or not failure.is_limit:
            return []
        parts = self.by_series(self.sample)
        if not parts:
            parts = self.by_series(self._new_sample(list_series(self)))
        if parts:
            return parts
        if SERIES_LIMIT in failure.error:
            return []
        return self.by_time()

    def _new_sample(self, listed_keys):
        # type: (t.Iterable[str]) -> list[t.Any]
        """Return the tags of evenly spaced series, as far as they are selected."""
        keys, _weight = thinned(listed_keys)
        tag_sets = (tuple(sorted(tags_of(key).items())) for key in keys)
        return [tags for tags in tag_sets if self.matches(tags)]


def within_limits(client, selection, read):
    # type: (t.Any, Selection, t.Callable[[Selection], t.Any]) -> t.Iterator[t.Any]
    """Yield read(part) for disjoint parts that cover the selection, each series in order of time."""

    def list_series(part):
        # type: (Selection) -> t.Iterable[str]
        return series_keys(client, part.database, part.source + part.condition(u"WHERE"))

    def split(part, failure):
        # type: (Selection, QueryFailed) -> list[Selection]
        if failure.is_limit and not part.casts:
            # Only a split needs casts, so the version is not queried earlier.
            version = version_tuple(client.ping()["version"])
            part = part._replace(casts=CASTS.applies_to(version))
        parts = part.smaller(failure, list_series)
        if not parts:
            raise failure
        return parts

    return read_in_parts([selection], read, split)


def thinned(items):
    # type: (t.Iterable[t.Any]) -> tuple[list[t.Any], int]
    """Return evenly spaced items in bounded memory, and how many items each stands for."""
    kept = []  # type: list[t.Any]
    weight = 1
    for number, item in enumerate(items):
        if number % weight == 0:
            kept.append(item)
        if len(kept) == SAMPLE_SIZE:
            kept = kept[::2]
            weight *= 2
    return kept, weight


def tags_of(key):
    # type: (str) -> dict[str, str]
    """Parse the tags of a series key such as cpu,host=a. A backslash escapes a comma, an equals sign or a space."""
    tags = {}
    for assignment in re.split(r"(?<!\\),", key)[1:]:
        sides = re.split(r"(?<!\\)=", assignment, maxsplit=1)
        tags[_unescape(sides[0])] = _unescape(sides[-1])
    return tags


def _unescape(text):
    # type: (str) -> str
    return re.sub(r"\\([, =])", r"\1", text)


def _has(tags, tag, position, characters):
    # type: (t.Any, str, int, str) -> bool
    """Return whether a tag's value has one of the characters at a position. A missing tag counts as empty."""
    value = dict(tags).get(tag, u"")
    return len(value) > position and value[position] in characters


# The regular expression for a tag


def pattern(tests, may_be_empty=True):
    # type: (list[tuple[int, str, bool]], bool) -> str
    """Return a regular expression for the values that pass all tests of a tag, each (position, characters, is_in).

    It is a single one, because the server's work grows with the values that each expression matches.
    """
    positions = sorted({position for position, _characters, _is_in in tests})
    previous_positions = [-1] + positions

    # The expression is built from the last position to the first.
    expression = u""
    may_end_early = True
    for previous, position in reversed(list(zip(previous_positions, positions))):
        required, excluded = _characters_at(position, tests)
        if required is None:
            negation = u"^"
            listed = excluded
        else:
            negation = u""
            listed = required - excluded
            may_end_early = False
        skipped = position - previous - 1
        expression = u".{{{0}}}[{1}{2}]{3}".format(skipped, negation, _escaped(listed), expression)
        shortest = 0 if may_be_empty or previous >= 0 else 1
        if may_end_early and shortest <= skipped:
            # From here on, characters are only excluded. A value that ends before this position has none of them.
            expression = u"(?:.{{{0},{1}}}$|{2})".format(shortest, skipped, expression)
    return u"(?s)^" + expression


def _characters_at(position, tests):
    # type: (int, list[tuple[int, str, bool]]) -> tuple[t.Optional[set[str]], set[str]]
    """Return the characters of which a value needs one at a position (None if it needs none), and the excluded ones."""
    required = None  # type: t.Optional[set[str]]
    excluded = set()  # type: set[str]
    for tested_position, characters, is_in in tests:
        if tested_position != position:
            continue
        if not is_in:
            excluded.update(characters)
        elif required is None:
            required = set(characters)
        else:
            required.intersection_update(characters)
    return required, excluded


def _escaped(characters):
    # type: (set[str]) -> str
    """Return the content of a character class. Of ASCII, only letters and digits stand for themselves."""
    escaped = u""
    for character in sorted(characters):
        if character.isalnum() or character > u"\x7f":
            escaped += character
        else:
            escaped += u"\\x{0:02x}".format(ord(character))
    return escaped


# The choice of a split


def _best_divider(sample):
    # type: (t.Sequence[t.Any]) -> t.Optional[Divider]
    """Return the Divider that comes closest to halving the series of a sample, or None if none divides them."""
    distinct = list(collections.OrderedDict.fromkeys(sample))
    step = 1 + len(distinct) // DIVIDER_SAMPLE_SIZE
    series = distinct[::step]

    candidates = []
    for (tag, position), counts in _character_counts(series).items():
        characters, matching = _about_half(counts, len(series))
        smaller_side = min(matching, len(series) - matching)
        if smaller_side > 0 and position < MOST_REPETITIONS:
            candidates.append((smaller_side, Divider(tag, position, characters)))
    if not candidates:
        return None
    _smaller_side, divider = max(candidates)
    return divider


def _character_counts(series):
    # type: (list[t.Any]) -> dict[tuple[str, int], collections.Counter[str]]
    """Return by tag and position how many series have each character there."""
    value_counts = collections.Counter(tag_and_value for tags in series for tag_and_value in tags)
    counts = collections.defaultdict(collections.Counter)  # type: dict[tuple[str, int], collections.Counter[str]]
    for (tag, value), series_count in value_counts.items():
        if UNQUOTABLE.search(tag):  # no query can name it
            continue
        for position, character in enumerate(value):
            counts[tag, position][character] += series_count
    return counts


def _about_half(counts, series_count):
    # type: (collections.Counter[str], int) -> tuple[str, int]
    """Return characters that about half of the series have, and how many series have them."""
    characters = u""
    matching = 0
    for character, count in counts.most_common():
        imbalance = abs(2 * matching - series_count)
        imbalance_with_character = abs(2 * (matching + count) - series_count)
        if imbalance_with_character < imbalance:
            characters += character
            matching += count
    return characters, matching

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies that a condition on a tag selects only series that meet it.

A tsi1 index refers to series by their ids in the series file. If the two get out of step, a tag selects unrelated
series. The other direction, that each series is selected by its own tags, is covered by the queries of each shard.

Each SHOW SERIES visits every measurement in every shard, so the values of a tag key are queried in a few groups. A
mix-up between two values of one group goes unnoticed. So does one of a tag key that InfluxQL cannot express.
A pattern makes the server look up every value in every shard. So in a large policy, a tag with many values in one
measurement is queried only for some of them, by name. That takes more queries, and so would be slower where the many
values belong to as many measurements. Ids that are out of step usually show in the other tags too, or hide a series.
tag_control.py rules out that the server passes by returning nothing.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t
from ..._host.paths import os_path
from ..._version_rules.influxdb import V2
from ..api.query import UNQUOTABLE, literal, quote
from ..formats import keys
from ..formats.shard import index_bytes
from . import tag_control
from .serving import MEASUREMENT_NAME

Sample = t.Tuple[str, t.Dict[str, t.Set[str]]]
"""A tag key, and some of its values by measurement."""

GROUPS = 8
SAMPLED_VALUES = 200
"""For 1.x, the LIMIT of the query for the values of a tag key."""
SAMPLED_SERIES = 10000
"""For 2.x, the LIMIT of the query for the series whose tags make the sample."""
SMALL_POLICY = 2 << 20
"""Up to these bytes of TSM indexes, all values of every tag are queried."""
NAMED_VALUES = 32
"""In a larger policy, so many values are queried of a tag that has at least SAMPLED_VALUES in a measurement."""
POSITIONS = 64
"""Values are grouped by one of their first so many characters."""
LITERAL_BACKSLASH = re.compile(r"\\(?![ ,=])")

Group = collections.namedtuple("Group", ["condition", "pattern"])
"""condition: the InfluxQL that follows the tag key. pattern: the regular expression that a selected value matches."""


def wrong_selections(api, task, dirs, shards):
    # type: (t.Any, t.Any, dict[str, str], list[str]) -> dict[str, str]
    """Return an example for each tag key of the task's policy that selects a foreign series.

    shards: those of the policy. Raises QueryFailed and tag_control.NothingSelected.
    """
    names = api.names(*to_text(task.path).split(os.sep))
    if not names:  # no query reaches the bucket
        return {}
    database, policy = names
    passed = task.memo.setdefault("passed", {})
    if "control" not in task.memo:
        task.memo["control"] = _find_control(api, task, database, policy, dirs, shards)
    if V2.applies_to(api.version):
        samples = _sample_from_series(api, database, quote(policy))
    else:
        samples = _sample_from_tag_values(api, database, quote(policy))

    is_large = is_large_policy(dirs, shards)
    examples = {}
    for tag_key, sample in _with_control(samples, task.memo["control"]):
        if tag_key == MEASUREMENT_NAME:
            continue
        for group in _groups_for(sample, is_large):
            group_id = to_native(tag_key + group.condition)
            if group_id in passed:
                continue
            foreign = _foreign_series(api, database, policy, tag_key, group)
            if foreign:
                example = u'the condition {0}{1} selects the series "{2}"'
                examples[to_native(tag_key)] = to_native(example.format(quote(tag_key), group.condition, foreign))
                break
            passed[group_id] = True
            task.step()
    return examples


def _groups_for(sample, is_large):
    # type: (dict[str, set[str]], bool) -> list[Group]
    """Return the groups to query for a tag key, given some of its values by measurement."""
    quotable_values = set()  # type: set[str]
    most_in_one_measurement = 0
    for values in sample.values():
        quotable = {value for value in values if not UNQUOTABLE.search(value)}
        quotable_values.update(quotable)
        most_in_one_measurement = max(most_in_one_measurement, len(quotable))
    if is_large and most_in_one_measurement >= SAMPLED_VALUES:
        return _named_groups(quotable_values)
    return groups(quotable_values)


def is_large_policy(dirs, shards):
    # type: (dict[str, str], list[str]) -> bool
    """Return whether the tags with many values are only sampled in the retention policy with these shards."""
    return sum(index_bytes(dirs, os_path(shard)) or 0 for shard in shards) > SMALL_POLICY


def _find_control(api, task, database, policy, dirs, shards):
    # type: (t.Any, t.Any, str, str, dict[str, str], list[str]) -> dict[str, str]
    """Return the tags of the first control that these shards have, or {}. The task can pause after each shard."""
    tried = task.memo.setdefault("without_control", {})
    for shard in shards:
        if shard in tried:
            continue
        control = tag_control.in_shard(api, database, policy, dirs, shard, task.pace)
        if control:
            return control
        tried[shard] = True
        task.step()
    return {}


def _with_control(samples, control):
    # type: (t.Iterable[Sample], dict[str, str]) -> t.Iterator[Sample]
    """Yield the samples, and then each tag of the control for which the server has listed no value."""
    unlisted = {to_text(tag_key): to_text(value) for tag_key, value in control.items()}
    for tag_key, values in samples:
        if values:
            unlisted.pop(tag_key, None)
        yield tag_key, values
    for tag_key, value in sorted(unlisted.items()):
        yield tag_key, {u"": {value}}


def _foreign_series(api, database, policy, tag_key, group):
    # type: (t.Any, str, str, str, Group) -> t.Optional[str]
    """Return the first series that a group's condition selects although it does not belong to the group, or None."""
    query = tag_control.series_query(policy, tag_key, group.condition)
    for table in api.series(query, database):
        for row in table["values"]:
            series = row[0]
            if not _meets(series, tag_key, group.pattern):
                return series
    return None


def _meets(series, tag_key, pattern):
    # type: (str, str, str) -> bool
    """Return whether a series' value of a tag matches a pattern."""
    _measurement, tags = keys.parse_series(to_bytes(series))
    value = dict(tags).get(to_bytes(tag_key), b"")
    if re.match(pattern, to_text(value)):
        return True
    # The key of a series with a literal backslash is ambiguous, so it passes.
    return bool(LITERAL_BACKSLASH.search(series))


def _sample_from_tag_values(api, database, quoted_policy):
    # type: (t.Any, str, str) -> t.Iterator[Sample]
    """Yield each tag key with some of its values."""
    source = quoted_policy + u"./.*/"
    rows = api.query(u"SHOW TAG KEYS FROM " + source, database)
    tag_keys = {row["tagKey"] for row in rows if not UNQUOTABLE.search(row["tagKey"])}
    for tag_key in tag_keys:
        query = u"SHOW TAG VALUES FROM {0} WITH KEY = {1} LIMIT {2}".format(source, quote(tag_key), SAMPLED_VALUES)
        values = collections.defaultdict(set)  # type: dict[str, set[str]]
        for table in api.series(query, database):
            measurement = table.get("name", u"")
            values[measurement].update(row[1] for row in table["values"])  # the columns are key and value
        yield tag_key, values


def _sample_from_series(api, database, quoted_policy):
    # type: (t.Any, str, str) -> t.Iterator[Sample]
    """Yield the tag keys of some series, each with its values. 2.x lists the tags of the default policy only."""
    values_by_key = collections.defaultdict(dict)  # type: dict[str, dict[str, set[str]]]
    for row in api.stream(u'SHOW SERIES FROM {0}."" LIMIT {1}'.format(quoted_policy, SAMPLED_SERIES), database):
        if u"\\" in row["key"]:
            continue
        measurement, tags = keys.parse_series(to_bytes(row["key"]))
        for name, value in tags:
            by_measurement = values_by_key[to_text(name)]
            by_measurement.setdefault(to_text(measurement), set()).add(to_text(value))
    for tag_key, values in values_by_key.items():
        if not UNQUOTABLE.search(tag_key):
            yield tag_key, values


def _named_groups(sample):
    # type: (set[str]) -> list[Group]
    """Return a group for each of NAMED_VALUES values, which are spread evenly over a larger sample."""
    values = sorted(sample)
    return [_group_of(values[place * len(values) // NAMED_VALUES]) for place in range(NAMED_VALUES)]


def _group_of(value):
    # type: (str) -> Group
    return Group(u"=" + literal(value), re.escape(value) + u"$")


def groups(sample):
    # type: (set[str]) -> list[Group]
    """Return at most GROUPS groups for the values of a tag.

    A few values are queried one by one. More are grouped by the character at the position where the sample varies most.
    The last group then takes all other values, also those that the sample lacks.
    """
    if len(sample) <= GROUPS:
        return [_group_of(value) for value in sorted(sample)]

    characters_by_position = [_letters_and_digits_at(position, sample) for position in range(POSITIONS)]
    characters = max(characters_by_position, key=len)
    position = characters_by_position.index(characters)

    # The characters are dealt out to the groups in turn. The first share gets no class, and so goes to the last group.
    shares = range(1, min(GROUPS, len(characters)))
    classes = [characters[share::GROUPS] for share in shares]
    patterns = [u"(?s)^.{{{0}}}[{1}]".format(position, character_class) for character_class in classes]

    other_character = u"[^{0}]".format(u"".join(classes)) if classes else u"."
    last_pattern = u"(?s)^.{{{0}}}{1}".format(position, other_character)
    if position > 0:  # a value may be too short to have that character
        last_pattern += u"|^.{{1,{0}}}$".format(position)
    patterns.append(last_pattern)
    return [Group(u"=~/{0}/".format(pattern), pattern) for pattern in patterns]


def _letters_and_digits_at(position, values):
    # type: (int, set[str]) -> str
    """Return the ASCII letters and digits that some values have at a position, each once and sorted."""
    characters = u"".join(value[position : position + 1] for value in values)
    return u"".join(sorted(set(re.findall(u"[0-9A-Za-z]", characters))))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies that a condition on a tag selects only series that meet it.

A tsi1 index refers to series by their ids in the series file. If the two get out of step, a tag selects unrelated series. The other
direction, that each series is selected by its own tags, is covered by the queries of each shard.

Each SHOW SERIES visits every measurement in every shard, so the values of a tag key are queried in a few groups that cover them all.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..api.query import UNQUOTABLE, literal, quote
from ..formats import keys

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

GROUPS = 8
SAMPLE, SAMPLED_SERIES = 200, 10000
POSITIONS = 64


def wrong_selections(api, task):
    # type: (Any, Any) -> Dict[str, str]
    """Return an example for each tag key of the task's policy that selects a foreign series. Raises QueryFailed."""
    names = api.names(*to_text(task.path).split(os.sep))
    if not names:
        return {}
    (database, policy), passed, found = names, task.memo.setdefault("passed", {}), {}
    for key, values in (_sample_of_series if api.version >= [2] else _sample)(api, database, quote(policy)):
        sample = {value for value in values if not UNQUOTABLE.search(value)}
        for condition, pattern in [one for one in groups(sample) if to_native(key + one[0]) not in passed]:
            # The empty name stands for all measurements. With /.*/ the server would scan all of them once for each.
            selected = api.series(
                u'SHOW SERIES FROM {0}."" WHERE {1}::tag{2}'.format(quote(policy), quote(key), condition), database
            )
            foreign = next(
                (row[0] for one in selected for row in one["values"] if not _meets(row[0], key, pattern)), None
            )
            if foreign:
                found[to_native(key)] = to_native(
                    u'the condition {0}{1} selects the series "{2}"'.format(quote(key), condition, foreign)
                )
                break
            passed[to_native(key + condition)] = True
            task.step()
    return found


def _sample(api, database, policy):
    # type: (Any, str, str) -> Iterator[Tuple[str, List[str]]]
    """Yield each tag key with some of its values."""
    source = policy + u"./.*/"
    for key in {
        row["tagKey"]
        for row in api.query(u"SHOW TAG KEYS FROM " + source, database)
        if not UNQUOTABLE.search(row["tagKey"])
    }:
        listing = api.series(
            u"SHOW TAG VALUES FROM {0} WITH KEY = {1} LIMIT {2}".format(source, quote(key), SAMPLE), database
        )
        yield key, [row[1] for series in listing for row in series["values"]]


def _sample_of_series(api, database, policy):
    # type: (Any, str, str) -> Iterator[Tuple[str, List[str]]]
    """2.x lists the tags of the default policy only."""
    found = collections.defaultdict(list)  # type: Dict[str, List[str]]
    for row in api.stream(u'SHOW SERIES FROM {0}."" LIMIT {1}'.format(policy, SAMPLED_SERIES), database):
        for key, value in keys.parse_series(to_bytes(row["key"]))[1] if u"\\" not in row["key"] else ():
            found[to_text(key)].append(to_text(value))
    return ((key, values) for key, values in found.items() if not UNQUOTABLE.search(key))


def groups(sample):
    # type: (Set[str]) -> List[Tuple[str, str]]
    """Return conditions in InfluxQL, each with the regular expression that a selected value must match.

    A few values are queried one by one. More are grouped by the character at the position where the sample varies most.
    """
    if len(sample) <= GROUPS:
        return [(u"=" + literal(value), re.escape(value) + u"$") for value in sorted(sample)]
    columns = [
        sorted(set(re.findall(u"[0-9A-Za-z]", u"".join(value[at : at + 1] for value in sample))))
        for at in range(POSITIONS)
    ]
    at = max(range(POSITIONS), key=lambda position: len(columns[position]))
    classes = [u"".join(columns[at][start::GROUPS]) for start in range(1, min(GROUPS, len(columns[at])))]
    patterns = [u"(?s)^.{{{0}}}[{1}]".format(at, characters) for characters in classes]
    rest = u"(?s)^.{{{0}}}{1}".format(at, u"[^{0}]".format(u"".join(classes)) if classes else u".")
    patterns.append(rest + (u"|^.{{1,{0}}}$".format(at) if at else u""))
    return [(u"=~/{0}/".format(pattern), pattern) for pattern in patterns]


def _meets(series, key, pattern):
    # type: (str, str, str) -> bool
    """The key of a series with a literal backslash is ambiguous, so it passes."""
    tags = dict(keys.parse_series(to_bytes(series))[1])
    return bool(re.match(pattern, to_text(tags.get(to_bytes(key), b""))) or re.search(r"\\(?![ ,=])", series))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes the values that continuous queries compute on each side, from different input, during a migration.

Such a value is in the measurement after a query's INTO, and is no older than the start of the migration minus the sum
of the query's periods: EVERY, FOR, and the interval of GROUP BY time(). That is an upper limit for how far back the
query writes. It cannot tell whether a value in that range really came from the query.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..api.durations import NANOSECONDS

_NAME = br'(?:"(?:[^"\\]|\\.)*"|[^\s."]*)'
INTO = re.compile(br" INTO (?:(?:(%s)\.)?(%s)\.)?(%s) FROM " % (_NAME, _NAME, _NAME))
PERIOD = re.compile(br"(?: FOR | EVERY |\btime\()(\d+)(ns|u|ms|s|m|h|d|w)\b")
ANY_MEASUREMENT = b":MEASUREMENT"
"""After INTO, this stands for the name of each measurement that the query reads."""


class Rollups(object):
    """The outputs of a server's continuous queries."""

    def __init__(self, databases, began):
        # type: (t.Iterable[dict[str, t.Any]], int) -> None
        """databases: from the metastore, with queries in the server's formatting. began: the migration's start."""
        self._earliest = {}  # type: dict[tuple[bytes, bytes, bytes], int]
        for database in databases:
            for query in database["continuous_queries"]:
                text = to_bytes(query["query"])
                output = _output(text, database)
                if output is not None:
                    self._earliest[output] = min(began - _reach(text), self._earliest.get(output, began))

    def computes(self, place, measurement, time):
        # type: (t.Any, bytes, int) -> bool
        """Return whether a continuous query can have written this timestamp since the migration started."""
        database = to_bytes(place.database)
        policy = to_bytes(place.policy)
        for name in (measurement, ANY_MEASUREMENT):
            output = (database, policy, name)
            if output in self._earliest and time >= self._earliest[output]:
                return True
        return False


def _output(text, database):
    # type: (bytes, dict[str, t.Any]) -> t.Optional[tuple[bytes, bytes, bytes]]
    """Return the database, policy and measurement that a query of this database writes to; None without INTO."""
    into = INTO.search(text)
    if not into:
        return None
    database_name, policy, measurement = into.groups()
    return (
        _name_or_default(database_name, database["name"]),
        _name_or_default(policy, database["default_policy"]),
        _name_or_default(measurement, ""),
    )


def _name_or_default(name, default):
    # type: (t.Optional[bytes], str) -> bytes
    """Return a name without its quotes, or the default if the query omits it."""
    if not name:
        return to_bytes(default)
    if name.startswith(b'"'):
        return re.sub(br'\\(["\\])', br"\1", name[1:-1])
    return name


def _reach(text):
    # type: (bytes) -> int
    """Return the sum of a query's periods in nanoseconds."""
    total = 0
    for number, unit in PERIOD.findall(text):
        total += int(number) * NANOSECONDS[unit.decode("ascii")]
    return total

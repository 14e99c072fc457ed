# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes the values that continuous queries compute on each side, from different input, during a migration."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_bytes

try:
    from typing import Any, Dict, Iterable, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

_NAME = br'(?:"(?:[^"\\]|\\.)*"|[^\s."]*)'
INTO = re.compile(br" INTO (?:(?:(%s)\.)?(%s)\.)?(%s) FROM " % (_NAME, _NAME, _NAME))
PERIOD = re.compile(br"(?: FOR | EVERY |\btime\()(\d+)(ns|u|ms|s|m|h|d|w)\b")
SECONDS = {b"ns": 1e-9, b"u": 1e-6, b"ms": 1e-3, b"s": 1, b"m": 60, b"h": 3600, b"d": 86400, b"w": 604800}


class Rollups(object):
    """databases: as the metastore has them, with queries in the server's own formatting. began: when the migration started."""

    def __init__(self, databases, began):
        # type: (Iterable[Dict[str, Any]], int) -> None
        self._since = {}  # type: Dict[Tuple[bytes, ...], int]
        for database in databases:
            for text in (to_bytes(query["query"]) for query in database["continuous_queries"]):
                into = INTO.search(text)
                if into:
                    defaults = (database["name"], database["default_policy"], "")
                    output = tuple(
                        _unquote(name) if name else to_bytes(default) for name, default in zip(into.groups(), defaults)
                    )
                    reach = sum(int(int(number) * SECONDS[unit] * 10**9) for number, unit in PERIOD.findall(text))
                    self._since[output] = min(began - reach, self._since.get(output, began))

    def computes(self, place, measurement, time):
        # type: (Any, bytes, int) -> bool
        """Return whether a continuous query can have written this timestamp since the migration started."""
        outputs = [(to_bytes(place.database), to_bytes(place.policy), name) for name in (measurement, b":MEASUREMENT")]
        return any(time >= self._since[output] for output in outputs if output in self._since)


def _unquote(name):
    # type: (bytes) -> bytes
    return re.sub(br'\\(["\\])', br"\1", name[1:-1]) if name.startswith(b'"') else name

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what the migration will meet in the data of InfluxDB 0.7.

Names come from each shard's own index: no query shows a series with a tilde, and "list series" reads only the newest shards.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_text

from ..._host.paths import os_path
from .fingerprint_counts import SECOND, one_of
from .leveldb import keys_from

try:
    from typing import Any, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


COLUMNS, SERIES = b"\xff" * 7 + b"\xfe", b"\xff" * 8
"""The prefixes of the keys database~series~column and database~series (datastore/leveldb_shard_datastore.go in v0.7.3)."""
UNMIGRATABLE = re.compile(r'["\\~]')
"""The migration puts a series name between quotes without escaping it, and cuts names at a tilde."""
LONG_TERM = re.compile(r"[A-Z]")
LEAD = 30
"""Seconds. Points that are dated less far ahead are in the past when the migration starts."""
MOST = 10000


def forecast(client, old_shards, shards, now):
    # type: (Any, List[Found], List[Found], float) -> Found
    """Return the part migration of influxdb_legacy_info. old_shards are those on disk, shards those of the cluster."""
    databases = [to_text(name) for name in client.databases()]
    contents, unmigratable = read_indexes(old_shards, databases)
    return {
        "contents": contents,
        "unmigratable": [
            {"database": database, "series": name}
            for database, name in unmigratable
            if _has_points(client, database, name)
        ],
        "future": _future_points(client, databases, int(now) + LEAD, max([0] + [shard["end"] for shard in shards])),
    }


def read_indexes(old_shards, databases):
    # type: (List[Found], List[str]) -> Tuple[Found, List[Tuple[str, str]]]
    """Return each shard's pairs of database and default space, and database and name of the series that 0.8 does not migrate."""
    contents, unmigratable = {}, set()
    for shard in old_shards:
        keys = keys_from(os_path(shard["path"]), COLUMNS)
        series = {name for name in _names(keys, SERIES) if name[0] in databases}
        pairs = {(database, "long_term" if LONG_TERM.match(name) else "short_term") for database, name in series}
        contents[shard["id"]] = [list(pair) for pair in sorted(pairs)]
        unmigratable |= {name for name in series if UNMIGRATABLE.search(name[1])}
        unmigratable |= _with_tilde_columns(_names(keys, COLUMNS), series)
    return contents, sorted(unmigratable)


def expected_errors(unmigratable):
    # type: (List[Tuple[str, str]]) -> List[str]
    """Return parts of the lines that 0.8 logs for these series. It fails to parse a name, or looks for what it has made of it."""
    misread = [name.partition(u"~")[0].replace(u"\\", u"") for _database, name in unmigratable]
    return [u"Problem migrating series "] + [u"Error looking up fields for {0}: ".format(name) for name in misread]


def _names(keys, prefix):
    # type: (List[bytes], bytes) -> List[Tuple[str, str]]
    """Return the database and the rest of each key."""
    return [
        to_text(key[len(prefix) :], errors="replace").partition(u"~")[::2] for key in keys if key.startswith(prefix)
    ]


def _with_tilde_columns(columns, series):
    # type: (List[Tuple[str, str]], Set[Tuple[str, str]]) -> Set[Tuple[str, str]]
    return {(database, rest.partition(u"~")[0]) for database, rest in columns if rest.count(u"~") > 1} & series


def _has_points(client, database, name):
    # type: (Any, str, str) -> bool
    """A series with a backslash cannot be dropped, only emptied. A tilde hides a series from regular expressions."""
    is_hidden = u"~" in name or not UNMIGRATABLE.search(name)
    return is_hidden or any(
        table["points"] for table in client.query(database, u"select * from {0} limit 1".format(one_of([name])))
    )


def _future_points(client, databases, start, end):
    # type: (Any, List[str], int, int) -> List[Found]
    """The migration's query ends at the present time. start and end are in seconds. Other members return past points instead."""
    statement = u"select * from /.*/ where time > {0}s and time < {1}s limit {2}".format(start, end, MOST)
    found = [
        {
            "database": database,
            "series": table["name"],
            "points": sum(row[0] >= start * SECOND for row in table["points"]),
        }
        for database in (databases if start < end else ())
        for table in client.query(database, statement)
    ]
    return [one for one in found if one["points"]]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules' requests during an upgrade from InfluxDB 0.7 to 0.8, and the test data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import re

try:
    from urllib.parse import quote
except ImportError:  # Python 2.7
    from urllib import quote

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.connection import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.fingerprint import fingerprint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.fingerprint_counts import KEYS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.info import read_legacy
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.shard_space import (
    ShardSpace,
    read_spaces,
)

ADMIN, STRANGER = ("root", "root"), ("stranger", "of nobody")
DAY = 86400
WEEK = 7 * DAY
FIRST = 1400112000
"""2014-05-15T00:00:00Z, with which a shard begins."""
NOW = FIRST + 5 * WEEK
DATABASES = (u"test", u"odd \"n\xe4me\".x", u"empty")

POINTS = (
    # database, series, columns, rows with the time in seconds
    (u"test", u"cpu", (u"host", u"value"), [(FIRST + number * 3600, u"a\xe9\"", number) for number in range(200)]),
    (u"test", u"cpu", (u"idle",), [(FIRST + WEEK, 1.5), (FIRST + 3 * WEEK, 2)]),
    (u"test", u"temp", (u"c",), [(FIRST, 20.5), (FIRST + WEEK, None), (FIRST + WEEK + 1, 21)]),
    (u"test", u"temp", (u"c",), [(FIRST + 2 * WEEK, u"mild")]),
    (u"test", u"Capital.letter", (u"value", u"used.percent"), [(FIRST + number * DAY, 1, 2) for number in range(10)]),
    (
        u"test",
        u"a/b.*[c](d)|$",
        (u"value", u"say \"x\"", u"back\\slash"),
        [(FIRST + 1, 1, 2, 3), (FIRST + 2, 1, None, 3)],
    ),
    (u"test", u"old", (u"value",), [(-WEEK, 1), (-1, 2), (1, 3)]),
    (DATABASES[1], u"\xe9t\xe9 1", (u"v",), [(FIRST, True), (FIRST + 1, False)]),
)
QUERY = u"select * from nothing into copy"
ROWS = {
    u"test": {u"cpu": 201, u"temp": 3, u"Capital.letter": 10, u"a/b.*[c](d)|$": 2, u"old": 3},
    DATABASES[1]: {u"\xe9t\xe9 1": 2},
}


def fill(post):
    """Give a server of 0.7 the data, by a function for a path and what is sent to it."""
    for database in DATABASES:
        post(u"/db", {"name": database})
    post(u"/db/test/users", {"name": u"p\xe4ul", "password": u"of paul"})
    post(u"/cluster_admins", {"name": u"other admin", "password": u"of another"})
    post(u"/db/test/continuous_queries", {"query": QUERY})
    for database, series, columns, rows in POINTS:
        body = [{"name": series, "columns": (u"time",) + columns, "points": rows}]
        post(u"/db/{0}/series?time_precision=s".format(to_text(quote(to_bytes(database), safe=""))), body)


def taken(params, baseline=None):
    """Return a fingerprint, or the result of comparing with one."""
    options = dict(
        params, level="points", bucket="7d", since="", until="", row_budget=1000, baseline=baseline, max_differences=20
    )
    return fingerprint(options, connect(options), lambda: NOW)


def ask_0_7(params, _before, _migrated):
    """0.7.3 with its data."""
    told = {"refused": _refusal(dict(params, username=STRANGER[0], password=STRANGER[1]))}
    told["info"] = _info(params)
    told["fingerprint"] = taken(params)
    told["again"] = taken(params, told["fingerprint"]["fingerprint"])
    return told


def ask_0_8(params, before, migrated):
    """0.8.3 on the directory of 0.7.3: nothing is there, spaces are made, the data is migrated. migrated: waits for the end of that."""
    told = {"refused": _refusal(dict(params, username=STRANGER[0], password=STRANGER[1]))}
    told["unmigrated"] = taken(params, before)
    client = connect(params)
    every = {"regex": u"/.*/", "retention_policy": u"inf", "shard_duration": u"7d"}
    for name, values in (
        (u"short", every),
        (u"long", dict(every, regex=u"/^[A-Z].*/")),
        (u"long", dict(every, shard_duration=u"30d")),
    ):
        ShardSpace(client, list(DATABASES), name).present(values, False, force=True)
    ShardSpace(client, [u"empty"], u"long").absent(False, False)
    told["migrates"] = client.migrate("0s")
    migrated()
    told["idle"] = client.migrate("0s")
    told["spaces"] = read_spaces(client, None, None)
    told["info"] = _info(params)
    told["again"] = taken(params, before)
    return told


def ask_later(params, before, _migrated):
    """0.8.8 on the directory that 0.8.3 migrated."""
    return {"info": _info(params), "again": taken(params, before)}


SESSIONS = collections.OrderedDict([("0.7.3", ask_0_7), ("0.8.3", ask_0_8), ("0.8.8", ask_later)])
"""In this order, each release on the folder that the former one left."""


def _info(params):
    return read_legacy(connect(params), dict(params, gather=["metadata", "shards"]))


def _refusal(params):
    try:
        connect(params).databases()
    except FleetError as error:
        return error.facts["reason"]
    return None


def normal(text):
    """An answer without what differs from one time to the next: ports, names of raft, the order of lists and of columns."""
    text = re.sub(r"127\.0\.0\.1:\d+", "127.0.0.1:1", re.sub(r'(?<=aftName":)"[0-9a-f]+"', '"name"', text))
    try:
        found = json.loads(text, object_pairs_hook=collections.OrderedDict)
    except ValueError:
        return text
    if isinstance(found, list):
        found = [_in_order(one) for one in found]
        found.sort(key=lambda one: json.dumps(one, sort_keys=True))
    return json.dumps(found, ensure_ascii=False, separators=(",", ":"))


def _in_order(table):
    """A table of an answer with its columns by name, after time and sequence_number."""
    names = table.get("columns", [])
    places = sorted(
        range(len(names)), key=lambda place: (names[place] not in KEYS, names[place] != KEYS[0], names[place])
    )
    ordered = {"columns": [names[place] for place in places]}
    ordered["points"] = [[row[place] for place in places] for row in table.get("points", [])]
    return collections.OrderedDict((key, ordered.get(key, table[key])) for key in table)

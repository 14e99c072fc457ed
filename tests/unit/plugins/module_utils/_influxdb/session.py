# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules' requests to InfluxDB 0.10 or later, and a small data set with every edge case encountered."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.client import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.metadata import read_info, read_metadata
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.fingerprint import (
    LEVELS,
    fingerprint,
)

ADMIN, READER = ("admin", "of the administrator"), ("reader", "of a reader")
STRANGER = ("stranger", "of nobody")

ODD = u'odd "name" \xe9.x'
ODD_MEASUREMENT = u"m\xe9\"a\\x'y"
REGEX = u"a.*[b](c)|d$"

SCHEMA = (
    u"CREATE DATABASE metrics",
    u"CREATE DATABASE \"{0}\"".format(ODD.replace(u'"', u'\\"')),
    u"CREATE DATABASE empty",
    u"CREATE DATABASE \"_internal\"",
    u"CREATE RETENTION POLICY keep ON metrics DURATION INF REPLICATION 1 DEFAULT",
    u"CREATE RETENTION POLICY century ON metrics DURATION 5200w REPLICATION 1",
    u"CREATE RETENTION POLICY \"no.shards\" ON metrics DURATION 7d REPLICATION 1",
    u"CREATE USER \"reader\" WITH PASSWORD '{0}'".format(READER[1]),
    u"CREATE USER \"we ird\\\"\xe9\" WITH PASSWORD 'x'",
    u"GRANT READ ON metrics TO reader",
    u"GRANT ALL ON \"{0}\" TO \"we ird\\\"\xe9\"".format(ODD.replace(u'"', u'\\"')),
    u"CREATE CONTINUOUS QUERY cq1 ON metrics BEGIN SELECT mean(value) INTO metrics.keep.cpu_5m FROM metrics.keep.cpu "
    u"GROUP BY time(5m), host END",
    u"CREATE SUBSCRIPTION sub0 ON metrics.keep DESTINATIONS ALL 'udp://127.0.0.1:9'",
)

DAY = 86400
FIRST = 1594598400
"""2020-07-13T00:00:00Z, a Monday, with which a shard group begins."""
WEEKS = (u"2020-07-13T00:00:00Z", u"2020-07-20T00:00:00Z", u"2020-07-27T00:00:00Z")
NOW = FIRST + 16 * DAY + 0.5
"""When the first fingerprint is taken. One point is later."""


def fill(query, write):
    """Give a server the data, by functions for one statement and for lines of one database and policy."""
    # With authentication on, a server without users accepts exactly this statement, and only as its first.
    query(u"CREATE USER {0} WITH PASSWORD '{1}' WITH ALL PRIVILEGES".format(*ADMIN))
    for statement in SCHEMA:
        query(statement)
    for database, policy, series, times in points():
        write(database, policy, u"\n".join(u"{0} {1}".format(series, int(moment * 10**9)) for moment in times))


def points():
    """Database, policy (None for its default), a line of the protocol without a time, and its times in seconds."""
    hours = [FIRST + number * 3600 for number in range(100)]
    later = [FIRST + days * DAY for days in (8, 15, 17)]
    yield u"metrics", u"keep", u'cpu,host=h0 value=1.5,n=1i,b=true,s="}{\xe9"', hours + later
    yield u"metrics", u"keep", u"cpu,host=h1 value=2", hours[:10]
    yield u"metrics", u"keep", u"old v=1", [-DAY, 0, DAY]
    yield u"metrics", u"keep", u"mixed v=1.5", [FIRST, FIRST + 1]
    yield u"metrics", u"keep", u'mixed v="text"', [FIRST + 7 * DAY, FIRST + 7 * DAY + 1, FIRST + 7 * DAY + 2]
    yield u"metrics", u"keep", u"we\\ ird\\,m,tag\\ a=1 fi\\ eld=1,count_n=2", hours[:3]
    yield u"metrics", u"keep", REGEX + u" a.b=1,time.z=2,x/y=3", hours[:4]
    yield u"metrics", u"century", u"cpu,host=h0 extra=1", hours[:5]
    yield ODD, None, ODD_MEASUREMENT + u' v=1,v"q=2,back\\s=3', hours[:6]
    yield u"_internal", None, u"runtime v=1", hours[:7]


BEFORE_1970 = (u"metrics", u"keep", u"1969-12-29T00:00:00Z")
COUNTS = {
    BEFORE_1970: {u"old": {u"v": 3}},
    (u"metrics", u"keep", WEEKS[0]): {
        u"cpu": {u"value": 110, u"n": 100, u"b": 100, u"s": 100},
        u"mixed": {u"v": 2},
        u"we ird,m": {u"fi eld": 3, u"count_n": 3},
        REGEX: {u"a.b": 4, u"time.z": 4, u"x/y": 4},
    },
    (u"metrics", u"keep", WEEKS[1]): {u"cpu": {u"value": 1, u"n": 1, u"b": 1, u"s": 1}, u"mixed": {u"v": 3}},
    (u"metrics", u"keep", WEEKS[2]): {u"cpu": {u"value": 1, u"n": 1, u"b": 1, u"s": 1}},
    (u"metrics", u"century", WEEKS[0]): {u"cpu": {u"extra": 5}},
    (ODD, None, WEEKS[0]): {ODD_MEASUREMENT: {u"v": 6, u'v"q': 6, u"back\\s": 6}},
}
"""Numbers of values by database, policy (None for the one that comes with it) and start of the shard group, measurement and field."""


PROGRAMS = (
    u"influxd version",
    u"influxd backup -host HOST FOLDER/meta",
    u"influxd backup -host HOST FOLDER/backup",
    u"influxd backup -database metrics -host HOST FOLDER/backup",
    u"influxd backup -database nosuch -host HOST FOLDER/none",
    u"influxd backup -portable -host HOST FOLDER/portable",
    u"influxd restore -metadir=FOLDER/new FOLDER/meta",
    u"influxd restore -metadir=FOLDER/new FOLDER/none",
)
"""What the modules run of the package, beside a server with the data: in this order, in an empty folder."""


def ask(params):
    """Send all the modules' requests and return the administrator's results."""
    known = dict(params, username=ADMIN[0], password=ADMIN[1])
    told = {"info": ask_metadata(known)}
    for username, password in ((None, None), READER, STRANGER):
        client = connect(dict(params, username=username, password=password))
        told[username] = read_info(client, [], username is not None)
        told[username]["reason"] = _refusal(client)
    for level in LEVELS:
        options = dict(
            known, level=level, until="", row_budget=1000, baseline=None, max_differences=20, databases=None, samples=0
        )
        options["compare_metadata"] = True
        taken = fingerprint(options, connect(options), lambda: NOW)["fingerprint"]
        told[level] = taken
        told["again " + level] = fingerprint(dict(options, baseline=taken), connect(options), lambda: NOW + DAY)
    return told


def ask_metadata(params):
    """Send the requests of influxdb_info as an administrator."""
    return read_info(connect(params), ["metadata", "shards"], True)


def _refusal(client):
    """Return the reason why a user is denied the metadata."""
    try:
        read_metadata(client)
    except FleetError as error:
        return error.facts["reason"]
    return None

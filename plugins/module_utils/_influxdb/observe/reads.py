# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The reads that InfluxDB 0.10 to 2.x must answer alike after a change: its databases, and a few points of some series.

The series come from the oldest and the newest shard group of several retention policies. Each read names one series,
one field and a closed range of time, so it costs the server almost nothing, and its answer does not depend on later
writes. _service/answers.py compares the answers. Values are stored only as digests.

A request with a "start" asks for its last point in a range that begins there, and so spans shards.

explain() excuses a difference only with evidence: the shard group has expired or was dropped, or the shard's files show
a delete, or they show a write and no point is missing. That evidence is by shard, so a delete of other points in the
same shard excuses a loss too. The request of the list of databases is empty.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError
from ..._service import answers
from ..._service.observer import digest
from ..._version_rules.influxdb import FIRST_READ_ACROSS_SHARDS, RESTART_HIDES_NAMES
from ..api.metadata import INTERNAL
from ..api.query import UNQUOTABLE, QueryFailed, literal, quote
from ..api.timestamps import BILLION, format_time, parse_time
from .shard_activity import ShardFiles

Request = t.Dict[str, t.Any]

MAX_GROUPS = 6
MAX_SERIES = 24
"""In all groups together."""
POINTS_PER_SERIES = 3
MAX_LISTED_MEASUREMENTS = 200
MAX_SEARCHED_MEASUREMENTS = 12
"""So many of a database's listed measurements are searched for points in each group."""
EXPIRY_MARGIN = 600 * BILLION
"""A group that expires within this time is not read."""
DIGEST_LENGTH = 16
OWN_DATABASES = (INTERNAL, "_monitoring", "_tasks")

Group = collections.namedtuple("Group", ["database", "policy", "start", "end", "expiry"])
"""A shard group under the names by which queries reach it. Times are nanoseconds; expiry is None if there is none."""


class InfluxdbReads(answers.Source):
    """The reads of one server.

    directories: the data and the WAL directory, or None if they are unknown.
    has_advanced returns whether the server has the earlier metadata with later changes by clients.
    is_mixed: whether the server is a data node whose peers run another version.
    spans_shards: whether reads over several shard groups are chosen too.
    """

    def __init__(self, api, directories, has_advanced, is_mixed=False, spans_shards=True):
        # type: (t.Any, t.Optional[t.Sequence[str]], t.Callable[[], bool], bool, bool) -> None
        self._spans_shards = spans_shards
        self._is_mixed = is_mixed
        self._api = api
        self._directories = directories
        self._has_advanced = has_advanced
        self._files = None  # type: t.Optional[ShardFiles]

    def choose(self):
        # type: () -> t.Iterator[answers.Read]
        """Yield the list of databases, and then the series. If a group cannot be sampled, raise that at the end."""
        yield answers.Read(answers.DATABASES, "database", {})
        shards = self._shards_by_group()
        groups = answers.spread(_oldest_and_newest(list(shards)), MAX_GROUPS)
        failure = None
        for number, group in enumerate(groups):
            try:
                requests = self._sample(group, number, MAX_SERIES // len(groups))
            except QueryFailed as error:  # as with max-select-series; other groups may still be read
                failure = error
                continue
            for request in requests + self._across_shards(requests[:1], group, list(shards)):
                yield answers.Read(_name(request), "point", dict(request, shards=shards[group], expiry=group.expiry))
        if failure:
            raise failure

    def is_empty(self):
        # type: () -> bool
        """Return whether both the server's list and its directories have only the shards of its own databases."""
        if not self._directories:
            return False
        data_dir, wal_dir = self._directories
        if not os.access(data_dir, os.R_OK):
            return False
        own_shards = set()
        for shard in self._api.shards():
            database, _policy = self._api.names(shard["database"], shard["policy"]) or ("", "")
            if database not in OWN_DATABASES:
                return False
            own_shards.add(str(shard["id"]))
        return own_shards.issuperset(ShardFiles(data_dir, wal_dir).ids())

    def _across_shards(self, requests, group, groups):
        # type: (list[Request], Group, list[Group]) -> list[Request]
        """Return a group's requests with a range from the first group of its policy on, or [] for that group itself."""
        if not self._spans_shards or tuple(self._api.version) < FIRST_READ_ACROSS_SHARDS:
            return []
        start = min(other.start for other in groups if (other.database, other.policy) == (group.database, group.policy))
        if start == group.start:
            return []
        return [dict(request, start=start) for request in requests]

    def _shards_by_group(self):
        # type: () -> dict[Group, list[str]]
        """Return the ids of the shards in each group of the users' databases that a query can name."""
        shards = collections.defaultdict(list)
        for shard in self._api.shards():
            names = self._api.names(shard["database"], shard["policy"])
            if not names:  # a bucket of 2.x without a mapping
                continue
            database, policy = names
            if database in OWN_DATABASES or UNQUOTABLE.search(to_text(database) + to_text(policy)):
                continue
            expiry = parse_time(shard["expiry"]) if shard["expiry"] else None
            group = Group(database, policy, parse_time(shard["start"]), parse_time(shard["end"]), expiry)
            shards[group].append(str(shard["id"]))
        return shards

    def _sample(self, group, number, count):
        # type: (Group, int, int) -> list[Request]
        """Return requests for the first count series of a measurement that has points in a group.

        number: the group's position among the groups, so that each begins its search with another measurement.
        """
        listed = self._api.query(u"SHOW MEASUREMENTS LIMIT {0}".format(MAX_LISTED_MEASUREMENTS), group.database)
        names = [row["name"] for row in listed if self._survives_a_restart(row["name"])]
        measurements = answers.spread(names, MAX_SEARCHED_MEASUREMENTS)
        for measurement in measurements[number:] + measurements[:number]:
            text = u"SELECT * FROM {0} WHERE {1} GROUP BY * LIMIT {2} SLIMIT {3}".format(
                quote(group.policy, measurement), _time_range(group.start, group.end - 1), POINTS_PER_SERIES, count
            )
            requests = []
            for rows in _by_series(self._api.query(text, group.database)):
                request = _request(group, measurement, rows)
                if request:
                    requests.append(request)
            if requests:
                return requests[:count]
        return []

    def _survives_a_restart(self, measurement):
        # type: (str) -> bool
        """Return whether a query can name a measurement, also after a restart."""
        if UNQUOTABLE.search(measurement):
            return False
        # After a restart, early versions hide some, or serve them under an escaped name.
        if RESTART_HIDES_NAMES.applies_to(self._api.version):
            return not any(character in measurement for character in u" ,\\")
        return True

    def ask(self, request):
        # type: (Request) -> dict[str, str]
        """Return the digests of a series' values by time, or for the empty request the names of the databases."""
        if not request:
            names = [row["name"] for row in self._api.query(u"SHOW DATABASES")]
            return {name: "listed" for name in names if name not in OWN_DATABASES}
        tags = {to_text(key): to_text(value) for key, value in request["tags"].items()}
        start = request.get("start", request["first"])  # type: t.Any
        conditions = [_time_range(start, request["last"])]
        conditions += [u"{0} = {1}".format(quote(key), literal(value)) for key, value in sorted(tags.items())]
        text = u'SELECT {0} AS "value" FROM {1} WHERE {2} GROUP BY *'.format(
            quote(request["field"]), quote(request["policy"], request["measurement"]), u" AND ".join(conditions)
        )
        if "start" in request:
            text += u" ORDER BY time DESC LIMIT 1"
        try:
            rows = self._api.query(text, request["database"])
        except QueryFailed as failure:  # the read's name says what was asked
            raise FleetError(failure.error)
        points = {}
        for row in rows:
            # A series with a further tag matches the conditions too.
            if _nonempty(row["_tags"]) == _nonempty(tags) and row["time"] >= request["first"]:
                points[format_time(row["time"])] = value_digest(row["value"])
        return points

    def mark(self, request):
        # type: (Request) -> t.Any
        """Return the file sizes of the group's shards on this host, by id."""
        if not request or not self._directories:
            return {}
        if self._files is None:
            self._files = ShardFiles(*self._directories)
        try:
            sizes = {shard: self._files.sizes(shard) for shard in request["shards"]}
        except OSError as error:
            raise FleetError("a shard was removed meanwhile: {0}".format(error))
        return {shard: files for shard, files in sizes.items() if files is not None}

    def explain(self, recorded, loss):
        # type: (dict[str, t.Any], answers.Loss) -> str
        """Return the cause for which an answer differs."""
        request = recorded["request"]
        if not request:
            was_dropped = not loss.error and self._has_advanced()
            return answers.BY_CLIENT if was_dropped else answers.UNEXPLAINED
        if self._was_dropped(request):
            return answers.BY_CLIENT
        # The mark has only the shards that were on this host.
        was_all_local = len(recorded["mark"]) == len(request["shards"])
        # Observed: InfluxDB Cluster 1.2.0 can fail to read the shards of a 1.1.2 node. The last data node compares all
        # replicas.
        if self._is_mixed and not was_all_local and self._is_listed(request):
            return answers.MIXED_VERSIONS
        if loss.error or not self._directories:
            return answers.UNEXPLAINED
        if self._is_hidden_by_range(request, loss):
            return answers.UNEXPLAINED

        files = ShardFiles(*self._directories)
        activities = [files.activity(shard, sizes) for shard, sizes in recorded["mark"].items()]
        if any(activity.was_deleted_from for activity in activities):
            return answers.BY_CLIENT
        # A write can change a value, but cannot remove a point.
        if not loss.missing and any(activity.was_written for activity in activities):
            return answers.BY_CLIENT
        # The verification of the data covers rewritten files, but not the shards that other hosts had served.
        if was_all_local and any(activity.was_rewritten for activity in activities):
            return answers.NO_TRACE
        return answers.UNEXPLAINED

    def _is_hidden_by_range(self, request, loss):
        # type: (Request, answers.Loss) -> bool
        """Return whether the server has what a read over several shards misses, so that no delete explains it."""
        if "start" not in request or not loss.missing:
            return False
        narrow = {key: value for key, value in request.items() if key not in ("start", "stop")}
        served = set(loss.missing).intersection(self.ask(narrow))
        # A client may have written a deleted point again in the meantime.
        return bool(served) and not served.issubset(self.ask(request))

    def _was_dropped(self, request):
        # type: (Request) -> bool
        """Return whether a read's group has expired, or a client has dropped one of its shards or their name."""
        if has_expired(request):
            return True
        return not self._is_listed(request) and self._has_advanced()

    def _is_listed(self, request):
        # type: (Request) -> bool
        """Return whether the server still lists all shards of a read under its database and policy."""
        listed = set()
        for group, shards in self._shards_by_group().items():
            if to_native(group.database) == request["database"] and to_native(group.policy) == request["policy"]:
                listed.update(shards)
        return listed.issuperset(request["shards"])

    def accepted_by(self, request):
        # type: (Request) -> t.Sequence[str]
        if request:
            return ("trial-loss", "data-damaged")
        return ("trial-loss",)


def has_expired(request):
    # type: (Request) -> bool
    return request["expiry"] is not None and request["expiry"] <= time.time() * BILLION


def _oldest_and_newest(groups):
    # type: (list[Group]) -> list[Group]
    """Return the oldest and the newest group of each policy.

    Those that are about to expire are left out, and so are those made in advance, unless the policy has no others.
    """
    now = int(time.time() * BILLION)
    by_policy = collections.defaultdict(list)
    for group in sorted(groups, key=lambda group: group.start):
        if group.expiry is None or group.expiry > now + EXPIRY_MARGIN:
            by_policy[group.database, group.policy].append(group)
    chosen = []
    for _policy, members in sorted(by_policy.items()):
        begun = [group for group in members if group.start <= now]
        chosen += answers.spread(begun or members, 2)
    return chosen


def _by_series(rows):
    # type: (list[t.Any]) -> list[list[t.Any]]
    """Return the rows of each series, in the server's order."""
    series = collections.OrderedDict()  # type: dict[t.Any, list[t.Any]]
    for row in rows:
        tag_set = tuple(sorted(_nonempty(row["_tags"]).items()))
        series.setdefault(tag_set, []).append(row)
    return list(series.values())


def _request(group, measurement, rows):
    # type: (Group, str, list[t.Any]) -> t.Optional[Request]
    """Return the request for the first field in the rows of a series, or None if InfluxQL cannot name it safely."""
    first_row = rows[0]
    tags = first_row["_tags"] or {}
    columns = [column for column in sorted(first_row) if column not in ("time", "_name", "_tags")]
    fields = [column for column in columns if first_row[column] is not None]
    if not fields:
        return None
    # The versions resolve a name that is both a tag and a field differently.
    if set(tags).intersection(columns):
        return None
    field = fields[0]
    to_quote = [field] + list(tags) + list(tags.values())
    if UNQUOTABLE.search(u"".join(to_quote)):
        return None
    times = [row["time"] for row in rows]
    return {
        "database": group.database,
        "policy": group.policy,
        "measurement": measurement,
        "tags": tags,
        "field": field,
        "first": min(times),
        "last": max(times),
    }


def _name(request):
    # type: (Request) -> str
    """Return the name of a read in messages."""
    policy = quote(request["database"], request["policy"])
    period = format_time(request["first"])
    if "start" in request:
        period = "{0} to {1}".format(format_time(request["start"]), format_time(request["last"]))
    return to_native(
        u"field {0} of {1} in {2} from {3}".format(quote(request["field"]), series_name(request), policy, period)
    )


def series_name(request):
    # type: (Request) -> str
    tags = [u"{0}={1}".format(key, value) for key, value in sorted(_nonempty(request["tags"]).items())]
    return u",".join([request["measurement"]] + tags)


def _nonempty(tags):
    # type: (t.Optional[dict[str, str]]) -> dict[str, str]
    """Return the tags that a series has. GROUP BY * also lists those of other series, as empty."""
    return {key: value for key, value in (tags or {}).items() if value}


def _time_range(first, last):
    # type: (int, int) -> str
    """Return the condition for the times from first to last, inclusive."""
    # The times are text, because versions before 0.13 would round a number to a float.
    return u"time >= '{0}' AND time <= '{1}'".format(format_time(first), format_time(last))


def value_digest(value):
    # type: (t.Any) -> str
    """Return a digest of a field's value, so that users' values stay out of the state directory."""
    if isinstance(value, (bool, type(u""))):
        text = to_text(value)
    else:
        # The versions print the same float as 1e+06 or as 1000000.
        text = u"{0:.17g}".format(float(value))
    return digest(text)[:DIGEST_LENGTH]

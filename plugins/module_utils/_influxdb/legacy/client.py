# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Client for the HTTP API of InfluxDB 0.7 and 0.8. Converts the server's plain-text errors to FleetError."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection
from ..._stdlib import quote
from ..._version_rules.influxdb import LEGACY_SERVER, SHARD_SPACES, V0_7, V0_7_PREFIX
from ..api.live import FINISHES, Kind, kind_of

ARGUMENTS = connection.arguments(8086)

Response = collections.namedtuple("Response", ["code", "text", "version"])
"""code: HTTP status; text: the body; version: the header X-Influxdb-Version, shortened to the number."""

STILL_0_7 = "The server is still InfluxDB 0.7. Check mode assumes that an earlier task installs 0.8"


UNKNOWN_SERIES = re.compile(r"Couldn't (look up columns|find series: )")
"""Prefixes of 0.8's status 400 errors for queries to which 0.7 returns an empty list."""

# Statuses of a migration request, both with the body {}.
ALREADY_RUNNING = 403
BAD_PAUSE = 400

STATEMENTS = (
    Kind("names", r"list (continuous queries$|series\b)", "the names in one database", FINISHES),
    Kind("first rows", r"select \* from /.* limit 1$", "one row of each series", FINISHES),
    Kind("counts", r'select count\("[^"]+"\) from /.*/ where time ', "one number for each series", FINISHES),
    Kind("rows", r"select \* from /\^\(.*\)\$/ where time ", "named series in a time range; see pages.py", FINISHES),
)
"""The statements that a live server may get. The other requests read or change only its metadata, or start a migration.

The server reads one series at a time, but builds the whole response in memory, and never notices a hang-up
(api/http/api.go, AllPointsWriter).
"""

KnownError = collections.namedtuple("KnownError", ["pattern", "reason", "expected", "remedy"])

KNOWN_ERRORS = (
    KnownError(
        pattern=r"^Invalid database/username/password$",
        reason="credentials",
        expected="a cluster administrator",
        remedy="set username and password",
    ),
    KnownError(
        pattern=r"^Invalid username/password$",
        reason="credentials",
        expected="a cluster administrator",
        remedy="correct username and password; users of a database have no access to the cluster",
    ),
    KnownError(
        pattern=r"^Bad (auth header|encoding|auth value)$",
        reason="credentials",
        expected="credentials that this version can parse",
        remedy="use a non-empty user name and password without special characters",
    ),
    KnownError(
        pattern=r"^404 page not found$",
        reason="release",
        expected="a version with this endpoint: shard spaces need 0.8.0, updating them 0.8.2, and the migration 0.8.0 to 0.8.3",
        remedy="check the version, and that host and port are those of the HTTP API",
    ),
    KnownError(
        pattern=r"^Method Not Allowed$",
        reason="server",
        expected="the HTTP API of 0.7 or 0.8",
        remedy="check host and port",
    ),
    KnownError(
        pattern=r"^Database .* doesn't exist",
        reason="database",
        expected="a database of the server",
        remedy="create the database first, or correct its name",
    ),
    KnownError(
        pattern=r"^Field .* doesn't exist in series ",
        reason="column",
        expected="a column that each of the series has",
        remedy="query only the series that have it",
    ),
    KnownError(
        pattern=r"^Shard space .* exists for db ",
        reason="exists",
        expected="no shard space of this name",
        remedy="run again: another client created it in the meantime",
    ),
    KnownError(
        pattern=r"^Shard space must have a name$",
        reason="name",
        expected="a name",
        remedy="set name",
    ),
    KnownError(
        pattern=r"^A regex is required for a shard space$",
        reason="regex",
        expected="a regular expression",
        remedy="set regex, /.*/ for every series",
    ),
    KnownError(
        pattern=r"^Error parsing regex: ",
        reason="regex",
        expected="a regular expression of Go (RE2)",
        remedy="correct regex; look-arounds and backreferences are not supported",
    ),
    KnownError(
        pattern=r"^Rat\.Scan: ",
        reason="duration",
        expected="a number with one of the units u, ms, s, m, h, d, w, y",
        remedy="correct retention_policy or shard_duration",
    ),
    KnownError(
        pattern=r"^(unexpected )?EOF$|^invalid character |^json: ",
        reason="server",
        expected="the body of the request as it was sent",
        remedy="check for a proxy that truncates or changes requests",
    ),
)
"""What the server's error texts mean. The first matching pattern counts."""


class Client(object):
    """Queries one server through a Transport."""

    def __init__(self, transport):
        # type: (t.Any) -> None
        self.url = transport.url
        self._transport = transport
        self._ignores_time = None  # type: t.Optional[bool]
        self._is_cluster = None  # type: t.Optional[bool]

    # Queries

    def version(self):
        # type: () -> str
        """Return the version from the /ping header. No credentials are sent."""
        response = self._transport.send("GET", "/ping", anonymous=True)
        if not response.version:
            raise FleetError(
                "{0} responded with {1}, but without a version".format(self.url, response.code),
                "an InfluxDB server",
                "check host and port",
                reason="server",
            )
        return to_native(response.version)

    def databases(self):
        # type: () -> list[str]
        return _sorted_names(self._get("/db"))

    def cluster_admins(self):
        # type: () -> list[str]
        return _sorted_names(self._get("/cluster_admins"))

    def users(self, database):
        # type: (str) -> list[str]
        return _sorted_names(self._get("/db/{0}/users".format(segment(database))))

    def continuous_queries(self, database):
        # type: (str) -> list[str]
        """Return the sorted query texts."""
        # Their own endpoint was removed in 0.8.4.
        tables = self.query(database, u"list continuous queries")
        return sorted(to_native(text) for text in _column_values(tables, "query"))

    def query(self, database, statement):
        # type: (str, str) -> list[dict[str, t.Any]]
        """Return name, columns and points of each series, with times in microseconds.

        A missing series gives [], as does a missing database on 0.7.
        """
        kind_of(statement, STATEMENTS)
        path = "/db/{0}/series".format(segment(database))
        response = self._transport.send("GET", path, (("q", statement), ("time_precision", "u")))
        if response.code == 400 and UNKNOWN_SERIES.match(response.text):
            return []
        self._check("GET", path, response)
        return self._parsed(path, response.text)

    def series(self, database, regex):
        # type: (str, str) -> list[str]
        """Return the series of 0.8 that the server matches with a regular expression."""
        tables = self.query(database, u"list series {0}".format(regex))
        return [to_text(name) for name in _column_values(tables, "name")]

    def servers(self):
        # type: () -> t.Any
        return self._get("/cluster/servers")

    def is_cluster(self):
        # type: () -> bool
        """Return whether there are several servers. The server is asked only once."""
        if self._is_cluster is None:
            self._is_cluster = len(self.servers()) > 1
        return self._is_cluster

    def shards(self):
        # type: () -> t.Any
        """Return the shards as the server lists them: 0.8 in one list, 0.7 in the lists shortTerm and longTerm."""
        return self._get("/cluster/shards")

    def spaces(self):
        # type: () -> t.Any
        """Return 0.8's shard spaces with the server's field names, in evaluation order."""
        return self._get("/cluster/shard_spaces")

    def ignores_time(self):
        # type: () -> bool
        """Return whether results may exceed a query's time range. The server is asked only once."""
        if self._ignores_time is None:
            # 0.7 sends a query to another member without the range, and gets whole shards.
            self._ignores_time = self.version().startswith(V0_7_PREFIX) and len(self._servers_with_0_7_shards()) > 1
        return self._ignores_time

    def _servers_with_0_7_shards(self):
        # type: () -> set[int]
        server_ids = set()
        for shards in self.shards().values():
            for shard in shards or ():
                server_ids.update(shard["serverIds"])
        return server_ids

    def is_in_sync(self):
        # type: () -> bool
        """Return whether the server has applied every write that it has acknowledged."""
        response = self._transport.send("GET", "/sync")
        return bool(response.code != 500)

    # Changes

    def create_space(self, database, space):
        # type: (str, dict[str, t.Any]) -> None
        self._request("POST", "/cluster/shard_spaces/{0}".format(segment(database)), body=space)

    def change_space(self, database, space):
        # type: (str, dict[str, t.Any]) -> None
        """Replace all fields of an existing space."""
        self._request("POST", _space_path(database, space["name"]), body=space)

    def remove_space(self, database, name):
        # type: (str, str) -> None
        """Remove a space with its data.

        It must exist. Otherwise a server with other spaces in the database crashes, now and at every start.
        """
        self._request("DELETE", _space_path(database, name))

    def migrate(self, pause):
        # type: (str) -> bool
        """Start the migration. Return False if one is already running."""
        response = self._transport.send("POST", "/cluster/migrate_data", (("pause", pause),))
        if response.code == ALREADY_RUNNING:
            return False
        if response.code == BAD_PAUSE and response.text.strip() == u"{}":
            raise FleetError(
                "The server rejects the pause {0}".format(pause),
                "a Go duration, such as 100ms",
                "correct pause",
                reason="pause",
            )
        self._check("POST", "/cluster/migrate_data", response)
        return True

    # Requests

    def _get(self, path):
        # type: (str) -> t.Any
        return self._parsed(path, self._request("GET", path))

    def _parsed(self, path, text):
        # type: (str, str) -> t.Any
        try:
            return json.loads(text)
        except ValueError:
            raise FleetError(
                "{0} responded to GET {1} with invalid JSON: {2!r}".format(self.url, path, to_native(text[:80])),
                "InfluxDB 0.7 or 0.8",
                "check host and port",
                reason="server",
            )

    def _request(self, method, path, body=None):
        # type: (str, str, t.Optional[dict[str, t.Any]]) -> str
        response = self._transport.send(method, path, body=body)
        self._check(method, path, response)
        return response.text

    def _check(self, method, path, response):
        # type: (str, str, Response) -> None
        if not 200 <= response.code < 300:
            raise response_error("{0} {1}".format(method, path), response)


def response_error(request, response):
    # type: (str, Response) -> FleetError
    """Convert an error response to a FleetError."""
    text = to_native(response.text.strip()[:200])
    message = "The server responded with {0} to {1}: {2}".format(response.code, request, text or "nothing")
    for known in KNOWN_ERRORS:
        if re.search(known.pattern, text):
            return FleetError(message, known.expected, known.remedy, reason=known.reason)
    if response.code == 401:
        return FleetError(message, "a cluster administrator", "correct username and password", reason="credentials")
    return FleetError(message, "a successful response", "see the log of the server", reason="server")


def parse_version(version):
    # type: (str) -> tuple[int, ...]
    """Parse 0.8.3 as (0, 8, 3). Return () for anything that is not a version."""
    match = re.match(r"(\d+)\.(\d+)\.(\d+)", version)
    if not match:
        return ()
    return tuple(int(number) for number in match.groups())


def require_legacy(version, oldest=V0_7.series):
    # type: (str, tuple[int, ...]) -> None
    """Reject a server that is older than oldest, or newer than InfluxDB 0.8."""
    numbers = parse_version(version)
    if numbers < oldest or not LEGACY_SERVER.applies_to(numbers):
        raise FleetError(
            "The server is InfluxDB {0}".format(version),
            "InfluxDB 0.8" if SHARD_SPACES.applies_to(oldest) else "InfluxDB 0.7 or 0.8",
            "use influxdb_info for 0.10 and later; 0.7 has no shard spaces",
            reason="release",
            version=version,
        )


def segment(name):
    # type: (str) -> str
    """Quote a name as a path segment. The server decodes a path before splitting it, so a slash cannot be sent."""
    if not name or u"/" in to_text(name):
        raise FleetError(
            "The name {0!r} cannot be used in a URL path".format(to_native(name)),
            "a name that is not empty and has no slash",
            "correct it",
            reason="name",
        )
    return quote(to_bytes(name), safe="")


def _space_path(database, name):
    # type: (str, str) -> str
    return "/cluster/shard_spaces/{0}/{1}".format(segment(database), segment(name))


def _sorted_names(entries):
    # type: (list[dict[str, t.Any]]) -> list[str]
    return sorted(to_native(entry["name"]) for entry in entries)


def _column_values(tables, column):
    # type: (list[dict[str, t.Any]], str) -> list[t.Any]
    """Return one column of every row of a query's result."""
    values = []
    for table in tables:
        values += [row[table["columns"].index(column)] for row in table["points"]]
    return values

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Client for the HTTP API of InfluxDB 0.7 and 0.8. Converts the server's plain-text errors to FleetError."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import re

try:
    from urllib.parse import quote
except ImportError:  # Python 2.7
    from urllib import quote  # type: ignore[attr-defined, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._errors import FleetError
from ..._http import connection

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = connection.arguments(8086)

Response = collections.namedtuple("Response", ["code", "text", "version"])
"""code: HTTP status; text: the body; version: the header X-Influxdb-Version, shortened to the number."""

STILL_0_7 = "The server is still InfluxDB 0.7. Check mode assumes that an earlier task installs 0.8"

HAS_SPACES = (0, 8)
CHANGES_SPACES = (0, 8, 2)
END = (0, 9)

UNKNOWN_SERIES = re.compile(r"Couldn't (look up columns|find series: )")
"""Prefixes of 0.8's status 400 errors for queries to which 0.7 returns an empty list."""

RUNNING, BAD_PAUSE = 403, 400
"""Statuses of a migration request, both with the body {}: already running, and invalid pause."""

KNOWN_ERRORS = (
    (
        r"^Invalid database/username/password$",
        "credentials",
        "a cluster administrator",
        "set username and password",
    ),
    (
        r"^Invalid username/password$",
        "credentials",
        "a cluster administrator",
        "correct username and password; users of a database have no access to the cluster",
    ),
    (
        r"^Bad (auth header|encoding|auth value)$",
        "credentials",
        "credentials that this version can parse",
        "use a non-empty user name and password without special characters",
    ),
    (
        r"^404 page not found$",
        "release",
        "a version with this endpoint: shard spaces need 0.8.0, updating them 0.8.2, and the migration 0.8.0 to 0.8.3",
        "check the version, and that host and port are those of the HTTP API",
    ),
    (
        r"^Method Not Allowed$",
        "server",
        "the HTTP API of 0.7 or 0.8",
        "check host and port",
    ),
    (
        r"^Database .* doesn't exist",
        "database",
        "a database of the server",
        "create the database first, or correct its name",
    ),
    (
        r"^Field .* doesn't exist in series ",
        "column",
        "a column that each of the series has",
        "query only the series that have it",
    ),
    (
        r"^Shard space .* exists for db ",
        "exists",
        "no shard space of this name",
        "run again: another client created it in the meantime",
    ),
    (
        r"^Shard space must have a name$",
        "name",
        "a name",
        "set name",
    ),
    (
        r"^A regex is required for a shard space$",
        "regex",
        "a regular expression",
        "set regex, /.*/ for every series",
    ),
    (
        r"^Error parsing regex: ",
        "regex",
        "a regular expression of Go (RE2)",
        "correct regex; look-arounds and backreferences are not supported",
    ),
    (
        r"^Rat\.Scan: ",
        "duration",
        "a number with one of the units u, ms, s, m, h, d, w, y",
        "correct retention_policy or shard_duration",
    ),
    (
        r"^(unexpected )?EOF$|^invalid character |^json: ",
        "server",
        "the body of the request as it was sent",
        "check for a proxy that truncates or changes requests",
    ),
)
"""Error patterns of the server, each with its reason, expectation and remedy."""


class Client(object):
    """Queries one server through a Transport."""

    def __init__(self, transport):
        # type: (Any) -> None
        self.url = transport.url
        self._transport = transport
        self._ignores_time = None  # type: Optional[bool]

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
        # type: () -> List[str]
        return _names(self._get("/db"))

    def cluster_admins(self):
        # type: () -> List[str]
        return _names(self._get("/cluster_admins"))

    def users(self, database):
        # type: (str) -> List[str]
        return _names(self._get("/db/{0}/users".format(segment(database))))

    def continuous_queries(self, database):
        # type: (str) -> List[str]
        """Return the query texts. Their own endpoint was removed in 0.8.4."""
        tables = self.query(database, u"list continuous queries")
        return sorted(to_native(row[table["columns"].index("query")]) for table in tables for row in table["points"])

    def query(self, database, statement):
        # type: (str, str) -> List[Dict[str, Any]]
        """Return name, columns and points of each series, with times in microseconds.

        A missing series gives [], as does a missing database on 0.7.
        """
        path = "/db/{0}/series".format(segment(database))
        response = self._transport.send("GET", path, (("q", statement), ("time_precision", "u")))
        if response.code == 400 and UNKNOWN_SERIES.match(response.text):
            return []
        self._check("GET", path, response)
        return self._parsed(path, response.text)

    def series(self, database, regex):
        # type: (str, str) -> List[str]
        """Return the series of 0.8 that the server matches with a regular expression."""
        tables = self.query(database, u"list series {0}".format(regex))
        return [to_text(row[table["columns"].index("name")]) for table in tables for row in table["points"]]

    def servers(self):
        # type: () -> Any
        return self._get("/cluster/servers")

    def shards(self):
        # type: () -> Any
        """0.8: a list. 0.7: lists by the names shortTerm and longTerm."""
        return self._get("/cluster/shards")

    def spaces(self):
        # type: () -> Any
        """Return 0.8's shard spaces with the server's field names, in evaluation order."""
        return self._get("/cluster/shard_spaces")

    def ignores_time(self):
        # type: () -> bool
        """Return whether results may exceed a query's time range. 0.7 sends a query to another member without it, and gets whole shards."""
        if self._ignores_time is None:
            terms = self.shards().values() if self.version().startswith("0.7.") else []
            self._ignores_time = (
                len({server for shards in terms for shard in shards or () for server in shard["serverIds"]}) > 1
            )
        return self._ignores_time

    def is_in_sync(self):
        # type: () -> bool
        """Return whether the server has applied every write that it has acknowledged."""
        return bool(self._transport.send("GET", "/sync").code != 500)

    # Changes

    def create_space(self, database, space):
        # type: (str, Dict[str, Any]) -> None
        self._request("POST", "/cluster/shard_spaces/{0}".format(segment(database)), body=space)

    def change_space(self, database, space):
        # type: (str, Dict[str, Any]) -> None
        """The server replaces all fields."""
        self._request("POST", _space_path(database, space["name"]), body=space)

    def remove_space(self, database, name):
        # type: (str, str) -> None
        """The space must exist. Otherwise a server with other spaces in the database crashes, now and at every start."""
        self._request("DELETE", _space_path(database, name))

    def migrate(self, pause):
        # type: (str) -> bool
        """Start the migration. Return False if one is already running."""
        response = self._transport.send("POST", "/cluster/migrate_data", (("pause", pause),))
        if response.code == RUNNING:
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
        # type: (str) -> Any
        return self._parsed(path, self._request("GET", path))

    def _parsed(self, path, text):
        # type: (str, str) -> Any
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
        # type: (str, str, Optional[Dict[str, Any]]) -> str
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
    found = "The server responded with {0} to {1}: {2}".format(response.code, request, text or "nothing")
    for beginning, reason, expected, remedy in KNOWN_ERRORS:
        if re.search(beginning, text):
            return FleetError(found, expected, remedy, reason=reason)
    if response.code == 401:
        return FleetError(found, "a cluster administrator", "correct username and password", reason="credentials")
    return FleetError(found, "a successful response", "see the log of the server", reason="server")


def parse_version(version):
    # type: (str) -> Tuple[int, ...]
    """Parse 0.8.3 as (0, 8, 3). Return () for anything that is not a version."""
    found = re.match(r"(\d+)\.(\d+)\.(\d+)", version)
    return tuple(int(number) for number in found.groups()) if found else ()


def require_legacy(version, oldest=(0, 7)):
    # type: (str, Tuple[int, ...]) -> None
    """Reject a server that is not InfluxDB 0.7 or 0.8."""
    if not oldest <= parse_version(version) < END:
        raise FleetError(
            "The server is InfluxDB {0}".format(version),
            "InfluxDB 0.8" if oldest >= HAS_SPACES else "InfluxDB 0.7 or 0.8",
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


def _names(found):
    # type: (List[Dict[str, Any]]) -> List[str]
    return sorted(to_native(one["name"]) for one in found)

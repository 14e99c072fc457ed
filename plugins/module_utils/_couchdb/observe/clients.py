# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out how clients use a CouchDB node, from its log, or else from its counters.

The log has addresses and users, but neither programs nor ways to log in. Health checks are left out, and so are the
collection's own requests and failed logins. Missing documents, conflicts and most server errors show nothing about a
client, and are left out too.

Where the log is missing, filtered or stale, the result says so, and has the few counters of _stats. The name in a
failed login is reported only if it is known to be a user's, because it may be a password.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._clients import log_tail
from ..._clients.behavior import Call, traits_of
from ..._clients.reader import Reader, log_source
from ..._clients.usage import Tally, new_usage, new_use
from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from ..._stdlib import unquote_plus
from ..._version_rules.couchdb import NODE_PROXY
from ..api.api import url_path
from ..api.transport import MARK
from . import routes, search

LINE = re.compile(
    r"(?:\[\w+\] )?(2\d{3})-(0[1-9]|1[0-2])-(\d\d)T(\d\d):(\d\d):(\d\d)\S* (?:\S+ \S+: )?\S+ <[\d.]+> (\S+) (.*)"
)
"""Year, month, day, hour, minute, second, request id and message. The time is CouchDB's or the journal's, in UTC."""
REQUEST = re.compile(r"\S* (\S+) (\S+) ([A-Z]+) (/\S*) (\d{3}) \w+ \d+$")
"""Address, user, method, target and status of a request to the clustered port."""
NODE_REQUEST = re.compile(r"(\S+) - - [A-Z]+ (/\S*) [23]\d\d$")
"""Address and target of a successful request to the node-local API."""
FAILED_LOGIN = re.compile(r"couch_httpd_auth: Authentication failed for user (.+) from (\S+)$")

# The endpoint and the refusal of a failed login.
LOGIN = "a login"
WRONG_PASSWORD = "wrong password"

MAX_LOOKUPS = 500
"""For so many kinds of failed login, the most frequent first, the user is looked up."""
SHARD_FILE = re.compile(r"[^_].*\.(?P<created>\d+)\.couch$")
"""That of a user's database. The server creates its own without a request."""
LEVELS_WITHOUT_REQUESTS = re.compile(r"warn|err|crit|alert|emerg|none|[4-9]")
FILTERED = "requests are logged only with [log] level = notice or info"

MARKED = re.compile(r"[?&]" + MARK + r" \d{3}\b")
"""Matches the message for a request of the collection."""
# Health checks, and the requests that releases up to 0.4.0 sent without the mark.
OWN_ANONYMOUS = re.compile(r"/(_up)?(\?|$)|/(_all_dbs|_active_tasks)\?limit=1$")
OWN_NODE_LOCAL = re.compile(r"/(_all_dbs$|_?dbs($|/_all_docs\?include_docs=true$)|shards%2F|dbfleet_)")
OWN_AUTHENTICATED = re.compile(
    r"/(_all_dbs(\?limit=\d+)?$|_membership|_scheduler/)"
    r"|/_node/[^/]+($|/(_config(?!/_reload)|_system|_versions|_stats/couchdb|_all_dbs|_dbs|shards|dbfleet_))"
    r"|/[^/]+/(_shards$|_security$|_sync_shards|_all_docs($|\?))|.*" + re.escape(search.QUERY)
)

COUNTERS = {
    "/DB/_purge": "purge_requests",
    "/DB/_partition": r"partition_\w+_requests",
    "/DB/_changes": "clients_requesting_changes",
}
"""By endpoint, the counters of _stats that the collection's requests leave alone."""


def parse(tail, since, own_user, has_node_port):
    # type: (log_tail.Tail, float, t.Optional[str], bool) -> Tally
    """Return the uses in a log since a time. A tail has its newest line first."""
    tally = Tally()
    own_refused_ids = set()
    for line in tail.lines:
        entry = LINE.match(line)
        if not entry:
            continue
        when = calendar.timegm(tuple(int(part) for part in entry.groups()[:6]))
        message = to_native(entry.group(8))
        request = REQUEST.match(message)
        if request:
            tail.note_request(when)
        if when < since:
            if request:
                break
            continue
        request_id = entry.group(7)
        if MARKED.search(message):
            # A failed login is logged before its request, under the same id.
            if request and request.group(5) == "401":
                own_refused_ids.add(request_id)
            continue
        if request_id in own_refused_ids:
            continue
        use = _use(message, own_user, has_node_port)
        if not use:
            continue
        tally.add(when, writes=use["endpoint"] in routes.WRITES, **use)
        if request and not use["refusal"]:
            for trait in _traits(request, use):
                tally.add(when, writes=False, is_trait=True, **dict(use, endpoint=trait))
    return tally


def _traits(request, use):
    # type: (t.Any, dict[str, str]) -> list[str]
    """Return the rows of the behavior table for a match of REQUEST."""
    _address, _user, method, target, status = request.groups()

    def parameter(name):
        # type: (str) -> str
        value = re.search("[?&]" + name + "=([^&]*)", target)
        return str(unquote_plus(value.group(1))) if value else ""

    call = Call(use["endpoint"], method, int(status), use["user"], parameter, statements=(), has_form=False)
    return traits_of(routes.BEHAVIOR, call)


def _use(message, own_user, has_node_port):
    # type: (str, t.Optional[str], bool) -> t.Optional[dict[str, str]]
    """Return endpoint, address, user and refusal as far as a message has them, or None if it shows no client."""
    failure = FAILED_LOGIN.match(message)
    if failure:
        user, address = failure.groups()
        return {"endpoint": LOGIN, "user": user, "address": address, "refusal": WRONG_PASSWORD}

    request = NODE_REQUEST.match(message)
    if request:  # from 3.0, this is the second line of a request to /_node
        address, target = request.groups()
        if not has_node_port or OWN_NODE_LOCAL.match(target):
            return None
        return {"endpoint": routes.NODE_PORT, "address": address}

    request = REQUEST.match(message)
    if not request:
        return None
    address, user, method, target, status = request.groups()
    user = "" if user == "undefined" else unquote_plus(user)
    if method == "OPTIONS" or OWN_ANONYMOUS.match(target):
        return None
    endpoint = routes.endpoint(method, target.partition("?")[0])
    if user == (own_user or "") and (endpoint == routes.DATABASE or OWN_AUTHENTICATED.match(target)):
        return None
    if _is_inconclusive(endpoint, int(status)):
        return None
    refusal = "HTTP " + status if int(status) >= 400 else ""
    return {"endpoint": endpoint, "user": user, "address": address, "refusal": refusal}


def _is_inconclusive(endpoint, status):
    # type: (str, int) -> bool
    """Return whether a status shows neither that a request works nor that it is refused."""
    route = routes.ROUTES[endpoint]
    # Missing documents are normal. But on a route that some version lacks, 404 can be the refusal.
    if status == 404:
        return not route.since and not route.until
    # So are conflicts.
    if status in (409, 412):
        return True
    # So are server errors in maintenance mode. Those of a search count, because it depends on a separate service.
    return status in (500, 503) and not endpoint.endswith(("_search", "_nouveau"))


class CouchdbReader(Reader):
    """settings: the running server's, by section and key. own_user: the administrator that the collection uses."""

    def __init__(self, process, client, settings, own_user):
        # type: (dict[str, t.Any], t.Any, dict[tuple[str, str], str], t.Optional[str]) -> None
        super(CouchdbReader, self).__init__(process)
        self._client = client
        self._settings = settings
        self._own_user = own_user
        # In a larger cluster, clients may stay with a peer.
        self.has_traffic = len(client.membership()["cluster_nodes"]) == 1

    def read(self, since):
        # type: (float) -> dict[str, t.Any]
        """Return the usage since a time: from the log, with the counters if the log does not show all requests."""
        has_node_port = not NODE_PROXY.applies_to(self._client.api())
        log_level = self._settings.get(("log", "level"), "info")
        is_filtered = bool(LEVELS_WITHOUT_REQUESTS.match(log_level))
        self._client.find("/")  # the request that the log must show
        log = self.read_log(
            lambda: self._tail(since), lambda tail: parse(tail, since, self._own_user, has_node_port), is_filtered
        )
        if not log:
            return self._usage_with_counters([], gap="the log is in no readable file or journal")

        uses = self._without_unknown_users(log.tally.uses())
        if is_filtered:
            return self._usage_with_counters(uses, gap=FILTERED)
        if not log.is_current:
            return self._usage_with_counters(uses, gap="{0} lacks the latest requests".format(log.tail.name))
        return new_usage(uses, [log_source(log.tail, since)], log.tally.gaps, self._horizons(log.tail, since))

    def _usage_with_counters(self, uses, gap):
        # type: (list[dict[str, t.Any]], str) -> dict[str, t.Any]
        return new_usage(uses + self.counters(), [self.counter_source()], [gap])

    def _horizons(self, tail, since):
        # type: (log_tail.Tail, float) -> list[dict[str, t.Any]]
        """Return where the log begins, if that is too late to cover the time since then."""
        horizon = tail.horizon(since)
        # A log that is older than the first database covers the node's whole life.
        if horizon and horizon["time"] > self._first_database_time():
            return [horizon]
        return []

    def _tail(self, since):
        # type: (float) -> t.Optional[log_tail.Tail]
        """Return the end of the server's log, or None if it goes to syslog or cannot be found."""
        writer = self._settings.get(("log", "writer"), "stderr")
        if writer == "syslog":
            return None
        path = ""
        if writer == "file":
            path = self._settings.get(("log", "file"), "couch.log")
        return log_tail.of_process(self.pid, since, path, with_times=writer == "journald", seconds=self.read_time)

    def _first_database_time(self):
        # type: () -> float
        """Return when the node's oldest database was created: now if it has none, and 0 if that cannot be read."""
        directory = self._settings.get(("couchdb", "database_dir"), "")
        if not directory:
            return 0
        working_directory = procfs.try_inspect(self.pid, "cwd", os.readlink) or "/"
        database_dir = runtime().layout.host_path(os.path.join(working_directory, directory))
        shards = os.path.join(database_dir, "shards")
        if not os.path.isdir(shards):
            return 0
        errors = []  # type: list[OSError]
        oldest = time.time()
        for _directory, _subdirectories, names in os.walk(shards, onerror=errors.append):
            for name in names:
                shard = SHARD_FILE.match(name)
                if shard:
                    oldest = min(oldest, int(shard.group("created")))
        return 0 if errors else oldest

    def counters(self):
        # type: () -> list[dict[str, t.Any]]
        """Return a use for each endpoint of COUNTERS whose counters are above 0."""
        stats = self._client.find("/_node/_local/_stats/couchdb/httpd?flush=true") or {}
        uses = []
        for endpoint, pattern in sorted(COUNTERS.items()):
            count = sum(stats[key]["value"] for key in stats if re.match(pattern, key))
            if count > 0:
                uses.append(dict(new_use(count, endpoint=endpoint), volume=count))
        return uses

    def _without_unknown_users(self, uses):
        # type: (list[dict[str, t.Any]]) -> list[dict[str, t.Any]]
        """Return the uses without the failed logins of unknown users."""
        # Those cannot be locked out, and the name may be a password.
        known_users = {use["user"] for use in uses if not use["refusal"]}
        known_users.update(key for section, key in self._settings if section == "admins")
        failures = [use for use in uses if use["endpoint"] == LOGIN and use["user"] not in known_users]
        if failures:
            failures.sort(key=lambda use: use["count"], reverse=True)
            names = sorted({use["user"] for use in failures[:MAX_LOOKUPS]})
            known_users.update(self._existing_users(names))
        return [use for use in uses if use["endpoint"] != LOGIN or use["user"] in known_users]

    def _existing_users(self, names):
        # type: (list[str]) -> list[str]
        """Return the names that have a document in the authentication database."""
        database = self._settings.get(("chttpd_auth", "authentication_db"), "_users")
        path = url_path(database, "_all_docs") + "?include_docs=true"
        document_ids = ["org.couchdb.user:" + name for name in names]
        try:
            rows = self._client.request("POST", path, {"keys": document_ids})["rows"]
        except FleetError as error:
            if error.facts.get("reason") == "not-found":  # there are no users but administrators
                return []
            raise
        return [name for name, row in zip(names, rows) if row.get("doc")]

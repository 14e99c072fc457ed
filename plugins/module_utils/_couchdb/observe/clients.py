# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out how clients use a CouchDB node. Its log has addresses and users, but neither programs nor ways to log in."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from ..._clients import log_tail
from ..._clients.behavior import Call, traits_of
from ..._clients.reader import Reader, log_source
from ..._clients.usage import Tally, new_usage, new_use
from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from ..api.api import url_path
from . import routes, search

try:
    from urllib.parse import unquote_plus
except ImportError:  # Python 2.7
    from urllib import unquote_plus  # type: ignore[attr-defined, no-redef]

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LINE = re.compile(
    r"(?:\[\w+\] )?(2\d{3})-(0[1-9]|1[0-2])-(\d\d)T(\d\d):(\d\d):(\d\d)\S* (?:\S+ \S+: )?\S+ <[\d.]+> \S+ (.*)"
)
"""The time is CouchDB's, or else the journal's. Both are UTC."""
REQUEST = re.compile(r"\S* (\S+) (\S+) ([A-Z]+) (/\S*) (\d{3}) \w+ \d+$")
NODE_REQUEST = re.compile(r"(\S+) - - [A-Z]+ (/\S*) [23]\d\d$")
FAILED_LOGIN = re.compile(r"couch_httpd_auth: Authentication failed for user (.+) from (\S+)$")
LOGIN, WRONG_PASSWORD = "a login", "wrong password"
"""The endpoint and the refusal of a failed login."""
MAX_LOOKUPS = 500
SHARD_FILE = re.compile(r"[^_].*\.(?P<created>\d+)\.couch$")
"""That of a user's database. The server creates its own without a request."""
LEVELS_WITHOUT_REQUESTS = re.compile(r"warn|err|crit|alert|emerg|none|[4-9]")

OWN_ANONYMOUS = re.compile(r"/(_up)?(\?|$)|/(_all_dbs|_active_tasks)\?limit=1$")
OWN_NODE_LOCAL = re.compile(r"/(_all_dbs$|_?dbs($|/_all_docs\?include_docs=true$)|shards%2F|dbfleet_)")
OWN_AUTHENTICATED = re.compile(
    r"/(_all_dbs(\?limit=\d+)?$|_membership|_scheduler/)"
    r"|/_node/[^/]+($|/(_config(?!/_reload)|_system|_versions|_stats/couchdb|_all_dbs|_dbs|shards|dbfleet_))"
    r"|/[^/]+/(_shards$|_security$|_sync_shards|_all_docs($|\?))|.*" + re.escape(search.QUERY)
)
"""The requests that the collection sends too, and health checks. The log cannot tell who sent them."""
COUNTERS = {
    "/DB/_purge": "purge_requests",
    "/DB/_partition": r"partition_\w+_requests",
    "/DB/_changes": "clients_requesting_changes",
}
"""Those of _stats that the collection's requests leave alone."""


def parse(tail, since, own_user, has_node_port):
    # type: (log_tail.Tail, float, Optional[str], bool) -> Tally
    """Return the uses in a log since a time."""
    tally = Tally()
    for line in tail.lines:
        entry = LINE.match(line)
        if not entry:
            continue
        when = calendar.timegm(tuple(int(part) for part in entry.groups()[:6]))
        message = to_native(entry.group(7))
        request = REQUEST.match(message)
        if request:
            tail.note_request(when)
        if when < since:
            if request:
                break
            continue
        names = _names(message, own_user, has_node_port)
        if names:
            tally.add(when, names["endpoint"] in routes.WRITES, **names)
        if names and request and not names["refusal"]:
            for trait in _traits(request, names):
                tally.add(when, writes=False, is_trait=True, **dict(names, endpoint=trait))
    return tally


def _traits(request, names):
    # type: (Any, Dict[str, str]) -> List[str]
    """Return the rows of the behavior table for a match of REQUEST."""
    _address, _user, method, target, status = request.groups()

    def parameter(name):
        # type: (str) -> str
        value = re.search("[?&]" + name + "=([^&]*)", target)
        return str(unquote_plus(value.group(1))) if value else ""

    call = Call(names["endpoint"], method, int(status), names["user"], parameter, statements=(), has_form=False)
    return traits_of(routes.BEHAVIOR, call)


def _names(message, own_user, has_node_port):
    # type: (str, Optional[str], bool) -> Optional[Dict[str, str]]
    """Return the names of the use that a message shows, or None if it shows no client."""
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
    """Missing documents and conflicts are normal, and so are server errors in maintenance mode."""
    route = routes.ROUTES[endpoint]
    if status == 404:
        return not (route.since or route.until)
    return status in (409, 412) or (status in (500, 503) and not endpoint.endswith(("_search", "_nouveau")))


class CouchdbReader(Reader):
    """settings: those of the running server, by section and key. own_user: the administrator that the collection uses."""

    def __init__(self, process, client, settings, own_user):
        # type: (Dict[str, Any], Any, Dict[Tuple[str, str], str], Optional[str]) -> None
        super(CouchdbReader, self).__init__(process)
        self._client, self._settings, self._own_user = client, settings, own_user
        self.has_traffic = len(client.membership()["cluster_nodes"]) == 1  # otherwise clients may stay with a peer

    def read(self, since):
        # type: (float) -> Dict[str, Any]
        has_node_port = self._client.api() < (3, 0)
        is_filtered = bool(LEVELS_WITHOUT_REQUESTS.match(self._settings.get(("log", "level"), "info")))
        self._client.find("/")  # the request that the log must show
        log = self.read_log(
            lambda: self._tail(since), lambda tail: parse(tail, since, self._own_user, has_node_port), is_filtered
        )
        if not log:
            return new_usage(self.counters(), [self.counter_source()], ["the log is in no readable file or journal"])

        uses = self._without_strangers(log.tally.uses())
        if is_filtered:
            gap = "requests are logged only with [log] level = notice or info"
        elif not log.is_current:
            gap = "{0} lacks the latest requests".format(log.tail.name)
        else:
            return new_usage(uses, [log_source(log.tail, since)], log.tally.gaps, self._horizons(log.tail, since))
        return new_usage(uses + self.counters(), [self.counter_source()], [gap])

    def _horizons(self, tail, since):
        # type: (log_tail.Tail, float) -> List[Dict[str, Any]]
        horizon = tail.horizon(since)
        if horizon and horizon["time"] > self._first_database():
            return [horizon]
        return []

    def _tail(self, since):
        # type: (float) -> Optional[log_tail.Tail]
        writer = self._settings.get(("log", "writer"), "stderr")
        if writer == "syslog":
            return None
        path = self._settings.get(("log", "file"), "couch.log") if writer == "file" else ""
        return log_tail.of_process(self.pid, since, path, with_times=writer == "journald", seconds=self.read_time)

    def _first_database(self):
        # type: () -> float
        """Return when the node's oldest database was created: now if it has none, and 0 if that cannot be read.

        A log that is older than that covers the node's whole life.
        """
        directory = self._settings.get(("couchdb", "database_dir"), "")
        if not directory:
            return 0
        working_directory = procfs.try_inspect(self.pid, "cwd", os.readlink) or "/"
        shards = os.path.join(runtime().layout.host_path(os.path.join(working_directory, directory)), "shards")
        if not os.path.isdir(shards):
            return 0
        errors = []  # type: List[OSError]
        oldest = time.time()
        for _directory, _subdirectories, names in os.walk(shards, onerror=errors.append):
            for name in names:
                shard = SHARD_FILE.match(name)
                if shard:
                    oldest = min(oldest, int(shard.group("created")))
        return 0 if errors else oldest

    def counters(self):
        # type: () -> List[Dict[str, Any]]
        stats = self._client.find("/_node/_local/_stats/couchdb/httpd?flush=true") or {}
        uses = []
        for endpoint, pattern in sorted(COUNTERS.items()):
            count = sum(stats[key]["value"] for key in stats if re.match(pattern, key))
            if count > 0:
                uses.append(dict(new_use(count, endpoint=endpoint), volume=count))
        return uses

    def _without_strangers(self, uses):
        # type: (List[Dict[str, Any]]) -> List[Dict[str, Any]]
        """Return the uses without the failed logins of unknown users. They cannot be locked out, and the name may be a password."""
        known = {use["user"] for use in uses if not use["refusal"]}
        known.update(key for section, key in self._settings if section == "admins")
        failures = [use for use in uses if use["endpoint"] == LOGIN and use["user"] not in known]
        if failures:
            failures.sort(key=lambda use: -use["count"])
            known.update(self._existing(sorted({use["user"] for use in failures[:MAX_LOOKUPS]})))
        return [use for use in uses if use["endpoint"] != LOGIN or use["user"] in known]

    def _existing(self, names):
        # type: (List[str]) -> List[str]
        path = (
            url_path(self._settings.get(("chttpd_auth", "authentication_db"), "_users"), "_all_docs")
            + "?include_docs=true"
        )
        try:
            rows = self._client.request("POST", path, {"keys": ["org.couchdb.user:" + name for name in names]})["rows"]
        except FleetError as error:
            if error.facts.get("reason") == "not-found":  # there are no users but administrators
                return []
            raise
        return [name for name, row in zip(names, rows) if row.get("doc")]

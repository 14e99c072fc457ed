# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes replication jobs start again from the beginning, and waits for them.

A running job keeps its position in memory, and writes a deleted checkpoint again. But the headers of its endpoints are
a part of its id (couch_replicator_ids.erl). So one write of a header to its document replaces it with a job that has
no checkpoint on either side. The job is never paused, and a repeated write changes nothing.

A job's document and the server's error texts can contain credentials. Only addresses and keywords leave this file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._version_rules.couchdb import JOB_STATISTICS, SCHEDULER
from ..api import names, paging
from ..api.api import url_path
from ..api.database_api import NO_LIMIT

try:
    from urllib.parse import unquote
except ImportError:  # Python 2.7
    from urllib import unquote  # type: ignore[attr-defined, no-redef]

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    from ..api.client import Client  # noqa: F401

    Json = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

HEADER = "X-Dbfleet-Restore"
SIDES = ("source", "target")
URL = re.compile(r"(?is)(?P<scheme>https?)://(.*@)?(?P<host>[^/?#]*)(?P<path>[^?#]*)")
"""All before the last @ counts as the login, even if a password has characters that should be escaped."""
DEFAULT_PORTS = {"http": ":80", "https": ":443"}
ERROR = re.compile(r"db_not_found|unauthorized|forbidden|nxdomain|econnrefused|conn_failed|tls_alert|timeout")
POLL = 1.0
SHORT_ID = 8
"""The characters of a job's id that identify it in a command."""


def origin(url):
    # type: (str) -> str
    """Return the scheme, host and port of a URL, or "" for a database name, which CouchDB 2 accepts as an endpoint."""
    parts = URL.match(url)
    if not parts:
        return ""
    scheme = parts.group("scheme").lower()
    host = re.sub(DEFAULT_PORTS[scheme] + "$", "", parts.group("host").lower())
    return u"{0}://{1}".format(scheme, host)


class Endpoint(object):
    """The source or target of a job. address has no login and no query."""

    def __init__(self, definition):
        # type: (Any) -> None
        url = to_text(definition.get("url") if isinstance(definition, dict) else definition)
        self.origin = origin(url)
        parts = URL.match(url)
        path = parts.group("path").rstrip("/") if parts else url.rpartition("@")[2]
        self.address = self.origin + path
        self.database = to_text(unquote(to_native(path.rpartition("/")[2]))) if parts else path


class Job(object):
    """A replication document that has neither completed nor failed."""

    def __init__(self, database, document, entry):
        # type: (str, Json, Json) -> None
        self.database = database
        self.document_id = document["_id"]
        self.name = u"{0}/{1}".format(database, self.document_id)
        self.endpoints = [Endpoint(document[side]) for side in SIDES]
        self.id = _base_id(entry)
        """The name of its checkpoints, or "" before its start."""
        self.replaced_id = ""
        self._document = document

    @property
    def is_internal(self):
        # type: () -> bool
        """Whether both ends are on one server, so that a restore leaves them in step."""
        source, target = self.endpoints
        return source.origin == target.origin

    def describe(self):
        # type: () -> Json
        source, target = self.endpoints
        return {"name": self.name, "source": source.address, "target": target.address}

    def has_mark(self, mark):
        # type: (str) -> bool
        return _marked(self._document, mark) == self._document

    def restart(self, client, mark):
        # type: (Client, str) -> None
        document = client.document(self.database, self.document_id)
        if document is None:
            return
        # With [replicator] update_docs, the server adds members that no client may write.
        members = {name: value for name, value in document.items() if not name.startswith("_replication_")}
        client.save(self.database, _marked(members, mark))
        self.replaced_id = self.id


def _marked(document, mark):
    # type: (Json, str) -> Json
    """Return a replication document with the header on its first endpoint that is a URL."""
    for side in SIDES:
        endpoint = document[side]
        if not Endpoint(endpoint).origin:
            continue
        if not isinstance(endpoint, dict):
            endpoint = {"url": endpoint}
        headers = dict(endpoint.get("headers") or {})
        headers[HEADER] = mark
        return dict(document, **{side: dict(endpoint, headers=headers)})
    return document


def _base_id(entry):
    # type: (Json) -> str
    return (entry.get("id") or "").partition("+")[0]


def _entries(client, database):
    # type: (Client, str) -> Dict[str, Json]
    """Return what the scheduler reports for a replicator database, by document id."""
    if not SCHEDULER.applies_to(client.api()):
        return {}
    response = client.find(url_path("_scheduler", "docs", database) + "?limit={0}".format(NO_LIMIT)) or {}
    return {entry["doc_id"]: entry for entry in response.get("docs", ())}


def read(client, databases):
    # type: (Client, List[str]) -> List[Job]
    """Return the jobs of a server that has these databases."""
    found = []
    for database in filter(names.is_replicator, databases):
        entries = _entries(client, database)
        for document in paging.documents(client, database):
            has_ended = document.get("_replication_state") in ("completed", "failed")
            if not has_ended and all(document.get(side) for side in SIDES):
                found.append(Job(database, document, entries.get(document["_id"], {})))
    return found


def wait(client, jobs, until_caught_up, pause):
    # type: (Client, List[Job], bool, Callable[[], bool]) -> List[Json]
    """Wait until the jobs have connected or caught up, or until pause() returns False. Return those with a problem."""
    if not SCHEDULER.applies_to(client.api()):
        return []
    while True:
        entries = {database: _entries(client, database) for database in {job.database for job in jobs}}
        problems = []
        for job in jobs:
            entry = entries[job.database].get(job.document_id, {})
            if job.replaced_id and _base_id(entry) == job.replaced_id:
                entry = {}
            outcome = _outcome(entry, until_caught_up, JOB_STATISTICS.applies_to(client.api()))
            if outcome["problem"]:
                problems.append(dict(job.describe(), **outcome))
        is_waiting = any(not job["is_done"] and not job["error"] for job in problems)
        if not is_waiting or not pause():
            return problems


def _outcome(entry, until_caught_up, has_statistics):
    # type: (Json, bool, bool) -> Json
    """Return a job's problem or "", the keyword of its error or "", and whether it has come as far as required."""
    state = entry.get("state")
    info = entry.get("info") or {}
    if state in ("crashing", "error", "failed"):
        keyword = ERROR.search(json.dumps(info))
        error = keyword.group() if keyword else "an error"
        return {"problem": "fails with " + error, "error": error, "is_done": False}
    has_started = state == "completed" or (state == "running" and (info or not has_statistics))
    if not has_started:
        return {"problem": "has not started yet", "error": "", "is_done": False}
    if until_caught_up and state == "running" and info.get("changes_pending"):
        return {"problem": "is still catching up", "error": "", "is_done": False}
    problem = ""
    if info.get("doc_write_failures"):
        problem = "had {0} of its documents rejected by the target".format(info["doc_write_failures"])
    return {"problem": problem, "error": "", "is_done": True}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads replication jobs, and makes them start again from the beginning.

A running job keeps its position in memory, and writes a deleted checkpoint again. But the headers of its endpoints are
a part of its id (couch_replicator_ids.erl). So one write of a header to its document replaces it with a job that has
no checkpoint on either side. The job is never paused, and a repeated write changes nothing.

A job's document can contain credentials. Only addresses leave this file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t
from ..._stdlib import unquote
from ..._version_rules.couchdb import SCHEDULER
from ..api import names, paging
from ..api.client import Client  # noqa: F401

Json = t.Dict[str, t.Any]

HEADER = "X-Dbfleet-Restore"
SIDES = ("source", "target")
URL = re.compile(r"(?is)(?P<scheme>https?)://(.*@)?(?P<host>[^/?#]*)(?P<path>[^?#]*)")
"""All before the last @ counts as the login, even if a password has characters that should be escaped."""
DEFAULT_PORTS = {"http": ":80", "https": ":443"}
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
        # type: (t.Any) -> None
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
        self.id = base_id(entry)
        """The name of its checkpoints, or "" before its start."""
        self.replaced_id = ""
        self._document = document

    @property
    def is_internal(self):
        # type: () -> bool
        """Whether both ends are on one server or cluster, so that no peer is concerned."""
        source, target = self.endpoints
        return source.origin == target.origin

    @property
    def is_filtered(self):
        # type: () -> bool
        return any(self._document.get(key) for key in ("filter", "selector", "doc_ids"))

    @property
    def skips_beginning(self):
        # type: () -> bool
        """Whether its document makes it start at a later sequence, even without a checkpoint."""
        return self._document.get("since_seq") not in (None, 0, "0")

    def describe(self):
        # type: () -> Json
        source, target = self.endpoints
        return {"name": self.name, "source": source.address, "target": target.address}

    def has_mark(self, mark):
        # type: (str) -> bool
        return _marked(self._document, mark) == self._document

    def restart(self, client, mark):
        # type: (Client, str) -> bool
        """Return False if the job's document has been deleted."""
        document = client.document(self.database, self.document_id)
        if document is None:
            return False
        # With [replicator] update_docs, the server adds members that no client may write.
        members = {name: value for name, value in document.items() if not name.startswith("_replication_")}
        client.save(self.database, _marked(members, mark))
        self.replaced_id = self.id
        return True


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


def base_id(entry):
    # type: (Json) -> str
    """Return the id in a scheduler's entry without its options, or "" before the job's start."""
    return (entry.get("id") or "").partition("+")[0]


def read(client, databases):
    # type: (Client, list[str]) -> list[Job]
    """Return the jobs of a server that has these databases."""
    found = []
    for database in filter(names.is_replicator, databases):
        entries = {}
        if SCHEDULER.applies_to(client.api()):
            entries = client.replications(database)
        for document in paging.documents(client, database):
            has_ended = document.get("_replication_state") in ("completed", "failed")
            if not has_ended and all(document.get(side) for side in SIDES):
                found.append(Job(database, document, entries.get(document["_id"], {})))
    return found

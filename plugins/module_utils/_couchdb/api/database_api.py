# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""CouchDB's endpoints for databases, documents and replication jobs."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.couchdb import DBS_INFO
from .api import Api, url_path, url_value
from .transport import RETRY_PAUSE

SEQ_INTERVAL = 1000
"""Rows of a changes feed per sequence, which is the most expensive part of a row in a cluster. CouchDB 1 ignores it."""
NO_LIMIT = 2**31 - 1
DBS_INFO_BATCH = 100
"""The default of max_db_number_for_dbs_info_req."""
IDS_PER_REQUEST = 1000
NOT_FOUND_ATTEMPTS = 5
"""Reads of a database that is listed and not found, as it is while the members create or delete it in turn."""
ALL_REPLICAS = 99
"""A read quorum, which the server caps at the number of replicas."""

IndexState = collections.namedtuple("IndexState", ["sequence", "lag", "waiting"])
"""The changes that an index has and lacks, and the queries that wait for it. None: the server does not report it."""


def document_path(database, name, *segments):
    # type: (str, str, str) -> str
    """Return the path of a document, or of something below it, such as an attachment."""
    # CouchDB redirects if the slash after _design is escaped.
    if name.startswith(("_design/", "_local/")):
        prefix, rest = name.split("/", 1)
        return url_path(database, prefix, rest, *segments)
    return url_path(database, name, *segments)


class DatabaseApi(Api):
    """The part of the client that also works through a load balancer."""

    def all_dbs(self):
        # type: () -> list[str]
        names = self._get("_all_dbs")
        with self._parsing("GET /_all_dbs"):
            if not isinstance(names, list):
                raise ValueError("no list of databases")
        return names

    def database(self, database):
        # type: (str) -> dict[str, t.Any]
        """Return a database's info: document counts, sizes and sequences."""
        return self._get(database)

    def databases(self, names):
        # type: (list[str]) -> dict[str, dict[str, t.Any]]
        """Return the info of several databases by name, without those that no longer exist."""
        bulk_infos = self.bulk_info(names)
        infos = {}
        for name in names:
            # _dbs_info also reports not_found for a database that is briefly unreadable, so that is requested again.
            info = bulk_infos.get(name) or self.info_unless_deleted(name)
            if info is not None:
                infos[name] = info
        return infos

    def info_unless_deleted(self, database):
        # type: (str) -> t.Optional[dict[str, t.Any]]
        """Return a database's info, or None if the server no longer lists it."""
        for _attempt in range(NOT_FOUND_ATTEMPTS):
            info = self.find(url_path(database))
            if info is not None or database not in self.all_dbs():
                return info
            self._pause(RETRY_PAUSE)
        return self.database(database)

    def bulk_info(self, names):
        # type: (list[str]) -> dict[str, dict[str, t.Any]]
        """Return by name the infos that _dbs_info has. The batch is halved until the server accepts it."""
        if not DBS_INFO.applies_to(self.api()):
            return {}
        rows = []  # type: list[dict[str, t.Any]]
        start = 0
        batch_size = DBS_INFO_BATCH
        while batch_size and start < len(names):
            try:
                rows += self.request("POST", "/_dbs_info", {"keys": names[start : start + batch_size]})
                start += batch_size
            except FleetError as error:
                if "too_many_keys" not in str(error):
                    raise
                batch_size //= 2
        with self._parsing("POST /_dbs_info"):
            return {row["key"]: row["info"] for row in rows if "info" in row}

    def address(self, database):
        # type: (str) -> str
        """Return the URL of a database."""
        return self.url + url_path(database)

    def is_admin(self):
        # type: () -> bool
        """Return whether the user is a server administrator."""
        with self._parsing("the request for the user"):
            return "_admin" in self._get("_session")["userCtx"]["roles"]

    def security(self, database):
        # type: (str) -> dict[str, t.Any]
        return self._get(database, "_security")

    def set_security(self, database, security):
        # type: (str, dict[str, t.Any]) -> None
        self.request("PUT", url_path(database, "_security"), security)

    def changes(self, database, since):
        # type: (str, t.Any) -> t.Any
        """Return the changes feed after a sequence as a stream: each document once, with all leaf revisions."""
        query = "?style=all_docs&seq_interval={0}&since={1}".format(SEQ_INTERVAL, _encoded_sequence(since))
        return self.stream(url_path(database, "_changes") + query)

    def documents(self, database, names, option=None):
        # type: (str, list[str], t.Optional[str]) -> dict[str, dict[str, t.Any]]
        """Return the live documents among names, by id. option is a flag to set, such as conflicts or attachments."""
        query = "?include_docs=true"
        if option:
            query += "&{0}=true".format(option)
        path = url_path(database, "_all_docs") + query
        rows = []  # type: list[dict[str, t.Any]]
        with self._parsing("the request for documents"):
            for start in range(0, len(names), IDS_PER_REQUEST):
                rows += self.request("POST", path, {"keys": names[start : start + IDS_PER_REQUEST]})["rows"]
            return {row["id"]: row["doc"] for row in rows if row.get("doc")}

    def write(self, database, documents, new_edits=True):
        # type: (str, list[dict[str, t.Any]], bool) -> None
        """Write documents in one request, and fail if any is rejected. Without new_edits, they keep their revisions."""
        results = self.request("POST", url_path(database, "_bulk_docs"), {"docs": documents, "new_edits": new_edits})
        for result in results:
            if "error" in result:
                detail = json.dumps([result.get("id", "")[:80], result["error"], result.get("reason")])
                raise FleetError("{0} rejected a document: {1}".format(self.address(database), detail), reason="server")

    def unknown(self, database, revisions):
        # type: (str, dict[str, list[str]]) -> list[str]
        """Return the ids for which the database lacks a given revision, both as a leaf and as an ancestor."""
        path = url_path(database, "_revs_diff")
        names = sorted(revisions)
        lacking = []  # type: list[str]
        for start in range(0, len(names), IDS_PER_REQUEST):
            batch = {name: revisions[name] for name in names[start : start + IDS_PER_REQUEST]}
            lacking += self.request("POST", path, batch)  # the keys of the response
        return lacking

    def names(self, database):
        # type: (str) -> list[str]
        """Return all ids of a small database, or none if it does not exist."""
        with self._parsing("the request for document ids"):
            listing = self.find(url_path(database, "_all_docs"))
            if not listing:
                return []
            listed = [row["id"] for row in listing["rows"]]
        # The listing comes from one replica, which can lag behind a deletion. A lookup by keys reads a quorum.
        return sorted(self.documents(database, listed))

    def designs(self, database):
        # type: (str) -> dict[str, dict[str, t.Any]]
        """Return the design documents by id."""
        query = "?include_docs=true&startkey=%22_design/%22&endkey=%22_design0%22"
        with self._parsing("the request for design documents"):
            rows = self.request("GET", url_path(database, "_all_docs") + query)["rows"]
            return {row["id"]: row["doc"] for row in rows}

    def index_state(self, database, design):
        # type: (str, str) -> IndexState
        """Return how far a design document's views are built. This starts no build."""
        with self._parsing("the request for views"):
            info = self._get(database, "_design", design[len("_design/") :], "_info")["view_index"]
            updates_pending = info.get("updates_pending") or {}
            return IndexState(info.get("update_seq"), updates_pending.get("total"), info.get("waiting_clients"))

    def pending(self, database, since):
        # type: (str, t.Any) -> t.Optional[int]
        """Return how many documents changed after a sequence; None if some did and CouchDB 1 cannot count them."""
        with self._parsing("the request for pending changes"):
            query = "?limit=0&since={0}".format(_encoded_sequence(since))
            feed = self.request("GET", url_path(database, "_changes") + query)
            # Some versions treat limit=0 as 1.
            returned = len(feed["results"])
            if "pending" in feed:
                return returned + feed["pending"]
            if returned:
                return None
            return 0

    def document(self, database, name):
        # type: (str, str) -> t.Optional[dict[str, t.Any]]
        """Return a document, or None if it does not exist."""
        return self.find(document_path(database, name))

    def save(self, database, document):
        # type: (str, dict[str, t.Any]) -> None
        self.request("PUT", url_path(database, document["_id"]), document)

    def remove(self, database, document):
        # type: (str, dict[str, t.Any]) -> None
        self.request("DELETE", "{0}?rev={1}".format(url_path(database, document["_id"]), document["_rev"]))

    def replications(self, database="_replicator"):
        # type: (str) -> dict[str, dict[str, t.Any]]
        """Return the scheduler's status of each document in a replicator database, by id. Requires SCHEDULER."""
        path = url_path("_scheduler", "docs", database) + "?limit={0}".format(NO_LIMIT)
        with self._parsing("the request for replications"):
            response = self.find(path)
            if response is None:  # the database does not exist
                return {}
            return {entry["doc_id"]: entry for entry in response["docs"]}

    def scheduled_jobs(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the scheduler's jobs, also those without a document. Requires SCHEDULER."""
        with self._parsing("the request for replication jobs"):
            return self.request("GET", "/_scheduler/jobs?limit={0}".format(NO_LIMIT))["jobs"]

    def replication(self, name):
        # type: (str) -> t.Optional[dict[str, t.Any]]
        """Return the scheduler's status of one replication document, or None while it has none."""
        try:
            return self.find(url_path("_scheduler", "docs", "_replicator", name))
        except FleetError as error:
            # This is the response between two states (apache/couchdb#1000, up to 3.5.1).
            if error.facts.get("http_status") == 500 and "function_clause" in str(error):
                return None
            raise


def _encoded_sequence(sequence):
    # type: (t.Any) -> str
    """Encode a sequence for a URL."""
    if isinstance(sequence, (str, type(u""))):
        return url_value(sequence)
    # CouchDB 1 uses numbers, and old Cloudant uses lists.
    return url_value(json.dumps(sequence))

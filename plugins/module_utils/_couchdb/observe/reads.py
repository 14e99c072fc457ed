# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The reads that CouchDB and Cloudant Local must answer alike after a change.

One read lists the first databases. The others fetch the revisions of known documents in a few of them. A difference is
excused only with evidence of a client's change, which comes from the API too: a later revision, a former revision that
the database still knows, a higher count of purges, or the shard map.

Versions before 3.0 do not expose the shard map on the clients' port, so a database that is deleted there counts as a
difference. Any purge excuses all of a database's documents in the read. The content of documents is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.store import native
from ..._service import answers
from ..._version_rules.couchdb import NODE_PROXY
from ..api.api import url_path
from ..api.names import is_cluster_local

Request = t.Dict[str, t.Any]

LISTED = 1000
"""So many databases are compared."""
LISTED_WITH_NEW = 5 * LISTED
"""So many are requested for the comparison, because clients may create more."""
DATABASES = 6
"""In so many databases, documents are read."""
DOCUMENTS = 4
"""So many documents are read from each end of a database."""
DELETED = "deleted"
"""The incarnation of a database that has a tombstone in the shard map."""


class CouchdbReads(answers.Source):
    """A request is {"last": NAME} for the databases up to that one, or {"database": NAME, "ids": [...]}."""

    def __init__(self, client):
        # type: (t.Any) -> None
        self._client = client

    def choose(self):
        # type: () -> t.Iterator[answers.Read]
        """Yield the reads. If a database cannot be read, yield the others and then raise the last error."""
        names = self._databases(LISTED)
        if not names:
            return
        yield answers.Read(answers.DATABASES, "database", {"last": names[-1]})
        # The server itself rewrites documents in its own databases.
        user_databases = [name for name in names if not name.startswith("_")]
        failure = None
        for database in answers.spread(user_databases, DATABASES):
            try:
                ids = self._ids_at_both_ends(database)
            except FleetError as error:
                failure = error
                continue
            if ids:
                request = {"database": database, "ids": ids}
                yield answers.Read('documents of "{0}"'.format(database), "document", request)
        if failure:
            raise failure

    def _databases(self, limit):
        # type: (int) -> list[str]
        """Return the sorted names of the first databases, without those that a cluster keeps for itself."""
        names = native(self._client.request("GET", "/_all_dbs?limit={0}".format(limit)))
        if not isinstance(names, list):
            raise FleetError("{0} does not answer /_all_dbs with a list".format(self._client.url))
        return sorted(name for name in names if not is_cluster_local(name))

    def _ids_at_both_ends(self, database):
        # type: (str) -> list[str]
        ids = set()  # type: set[str]
        for descending in ("false", "true"):
            query = "?limit={0}&descending={1}".format(DOCUMENTS, descending)
            listing = self._client.find(url_path(database, "_all_docs") + query)
            if listing is not None:  # a client may have just deleted the database
                ids.update(row["id"] for row in self._rows(listing))
        return sorted(ids)

    def _rows(self, listing):
        # type: (t.Any) -> list[dict[str, t.Any]]
        """Return the rows of a response to _all_docs. Fail if it is something else."""
        if not isinstance(listing, dict) or "rows" not in listing:
            raise FleetError("{0} does not answer _all_docs with rows".format(self._client.url))
        return list(native(listing["rows"]))

    def ask(self, request):
        # type: (Request) -> dict[str, str]
        """Return "listed" for each database, or the current revision of each document, which can be a tombstone."""
        if _lists_databases(request):
            return {name: "listed" for name in self._databases(LISTED_WITH_NEW) if name <= request["last"]}
        listing = self._client.request("POST", url_path(request["database"], "_all_docs"), {"keys": request["ids"]})
        return {row["id"]: row["value"]["rev"] for row in self._rows(listing) if row.get("value")}

    def mark(self, request):
        # type: (Request) -> dict[str, t.Any]
        """Return the incarnation and the count of purges of a request's database."""
        if _lists_databases(request):
            return {}
        database = request["database"]
        return {"incarnation": self._incarnations([database]).get(database), "purges": self._purges(database)}

    def explain(self, recorded, loss):
        # type: (dict[str, t.Any], answers.Loss) -> str
        if self._is_by_client(recorded, loss):
            return answers.BY_CLIENT
        return answers.UNEXPLAINED

    def _is_by_client(self, recorded, loss):
        # type: (dict[str, t.Any], answers.Loss) -> bool
        """Return whether clients caused a loss. Only a replaced database also explains a read that failed."""
        request = recorded["request"]
        if _lists_databases(request):
            return not loss.error and self._were_deleted(loss.missing)
        if self._was_replaced(request["database"], recorded["mark"]):
            return True
        return not loss.error and self._were_edited(request["database"], recorded, loss)

    def _were_deleted(self, databases):
        # type: (list[str]) -> bool
        incarnations = self._incarnations(databases)
        return all(incarnations.get(database) == DELETED for database in databases)

    def _was_replaced(self, database, mark):
        # type: (str, dict[str, t.Any]) -> bool
        """Return whether a client has deleted a database, and perhaps created it again."""
        earlier = mark["incarnation"]
        now = self._incarnations([database]).get(database)
        if now == DELETED:
            return True
        if not earlier or not now:
            return False
        return earlier != now

    def _were_edited(self, database, recorded, loss):
        # type: (str, dict[str, t.Any], answers.Loss) -> bool
        """Return whether clients purged the missing documents, and updated, deleted or purged the changed ones."""
        if loss.missing and not self._has_new_purges(database, recorded["mark"]):
            return False
        earlier = recorded["answer"]
        not_later = [name for name in loss.changed if _generation(loss.answer[name]) <= _generation(earlier[name])]
        if not not_later:
            return True
        # The deletion of a conflict's winner uncovers an earlier revision. The database still knows the former one.
        former_revisions = {name: [earlier[name]] for name in not_later}
        if not self._client.unknown(database, former_revisions):
            return True
        return self._has_new_purges(database, recorded["mark"])

    def _has_new_purges(self, database, mark):
        # type: (str, dict[str, t.Any]) -> bool
        return self._purges(database) > mark["purges"]

    def _purges(self, database):
        # type: (str) -> int
        """Return the number with which a database's purge sequence begins."""
        # It is a number, a string, or in old Cloudant a list.
        purge_seq = self._client.database(database).get("purge_seq")
        number = re.search(r"\d+", json.dumps(purge_seq))
        if not number:
            raise FleetError('{0} reports no purge_seq for "{1}"'.format(self._client.url, database))
        return int(number.group(0))

    def _incarnations(self, databases):
        # type: (list[str]) -> dict[str, str]
        """Return the incarnation of each database that the shard map knows.

        That is DELETED, or the suffix of its shards, which holds its creation time.
        """
        if not NODE_PROXY.applies_to(self._client.api()):
            return {}
        listing = self._client.node_local(
            "POST", "_local", ["_dbs", "_all_docs"], "?include_docs=true", {"keys": databases}
        )
        incarnations = {}
        for row in self._rows(listing):
            if row.get("doc"):
                incarnations[row["id"]] = "".join(chr(code) for code in row["doc"]["shard_suffix"])
            elif row.get("value") and row["value"].get("deleted"):
                incarnations[row["id"]] = DELETED
        return incarnations


def _lists_databases(request):
    # type: (Request) -> bool
    return "last" in request


def _generation(revision):
    # type: (str) -> int
    """Return the number before the dash in a revision, which each edit increases."""
    return int(revision.partition("-")[0])

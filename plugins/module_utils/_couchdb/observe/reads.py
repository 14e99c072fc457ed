# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The reads that CouchDB and Cloudant Local must answer alike after a change: the databases, and known documents in a few of them.

The evidence for a client's change comes from the API too: a later revision, a higher count of purges, or the shard map.
Versions before 3.0 do not expose the shard map on the clients' port, so a database that is deleted there counts as a difference.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ..._errors import FleetError
from ..._host.store import native
from ..._service import answers
from ..api.api import url_path
from ..api.client import NODE_PROXY
from ..api.names import is_cluster_local

try:
    from typing import Any, Dict, Iterator, List, Set  # noqa: F401 (read by type comments)

    Request = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

LISTED = 1000
"""So many databases are compared. The read allows several times as many, because clients may create more."""
DATABASES = 6
DOCUMENTS = 4
"""So many documents are read from each end of a database."""
DELETED = "deleted"


class CouchdbReads(answers.Source):
    def __init__(self, client):
        # type: (Any) -> None
        self._client = client

    def choose(self):
        # type: () -> Iterator[answers.Read]
        names = self._databases(LISTED)
        if not names:
            return
        yield answers.Read(answers.DATABASES, "database", {"last": names[-1]})
        failure = None
        # The server itself rewrites documents in its own databases.
        for database in answers.spread([name for name in names if not name.startswith("_")], DATABASES):
            try:
                ids = self._ids_at_both_ends(database)
            except FleetError as error:  # other databases may still be read
                failure = error
                continue
            if ids:
                yield answers.Read(
                    'documents of "{0}"'.format(database), "document", {"database": database, "ids": ids}
                )
        if failure:
            raise failure

    def _databases(self, limit):
        # type: (int) -> List[str]
        names = native(self._client.request("GET", "/_all_dbs?limit={0}".format(limit)))
        if not isinstance(names, list):
            raise FleetError("{0} does not answer /_all_dbs with a list".format(self._client.url))
        return sorted(name for name in names if not is_cluster_local(name))

    def _ids_at_both_ends(self, database):
        # type: (str) -> List[str]
        ids = set()  # type: Set[str]
        for descending in ("false", "true"):
            query = "?limit={0}&descending={1}".format(DOCUMENTS, descending)
            listing = self._client.find(url_path(database, "_all_docs") + query)
            if listing is not None:  # a client may have just deleted the database
                ids.update(row["id"] for row in self._rows(listing))
        return sorted(ids)

    def _rows(self, listing):
        # type: (Any) -> List[Dict[str, Any]]
        if not isinstance(listing, dict) or "rows" not in listing:
            raise FleetError("{0} does not answer _all_docs with rows".format(self._client.url))
        return list(native(listing["rows"]))

    def ask(self, request):
        # type: (Request) -> Dict[str, str]
        """A document is answered with its current revision, which can be a tombstone."""
        if "last" in request:
            return {name: "listed" for name in self._databases(5 * LISTED) if name <= request["last"]}
        listing = self._client.request("POST", url_path(request["database"], "_all_docs"), {"keys": request["ids"]})
        return {row["id"]: row["value"]["rev"] for row in self._rows(listing) if row.get("value")}

    def mark(self, request):
        # type: (Request) -> Any
        if "last" in request:
            return {}
        database = request["database"]
        return {"incarnation": self._incarnations([database]).get(database), "purges": self._purges(database)}

    def explain(self, recorded, loss):
        # type: (Dict[str, Any], answers.Loss) -> str
        request = recorded["request"]
        if "last" in request:
            is_explained = not loss.error and self._were_deleted(loss.missing)
        elif self._was_replaced(request["database"], recorded["mark"]):
            is_explained = True
        else:
            is_explained = not loss.error and self._were_edited(request["database"], recorded, loss)
        return answers.BY_CLIENT if is_explained else answers.UNEXPLAINED

    def _were_deleted(self, databases):
        # type: (List[str]) -> bool
        incarnations = self._incarnations(databases)
        return all(incarnations.get(database) == DELETED for database in databases)

    def _was_replaced(self, database, mark):
        # type: (str, Dict[str, Any]) -> bool
        """Return whether a client has deleted a database, and perhaps created it again."""
        earlier, now = mark["incarnation"], self._incarnations([database]).get(database)
        if now == DELETED:
            return True
        return bool(earlier and now and earlier != now)

    def _were_edited(self, database, recorded, loss):
        # type: (str, Dict[str, Any], answers.Loss) -> bool
        """Return whether clients purged the missing documents, and updated or deleted the changed ones."""
        if loss.missing and self._purges(database) <= recorded["mark"]["purges"]:
            return False
        earlier = recorded["answer"]
        not_later = [name for name in loss.changed if _generation(loss.answer[name]) <= _generation(earlier[name])]
        if not not_later:
            return True
        # The deletion of a conflict's winner uncovers an earlier revision. The database then still knows the former one.
        if not self._client.unknown(database, {name: [earlier[name]] for name in not_later}):
            return True
        return bool(self._purges(database) > recorded["mark"]["purges"])

    def _purges(self, database):
        # type: (str) -> int
        """Return the number with which a database's purge sequence begins. That is a number, a string, or in old Cloudant a list."""
        number = re.search(r"\d+", json.dumps(self._client.database(database).get("purge_seq")))
        if not number:
            raise FleetError('{0} reports no purge_seq for "{1}"'.format(self._client.url, database))
        return int(number.group(0))

    def _incarnations(self, databases):
        # type: (List[str]) -> Dict[str, str]
        """Return DELETED or the suffix of its shards, which holds its creation time, for each database that the shard map knows."""
        if self._client.api() < NODE_PROXY:
            return {}
        listing = self._client.node_local(
            "POST", "_local", ["_dbs", "_all_docs"], "?include_docs=true", {"keys": databases}
        )
        incarnations = {}
        for row in self._rows(listing):
            if row.get("doc"):
                incarnations[row["id"]] = "".join(chr(code) for code in row["doc"]["shard_suffix"])
            elif (row.get("value") or {}).get("deleted"):
                incarnations[row["id"]] = DELETED
        return incarnations


def _generation(revision):
    # type: (str) -> int
    return int(revision.partition("-")[0])

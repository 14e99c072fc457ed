# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every kind of request that we send to CouchDB and Cloudant Local, its bound, and what it leaves if we hang up.

The transport sends nothing that has no row here, and test_couchdb_abandonment.py needs a case for
each row. Mango queries, filtered or waiting feeds, and users' show, list and update functions have none.

The server notices a closed connection when it next writes to it. Only from 3.3.3 does it also look for one, and only
while it runs a clustered query (chttpd_util.erl, stop_client_process_if_disconnected). Users' JavaScript runs in
couchjs processes, which it kills after os_process_timeout for one call (couch_os_process.erl).

The rule sees a request, not the data: a single document can be as large as the server has accepted it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t  # noqa: F401

FINISHES = "The server finishes the request."
STOPS = "The server reads only as far ahead as we receive, and stops at its next write (rexi.erl, stream2)."
BUILDS = "The index is built to its end, once for all queries. Each waits for up to [fabric] request_timeout."
STAYS = "The temporary database stays until the check is repeated."

MAX_BATCH = 5000
"""The most ids or documents in the body of a request."""

# Users' names are escaped, so each is one segment. They can begin with an underscore, as _users does.
_PARTS = {
    "name": r"[^/?]*",
    "db": r"/(?!_(all_dbs|db_updates|dbs_info|node|scheduler)([/?]|$))[^/?]+",
    "doc": r"/(_design/|_local/|(?!_((all|design|local)_docs|changes|purged_infos|index)([/?]|$)))[^/?]*",
    "design": r"(/_partition/[^/?]+)?/_design/[^/?]*",
    # The server collects the whole response to /_node/NODE/DB in memory before it sends any (chttpd_node.erl,
    # recv_loop). So no kind that STOPS has this part.
    "node": r"(/_node/[^/?]+)?",
    "limit": r"\?(.*&)?limit=(\d{1,4}|10000)(&.*)?",
    "query": r"(\?.*)?",
}
_UNBOUNDED_OPTION = re.compile(r"[?&](feed|filter)=")
_INLINE_ATTACHMENTS = re.compile(r"[?&]attachments=true")

Kind = collections.namedtuple("Kind", ["name", "bound", "after_hang_up", "pattern"])


def _kind(name, bound, after_hang_up, requests):
    # type: (str, str, str, list[str]) -> Kind
    pattern = "({0})$".format("|".join(requests).format(**_PARTS))
    return Kind(name, bound, after_hang_up, re.compile(pattern))


# The first match counts.
KINDS = (
    _kind(
        "state",
        "The node's settings, processes, jobs or file names. No documents are read.",
        FINISHES,
        [
            "GET /(_up|_membership|_active_tasks|_scheduler/jobs)?{query}",
            "(GET|POST) /_session",
            "GET /_node/{name}(/_system|/_versions|/_stats/couchdb/httpd|/_all_dbs)?{query}",
            "(GET|PUT|DELETE) {node}/_config(/{name}/{name})?{query}",
        ],
    ),
    _kind(
        "sample",
        "Users' functions on a few megabytes of documents, in a database of our own.",
        STAYS,
        ["(GET|PUT|POST|DELETE) {node}/dbfleet_(view|function)_check_.*"],
    ),
    _kind(
        "object",
        "One document, or the header of one database or index.",
        FINISHES,
        [
            "(GET|PUT) {node}{db}{query}",
            "(GET|PUT|DELETE) {node}{db}{doc}{query}",
            "GET {db}{design}/_info",
            "GET /_scheduler/docs/_replicator/{name}",
        ],
    ),
    _kind(
        "batch",
        "MAX_BATCH ids or documents. With attachments, which the server encodes in memory, one document.",
        FINISHES,
        ["POST /_dbs_info", "POST {node}{db}/(_all_docs|_bulk_docs|_bulk_get|_revs_diff|_purge){query}"],
    ),
    _kind(
        "page",
        "10,000 rows, or a shard's checkpoints with its peers. An index is read as it is.",
        FINISHES,
        [
            "GET /_all_dbs{limit}",
            "GET {node}{db}/(_all_docs|_changes){limit}",
            "GET {node}{db}/_local_docs[?]include_docs=true&startkey=%22_local/shard-sync.*&endkey=.*",
            "GET {node}{db}{design}/(_view|_search|_nouveau)/{name}(?=.*&(stale=ok|update=false)){limit}",
        ],
    ),
    _kind(
        "stream",
        "One pass over a list or an attachment, in constant memory.",
        STOPS,
        [
            "GET /(_all_dbs|_scheduler/docs(/{name})?){query}",
            "GET {db}/(_all_docs|_local_docs|_changes){query}",
            "GET {db}{doc}/{name}[?]rev=.*",
        ],
    ),
    _kind(
        "index",
        "The changes that one index lacks, and then a stream. Only a migration and a rebuild send it.",
        BUILDS,
        ["GET {db}{design}/_view/{name}{query}", "GET {db}{design}/(_search|_nouveau)/{name}{limit}"],
    ),
    _kind(
        "job",
        "Starts a job of the server, which does not queue the same one twice (mem3_sync.erl, couch_db_updater.erl).",
        FINISHES,
        ["POST {db}/_sync_shards", "POST /_replicator/_compact"],
    ),
)


class UnboundedRequest(Exception):
    """A bug in the caller. It is no FleetError, so that no check takes it for a response of the server."""


def kind_of(method, url, body=None):
    # type: (str, str, t.Any) -> Kind
    """Return the kind of a request. Raise UnboundedRequest if it has none, or exceeds its bound."""
    request = method + " " + re.sub(r"^\w+://[^/]*", "", url)
    kind = next((kind for kind in KINDS if kind.pattern.match(request)), None)
    if kind is None or _UNBOUNDED_OPTION.search(request):
        raise UnboundedRequest("{0} has no row in request_kinds.py".format(request))
    has_attachments = bool(_INLINE_ATTACHMENTS.search(request))
    if kind.name == "batch":
        is_bounded = _batch_size(request, body) <= (1 if has_attachments else MAX_BATCH)
    else:
        is_bounded = not has_attachments
    if not is_bounded:
        raise UnboundedRequest("{0} exceeds its bound: {1}".format(request, kind.bound))
    return kind


def _batch_size(request, body):
    # type: (str, t.Any) -> float
    """Return the number of documents or databases that a batch concerns."""
    endpoint = request.partition("?")[0].rpartition("/")[2]
    if endpoint in ("_revs_diff", "_purge"):
        return len(body)
    if endpoint == "_bulk_get":
        return len({revision["id"] for revision in body["docs"]})
    if endpoint == "_bulk_docs":
        return len({document.get("_id", number) for number, document in enumerate(body["docs"])})
    if "keys" not in body:
        return float("inf")
    return len(body["keys"])

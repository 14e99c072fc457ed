# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The endpoints of CouchDB, which versions serve them to whom, and where they answer differently.

ROUTES has the versions that add, remove or restrict each endpoint. It follows the *_httpd_handlers, chttpd_db,
chttpd_node and chttpd_auth_request modules of 2.1.0 to 3.5.2. BEHAVIOR has the requests that two versions both take,
and treat differently. The differential test in tests/real finds those, and has their names.

endpoint() gives every request a key in ROUTES, which has no name of a database or document. A path that no row knows
counts as a database or a document, so an endpoint of a later version is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._clients.behavior import Across, AnyOf, Row, Sign
from ..._version_rules import couchdb as rules

Route = collections.namedtuple("Route", ["since", "until", "restricted", "instead"])
"""The versions that add an endpoint, remove it and reserve it for administrators, and what a client can use instead.

since is () for an endpoint that all versions have. until and restricted are None if no version does that.
"""

DATABASE = "/DB"
DOCUMENT = "/DB/DOC"
WRITE = "/DB/DOC (writes)"
NODE_PORT = "the node-local port"
NODE_DATABASE = "/_node/NODE/DB"
DESIGN = "/DB/_design/DDOC/"
LISTINGS = ("/_all_dbs", "/_dbs_info")
"""Restricted only with [chttpd] admin_only_all_dbs."""
WRITES = (WRITE, "/DB/_bulk_docs", DESIGN + "_update")
UNCHANGED = {
    "/": (
        "_active_tasks _db_updates _membership _reload_query_servers _replicate _session _up _utils _uuids favicon.ico"
    ),
    "/_node/NODE/": "_config _stats _system",
    "/DB/": (
        "_all_docs _bulk_docs _bulk_get _changes _compact _design_docs _ensure_full_commit _explain _find _index"
        " _local_docs _missing_revs _revs_diff _revs_limit _security _shards _temp_view _view_cleanup"
    ),
    DESIGN: "_info _list _rewrite _show _update _view",
}
"""Further endpoints that all versions serve alike: by prefix, their names with spaces between them."""


def _route(since=(), instead="", until=None, restricted=None):
    # type: (tuple[int, ...], str, t.Optional[tuple[int, ...]], t.Optional[tuple[int, ...]]) -> Route
    return Route(since, until, restricted, instead)


def _unchanged_routes():
    # type: () -> dict[str, Route]
    routes = {}
    for prefix, names in UNCHANGED.items():
        for name in names.split():
            routes[prefix + name] = _route()
    return routes


ROUTES = {
    "/": _route(),
    DATABASE: _route(),
    DOCUMENT: _route(),
    WRITE: _route(),
    NODE_PORT: _route(until=rules.V3_0.series, instead="/_node/_local/ on the clustered port, as an administrator"),
    NODE_DATABASE: _route(since=rules.V3_0.series, instead="port 5986"),
    "/_all_dbs": _route(restricted=rules.V3_0.series),
    "/_cluster_setup": _route(),
    "/_dbs_info": _route(since=rules.V2_2.series, instead="GET /DB", restricted=rules.V3_3.series),
    "GET /_dbs_info": _route(since=rules.V3_3.series, instead="POST /_dbs_info with keys"),
    "/_nouveau_analyze": _route(since=rules.V3_4.series, instead="/_search_analyze"),
    "/_reshard": _route(since=rules.V3_0.series),
    "/_scheduler": _route(since=rules.V2_1.series, instead="/_active_tasks"),
    "/_search_analyze": _route(since=rules.V3_0.series),
    "/_node/NODE/_config/_reload": _route(since=rules.V3_0.series, instead="a restart"),
    "/_node/NODE/_prometheus": _route(since=rules.V3_2.series, instead="/_node/NODE/_stats"),
    "/_node/NODE/_restart": _route(since=rules.V2_3.series, instead="the service manager"),
    "/_node/NODE/_smoosh": _route(since=rules.V3_4.series, instead="/_active_tasks"),
    "/_node/NODE/_versions": _route(since=rules.V3_2.series, instead="GET /"),
    "/DB/_nouveau_cleanup": _route(since=rules.V3_4.series, instead="/DB/_search_cleanup"),
    "/DB/_partition": _route(since=rules.V3_0.series, instead="global queries"),
    "/DB/_purge": _route(since=rules.V2_3.series, restricted=rules.ADMIN_ONLY_PURGE.at),
    "/DB/_purged_infos": _route(since=rules.V3_4.series),
    "/DB/_purged_infos_limit": _route(since=rules.V2_3.series, restricted=rules.ADMIN_ONLY_PURGE.at),
    "/DB/_search_cleanup": _route(since=rules.V3_0.series),
    "/DB/_sync_shards": _route(since=rules.SYNC_SHARDS.at),
    "/DB/VIEW/queries": _route(since=rules.V2_2.series, instead="one request per query"),
    DESIGN + "_nouveau": _route(since=rules.V3_4.series, instead="_search with Clouseau"),
    DESIGN + "_nouveau_info": _route(since=rules.V3_4.series, instead="_search_info"),
    DESIGN + "_search": _route(since=rules.V3_0.series),
    DESIGN + "_search_disk_size": _route(since=rules.V3_0.series),
    DESIGN + "_search_info": _route(since=rules.V3_0.series),
}
ROUTES.update(_unchanged_routes())

NOT_A_STRING = '[^"].*'
"""Matches JSON that is not a string."""
BEHAVIOR = [
    Row(
        "replicate-anonymous",
        ["/_replicate"],
        "refuses a request to /_replicate that has no login of its own",
        "log in for the request itself, besides the credentials in its body",
        changes=[Across(rules.REPLICATE_NEEDS_LOGIN.at)],
        sign=Sign(method="POST", user=""),
        finding="clients-unauthorized",
        severity="blocker",
    ),
    Row(
        "changes-pending",
        ["/DB/_changes"],
        'may report "pending" above 0 at the end of a feed with filter=_design',
        'stop when "results" is empty',
        changes=[Across(rules.V3_4.series)],
        sign=Sign(parameters={"filter": "_design"}),
    ),
    Row(
        "keys-filtered",
        ["/DB/_design_docs", "/DB/_local_docs"],
        "leaves out the rows for keys of another kind in _design_docs and _local_docs",
        "match rows by their key, or use _all_docs",
        changes=[Across(rules.V3_4.series)],
        sign=AnyOf(Sign(method="POST"), Sign(parameters={"keys": ".+"})),
    ),
    Row(
        "ids-not-strings",
        ["/DB/_all_docs"],
        "returns no rows, in place of all, from _all_docs for a key or an upper bound that is not a string, "
        "such as endkey={}",
        "send ids as JSON strings, and leave out a bound that is open",
        changes=[Across(rules.V3_4.series)],
        sign=AnyOf(
            Sign(parameters={"key": NOT_A_STRING}),
            Sign(parameters={"endkey": NOT_A_STRING}),
            Sign(parameters={"end_key": NOT_A_STRING}),
            Sign(parameters={"startkey": NOT_A_STRING, "descending": "true"}),
            Sign(parameters={"start_key": NOT_A_STRING, "descending": "true"}),
        ),
    ),
    Row(
        "explain-format",
        ["/DB/_explain"],
        'answers _explain with [] in place of "all_fields", and a number for opts.r',
        "accept both forms",
        changes=[Across(rules.V3_4.series)],
        sign=Sign(),
    ),
    Row(
        "versions-format",
        ["/_node/NODE/_versions"],
        "has erlang.version in place of erlang_version in _versions",
        "read either key",
        changes=[Across(rules.V3_3.series)],
        sign=Sign(),
    ),
    # No log shows the following.
    Row(
        "attachment-digest",
        [WRITE],
        "stores an attachment without checking its Content-MD5",
        'compare the "digest" after an upload',
        changes=[Across(rules.V3_4.series)],
    ),
    Row(
        "metrics-renamed",
        [],
        "drops or renames metrics in _prometheus and _stats, "
        "such as couchdb_open_databases_total and cluster_is_stable",
        "compare the names that dashboards and alerts use with those of the new version",
        changes=[Across(rules.V3_4.series)],
    ),
    Row(
        "proxy-roles",
        [DOCUMENT, WRITE],
        "also grants the roles that follow a comma and a space in X-Auth-CouchDB-Roles",
        "check the roles that an authenticating proxy sends",
        changes=[Across(rules.V3_3.series)],
        is_harmful=True,
    ),
]


def exists(route, version):
    # type: (Route, tuple[int, ...]) -> bool
    """Return whether a version serves a route, if only to administrators."""
    if version < route.since:
        return False
    return not route.until or version < route.until


def endpoint(method, path):
    # type: (str, str) -> str
    """Return the key in ROUTES for a request to the clustered port."""
    parts = [part for part in path.replace("_design%2F", "_design/").split("/") if part]
    root = "/" + parts[0] if parts else "/"
    if root == "/_node":
        return _node_endpoint(parts[2:])
    if root in ROUTES:
        with_method = "{0} {1}".format(method, root)
        return with_method if with_method in ROUTES else root
    # /DB/_partition/NAME/_design/DDOC/_nouveau/INDEX counts as Nouveau, which is newer than partitions.
    if len(parts) > 5 and parts[1] == "_partition" and parts[5] == "_nouveau":
        return _database_endpoint(method, parts[3:])
    return _database_endpoint(method, parts[1:])


def _node_endpoint(parts):
    # type: (list[str]) -> str
    """Return the key in ROUTES for the parts of a path that follow /_node/NODE. The longer match wins."""
    for length in (2, 1):
        name = "/_node/NODE/" + "/".join(parts[:length])
        if name in ROUTES:
            return name
    return NODE_DATABASE


def _database_endpoint(method, parts):
    # type: (str, list[str]) -> str
    """Return the key in ROUTES for the parts of a path that follow the database."""
    if not parts:
        return WRITE if method == "POST" else DATABASE
    if parts[0] == "_design":  # _design/DDOC/HANDLER/FUNCTION/...
        handler = parts[2] if len(parts) > 2 else ""
        name = DESIGN + handler
        rest = parts[4:]
    else:
        name = "/DB/" + parts[0]
        rest = parts[1:]
    # A document with the id DOC has the same name as the key for all documents.
    if name in ROUTES and name != DOCUMENT:
        return "/DB/VIEW/queries" if rest == ["queries"] else name
    return DOCUMENT if method in ("GET", "HEAD") else WRITE

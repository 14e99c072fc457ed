# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the databases, replications and settings of a server of any version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.couchdb import NODE_PROXY
from ..api import pair, users
from ..api.api import url_path
from ..api.client import (
    ARGUMENTS,
    Client,  # noqa: F401
    release,
)
from ..api.database_api import document_path
from ..api.names import AUTH_DESIGN, REPLICATOR, USERS, is_cluster_local, is_replicator, matching
from ..compare import validation
from ..compare.metadata import Metadata, effective_security
from ..compare.view_digest import VIEW, indexes
from ..observe import access, settings
from . import finish_marker

SPEC = {
    "argument_spec": dict(
        ARGUMENTS,
        details={"type": "list", "elements": "str", "default": []},
        since={"type": "dict", "default": {}},
        migrated={"type": "list", "elements": "str", "default": []},
        digest_key={"type": "str", "no_log": True},
    )
}
PARALLEL = 8
"""Databases whose details are read concurrently."""
MAX_DOCUMENT_SIZE = "couchdb/max_document_size"
AUTHENTICATION_DB = "chttpd_auth/authentication_db"


def read(params, connect):
    # type: (dict[str, t.Any], pair.Connect) -> dict[str, t.Any]
    """Return the result of couchdb_info."""
    client = connect(params)
    welcome = client.welcome()
    server = release(welcome)
    infos = client.databases(client.all_dbs())

    # Both stay None if the server does not expose its configuration.
    configured = None
    digests = None
    config = settings.read_config(client)
    if config:
        configured = settings.public(client, config)
        if params.get("digest_key"):
            digests = settings.hidden_digests(config, params["digest_key"])
    defaults = settings.effective({}, client.api())
    effective = configured or defaults
    max_document_size = effective[MAX_DOCUMENT_SIZE]
    if not max_document_size.isdigit():
        max_document_size = defaults[MAX_DOCUMENT_SIZE]

    selected = [name for name in matching(infos, params["details"]) if not is_cluster_local(name)]
    details = _details_by_name(params, connect, selected, infos)
    deleted = set(selected) - set(details)
    instance = None
    if configured:
        instance = _instance(client)
    hash_formats = []
    if effective[AUTHENTICATION_DB] in selected:
        hash_formats = users.hash_formats(client, effective[AUTHENTICATION_DB])
    document_counts = {name: _document_count(info) for name, info in infos.items() if name not in deleted}
    replications = _replications(client, sorted(name for name in infos if is_replicator(name)))
    exempted = [name for name in params.get("migrated", ()) if _has_exemption(client, name)]
    return {
        "product": server["product"],
        "version": server["version"],
        "api_version": server["api"],
        "uuid": welcome.get("uuid"),
        "features": welcome.get("features", []),
        "instance": instance,
        "clustered": settings.is_clustered(welcome),
        "databases": document_counts,
        "details": details,
        "replications": replications,
        "exempted": exempted,
        "max_document_size": int(max_document_size),
        "settings": configured,
        "digests": digests,
        "service": dict(access.observe(client, configured), user=params.get("username")),
        "hash_formats": hash_formats,
    }


def _document_count(info):
    # type: (dict[str, t.Any]) -> int
    """Return the number of a database's documents, including the deleted ones."""
    return info["doc_count"] + info["doc_del_count"]


def _has_exemption(client, database):
    # type: (Client, str) -> bool
    """Return whether a replication has left its exemption from validation in a database."""
    return validation.restore(client, database, purge=False, check_mode=True)


def _replications(client, databases):
    # type: (Client, list[str]) -> list[str]
    """Return the ids of the replication documents. Outside _replicator, they begin with the database's name."""
    jobs = []
    for database in databases:
        prefix = "" if database == REPLICATOR else database + "/"
        jobs += [prefix + name for name in client.names(database) if not name.startswith("_design/")]
    return jobs


def _instance(client):
    # type: (Client) -> t.Optional[str]
    """Return a text that identifies the running cluster, or None before 3.0."""
    if not NODE_PROXY.applies_to(client.api()):
        return None
    # It includes when the first node opened the shard map. Copied ini files and cloned disks share all else.
    first_node = client.membership()["all_nodes"][0]
    info = client.request("GET", url_path("_node", first_node, "_dbs"))
    return "{0}-{1}".format(info.get("uuid"), info.get("instance_start_time"))


def _details_by_name(params, connect, names, infos):
    # type: (dict[str, t.Any], pair.Connect, list[str], dict[str, t.Any]) -> dict[str, dict[str, t.Any]]
    """Return the details of databases, without those that were deleted meanwhile."""

    def read_details(options, _report):
        # type: (dict[str, t.Any], pair.Report) -> dict[str, t.Any]
        database = options["database"]
        return _details(connect(options), database, infos[database], options["since"].get(database))

    results = pair.for_each(dict(params, databases=names, parallel=PARALLEL), read_details)["databases"]
    return {name: details for name, details in results.items() if details}


def _details(client, database, info, since):
    # type: (Client, str, dict[str, t.Any], t.Any) -> dict[str, t.Any]
    """Return the details of a database, or {} if it was deleted meanwhile. since is a sequence of it, or None."""
    try:
        metadata = Metadata(client, database, info)
        designs = client.designs(database)
        marker = finish_marker.read(client, database)
    except FleetError:
        if client.info_unless_deleted(database) is None:
            return {}
        raise
    security = effective_security(metadata.security)
    with_views = [name for name, design in designs.items() if design.get("views")]
    index_bytes = sum(_index_bytes(client, database, name) for name in with_views)
    return {
        "mark": metadata.mark(),
        "written": _was_written(client, database, info, since),
        "bytes": _live_bytes(info) + index_bytes,
        "cloudant_security": "cloudant" in security and not security.get("couchdb_auth_only"),
        "search": _search_features(designs),
        "empty": _is_empty(database, info, designs),
        "emptied": info["doc_count"] <= len(designs),
        "finish_marker": marker,
    }


def _was_written(client, database, info, since):
    # type: (Client, str, dict[str, t.Any], t.Any) -> bool
    """Return whether a database has changed after a sequence. Without a sequence, return False."""
    if since is None or since == info["update_seq"]:
        return False
    # In CouchDB 1, any other number is a change.
    if isinstance(since, int):
        return True
    try:
        return client.pending(database, since) != 0
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return True  # the server rejects the sequence


def _search_features(designs):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the features that the search indexes of design documents need: search, nouveau, or both."""
    endpoints = {index.endpoint for index in indexes(designs, partitioned=False).values()}
    return sorted(endpoint[len("_") :] for endpoint in endpoints if endpoint != VIEW)


def _is_empty(database, info, designs):
    # type: (str, dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether a database has no documents, not even deleted ones. In _users, the server's own does not count."""
    if database == USERS and AUTH_DESIGN in designs:
        return _document_count(info) <= 1
    return _document_count(info) == 0


def _index_bytes(client, database, design):
    # type: (Client, str, str) -> int
    """Return the live bytes of a design document's views."""
    try:
        return _live_bytes(client.request("GET", document_path(database, design, "_info"))["view_index"])
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return 0  # an invalid design document has no index


def _live_bytes(info):
    # type: (dict[str, t.Any]) -> int
    """Return the live bytes of one replica, from the best figure in the info of a database or an index."""
    sizes = info.get("sizes") or {}
    for size in (sizes.get("active"), info.get("data_size"), info.get("disk_size")):
        if size:
            return size
    return 0

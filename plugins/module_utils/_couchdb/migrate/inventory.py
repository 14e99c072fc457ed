# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the databases, replications and settings of a server of any version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError
from ..api import pair, users
from ..api.api import url_path
from ..api.client import ARGUMENTS, NODE_PROXY, release
from ..api.database_api import document_path
from ..api.names import AUTH_DESIGN, REPLICATOR, USERS, is_cluster_local, is_replicator, matching
from ..compare import validation
from ..compare.metadata import Metadata, effective_security
from ..compare.view_digest import indexes
from ..observe import access, settings

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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


def read(params, connect):
    # type: (Dict[str, Any], Callable[[Dict[str, Any]], Any]) -> Dict[str, Any]
    """Return the result of couchdb_info."""
    client = connect(params)
    welcome = client.welcome()
    found = release(welcome)
    infos = client.databases(client.all_dbs())
    config = settings.read_config(client)
    configured, digests = None, None
    if config:
        configured = settings.public(client, config)
        if params.get("digest_key"):
            digests = settings.hidden_digests(config, params["digest_key"])
    defaults = settings.effective({}, client.api())
    size, authentication = (
        (configured or defaults)[name] for name in ("couchdb/max_document_size", "chttpd_auth/authentication_db")
    )
    selected = [name for name in matching(infos, params["details"]) if not is_cluster_local(name)]
    details = pair.for_each(
        dict(params, databases=selected, parallel=PARALLEL),
        lambda one, _report: _details(
            connect(one), one["database"], infos[one["database"]], one["since"].get(one["database"])
        ),
    )["databases"]
    instance = None
    if configured:
        instance = _instance(client)
    hash_formats = []
    if authentication in selected:
        hash_formats = users.hash_formats(client, authentication)
    return {
        "product": found["product"],
        "version": found["version"],
        "api_version": found["api"],
        "uuid": welcome.get("uuid"),
        "features": welcome.get("features", []),
        "instance": instance,
        "clustered": settings.is_clustered(welcome),
        "databases": {
            name: info["doc_count"] + info["doc_del_count"] for name, info in infos.items() if details.get(name) != {}
        },
        "details": {name: one for name, one in details.items() if one},
        "replications": _replications(client, sorted(filter(is_replicator, infos))),
        "exempted": [
            name
            for name in params.get("migrated", ())
            if validation.restore(client, name, purge=False, check_mode=True)
        ],
        "max_document_size": int(size if size.isdigit() else defaults["couchdb/max_document_size"]),
        "settings": configured,
        "digests": digests,
        "service": dict(access.observe(client, configured), user=params.get("username")),
        "hash_formats": hash_formats,
    }


def _replications(client, databases):
    # type: (Any, List[str]) -> List[str]
    """Return the ids of the replication documents. Outside _replicator, they begin with the database's name."""
    jobs = []
    for database in databases:
        prefix = "" if database == REPLICATOR else database + "/"
        jobs += [prefix + name for name in client.names(database) if not name.startswith("_design/")]
    return jobs


def _instance(client):
    # type: (Any) -> Optional[str]
    """Identify the running cluster by when its first node opened the shard map. Copied ini files and cloned disks share all else."""
    if client.api() < NODE_PROXY:
        return None
    info = client.request("GET", url_path("_node", client.membership()["all_nodes"][0], "_dbs"))
    return "{0}-{1}".format(info.get("uuid"), info.get("instance_start_time"))


def _details(client, database, info, since):
    # type: (Any, str, Dict[str, Any], Any) -> Dict[str, Any]
    """Return the details of a database, or {} if it was deleted meanwhile."""
    try:
        metadata, designs = Metadata(client, database, info), client.designs(database)
    except FleetError:
        if client.info_unless_deleted(database) is None:
            return {}
        raise
    security = effective_security(metadata.security)
    with_views = [name for name, body in designs.items() if body.get("views")]
    index_bytes = sum(_index_size(client, database, name) for name in with_views)
    return {
        "mark": metadata.mark(),
        "written": since is not None and since != info["update_seq"] and _is_written(client, database, since),
        "bytes": _size(info) + index_bytes,
        "cloudant_security": "cloudant" in security and not security.get("couchdb_auth_only"),
        "search": sorted({index.endpoint[1:] for index in indexes(designs, False).values()} - {"view"}),
        "empty": info["doc_count"] + info["doc_del_count"] <= (database == USERS and AUTH_DESIGN in designs),
    }


def _is_written(client, database, since):
    # type: (Any, str, Any) -> bool
    """Any other number is a change in CouchDB 1, and so is a sequence that the server rejects."""
    try:
        return isinstance(since, int) or client.pending(database, since) != 0
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return True


def _index_size(client, database, design):
    # type: (Any, str, str) -> int
    """An invalid design document has no index."""
    try:
        return _size(client.request("GET", document_path(database, design, "_info"))["view_index"])
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
        return 0


def _size(info):
    # type: (Dict[str, Any]) -> int
    """Return the live bytes of one replica."""
    return (info.get("sizes") or {}).get("active") or info.get("data_size") or info.get("disk_size") or 0

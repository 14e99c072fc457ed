# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The client for Apache CouchDB and Cloudant Local: connection options, and the endpoints for nodes and shards."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ansible.module_utils.common.text.converters import to_text

from ..._errors import FleetError
from ..._http import connection
from .api import url_path
from .database_api import NOT_FOUND_ATTEMPTS, DatabaseApi, document_path
from .transport import RETRY_PAUSE, Transport

try:
    from typing import Any, Callable, Dict, List, Optional, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = dict(
    connection.arguments(5984),
    auth={"type": "str", "choices": ["basic", "cookie"], "default": "basic"},
    retries={"type": "int", "default": 2},
)
# For modules that are given the addresses of many nodes.
CLUSTER_ARGUMENTS = dict(
    {name: option for name, option in ARGUMENTS.items() if name != "host"},
    nodes={
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": dict(connection.ADDRESS, name={"type": "str"}),
    },
)
# For modules that also query shard replicas.
NODE_LOCAL_ARGUMENTS = {"node_local_port": {"type": "int", "default": 5986}}

IN_MEMORY = {"X-Couch-Persist": "false"}
CHECKPOINTS = "_local/shard-sync"
"""Prefix of the documents in which shard replicas record their internal replication."""

# The versions that introduced an endpoint. Cloudant Local 1.1.0 has the API of 2.0.0.
LOCAL_ALIAS = (2, 2)
SYNC_SHARDS = (2, 3, 1)
NODE_VERSIONS = (3, 2)
NODE_PROXY = (3, 0)
"""/_node/{name}/ replaces the node-local port, and /_node/_local reports the node's name."""


def connect(params):
    # type: (Dict[str, Any]) -> Client
    """Return a client for a module's parameters. No request is sent yet."""
    # The node-local port speaks plain HTTP, whatever the clustered one does.
    port = params.get("node_local_port", NODE_LOCAL_ARGUMENTS["node_local_port"]["default"])
    node_local = connection.base_url(dict(params, ssl=False, port=port))
    return Client(Transport(params), connection.base_url(params), node_local, params["retries"])


def connect_locally(params):
    # type: (Dict[str, Any]) -> Client
    """Return a client for a module that runs on the node: standard library only, basic authentication only."""
    node_local = ""
    if "node_local_port" in params:
        node_local = connection.base_url(
            dict(params, ssl=False, host=params["node_local_host"], port=params["node_local_port"])
        )
    return Client(
        Transport(dict(params, auth="basic", retries=0), stdlib=True), connection.base_url(params), node_local
    )


def release(welcome):
    # type: (Dict[str, Any]) -> Dict[str, Optional[str]]
    """Return product and version from a welcome response. Cloudant's version is under vendor: 1.1.0 reports the API 2.0.0."""
    vendor = welcome.get("vendor") or {}
    is_cloudant = u"cloudant" in to_text(vendor.get("name") or u"").lower()
    version = welcome.get("version")
    return {
        "product": "cloudant" if is_cloudant else "couchdb",
        "version": vendor.get("version") or version if is_cloudant else version,
        "vendor": vendor.get("name"),
        "api": version,
    }


class Client(DatabaseApi):
    """One node. Before 3.0, the shard methods can only read the replicas of the connected node."""

    def up(self):
        # type: () -> Dict[str, Any]
        """Return the health check: status ok (code 200), or maintenance_mode, nolb or seeding (code 404)."""
        response = self._get_anonymously("_up")
        if response.code != 404 or not re.search(r'"status"', response.text):
            self._read(response, "GET /_up")
        with self._parsing("GET /_up"):
            return {"status": json.loads(response.text)["status"], "code": response.code}

    def membership(self):
        # type: () -> Dict[str, List[str]]
        """Return all_nodes (connected, including this one) and cluster_nodes (configured members)."""
        with self._parsing("GET /_membership"):
            found = self._get("_membership")
            return {key: sorted(found[key]) for key in ("all_nodes", "cluster_nodes")}

    def node_name(self):
        # type: () -> Optional[str]
        """Return the node's Erlang name, or None if its version does not report it."""
        if self.api() < LOCAL_ALIAS:
            return None
        with self._parsing("the request for its name"):
            if self.api() >= NODE_PROXY:
                return self._get("_node", "_local")["name"]
            # all_nodes are the node itself and those to which it has connections.
            others = self.system("_local")["distribution"]
            own = [name for name in self.membership()["all_nodes"] if name not in others]
            return own[0] if len(own) == 1 else None

    def config(self, node, section, key):
        # type: (str, str, str) -> Optional[str]
        """Return a configuration value, or None if it is unset."""
        return self._config("GET", node, section, key)

    def set_config(self, node, section, key, value, persist=True):
        # type: (str, str, str, Optional[str], bool) -> None
        """Set a value, or remove it with None. persist also writes it to the node's last ini file."""
        more = {}
        if not persist:
            more["headers"] = IN_MEMORY
        self._config("DELETE" if value is None else "PUT", node, section, key, value, **more)

    def _config(self, method, node, section, key, body=None, **more):
        # type: (str, str, str, str, Optional[str], Any) -> Optional[str]
        path = url_path("_node", node, "_config", section, key)
        response = self._send(method, self.url + path, body, **more)
        if response.code == 404 and u"unknown_config_value" in response.text:
            return None
        return self._read(response, "{0} {1}".format(method, path))

    def system(self, node):
        # type: (str) -> Dict[str, Any]
        """Return the statistics of a node's Erlang VM, such as internal_replication_jobs."""
        return self._get("_node", node, "_system")

    def shards(self, database):
        # type: (str) -> Dict[str, List[str]]
        """Return the nodes assigned to each shard range of a database."""
        with self._parsing("the request for shards"):
            return {shard: sorted(nodes) for shard, nodes in self._get(database, "_shards")["shards"].items()}

    def shard_maps(self):
        # type: () -> Dict[str, Dict[str, Tuple[str, List[str]]]]
        """Return the shard name and the assigned nodes, by database and range.

        Cloudant Local prefixes database names with default/.
        """
        with self._parsing("the request for shard maps"):
            documents = [row["doc"] for row in self._map_rows()["rows"]]
            return {found["_id"]: _shards(found) for found in documents if not found["_id"].startswith("_design/")}

    def _map_rows(self):
        # type: () -> Any
        query = "/_all_docs?include_docs=true"
        if self.api() >= NODE_PROXY:
            return self._fetch(self.url, url_path("_node", "_local", "_dbs") + query)
        try:
            return self._fetch(self._node_local_url, "/_dbs" + query)
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return self._fetch(self._node_local_url, "/dbs" + query)  # as Cloudant Local calls it

    def shard_info(self, node, shard):
        # type: (str, str) -> Dict[str, Any]
        """Return the info of a node's shard replica. Its update_seq is a number."""
        return self._fetch(*self._replica(node, shard))

    def shard_checkpoints(self, node, shard):
        # type: (str, str) -> List[Dict[str, Any]]
        """Return the internal replication checkpoints of a node's shard replica."""
        url, path = self._replica(node, shard)
        path += "/_local_docs?include_docs=true&startkey=%22{0}-%22&endkey=%22{0}.%22".format(CHECKPOINTS)
        with self._parsing("the request for checkpoints"):
            return [row["doc"] for row in self._fetch(url, path)["rows"] if row["id"].startswith(CHECKPOINTS)]

    def shard_last_seq(self, node, shard):
        # type: (str, str) -> Any
        """Return the sequence of the last document change in a node's shard replica, or 0.

        update_seq can be greater: it also counts purges and changes to _security or limits, which the feed omits.
        """
        url, path = self._replica(node, shard)
        with self._parsing("the request for the last change"):
            changes = self._fetch(url, path + "/_changes?descending=true&limit=1")["results"]
            return changes[0]["seq"] if changes else 0

    def sync_shards(self, database):
        # type: (str) -> bool
        """Start internal replication for a database. Return False before 2.3.1, which lacks the endpoint."""
        if self.api() < SYNC_SHARDS:
            return False
        self.request("POST", url_path(database, "_sync_shards"))
        return True

    def node_versions(self):
        # type: () -> Dict[str, Any]
        """The request also asks Clouseau, which crashes the I/O queue of a node without a name."""
        if self.api() >= (3, 4) and "nonode@nohost" in self.membership()["all_nodes"]:
            return {}
        return dict(self.find(url_path("_node", "_local", "_versions")) or {})

    def javascript_engine(self):
        # type: () -> Optional[str]
        """Return the engine, such as "spidermonkey 91" or "quickjs". 3.0 and 3.1 do not report it."""
        if self.api() < NODE_VERSIONS:
            return "spidermonkey 1.8.5" if self.api() < (3, 0) else None
        engine = self.node_versions().get("javascript_engine", {})
        return "{name} {version}".format(**engine) if engine.get("name") == "spidermonkey" else engine.get("name")

    def node_local(self, method, node, segments, query="", body=None):
        # type: (str, str, Sequence[str], str, Any) -> Any
        """Send a request to a node's unclustered API, which also works in maintenance mode."""
        url, path = self._replica(node, segments[0])
        path += url_path(*segments[1:]) if segments[1:] else ""
        return self._read(self._send(method, url + path + query, body), "{0} {1}".format(method, path), url)

    def unless_deleted(self, database, read):
        # type: (str, Callable[[str], Any]) -> Any
        """Return read(database), or None if the database has left the shard map.

        While it is being deleted, requests can fail with any error. A 404 alone may also mean that a replica is lost.
        """
        attempts_left = NOT_FOUND_ATTEMPTS
        while True:
            attempts_left -= 1
            try:
                return read(database)
            except FleetError as error:
                reason = error.facts.get("reason")
                if reason not in ("not-found", "server"):
                    raise
                if not self._is_mapped(database):
                    return None
                if reason == "server" or not attempts_left:
                    raise
            self._pause(RETRY_PAUSE)

    def _is_mapped(self, database):
        # type: (str) -> bool
        if self.api() < NODE_PROXY:
            return database in self.all_dbs()
        # Unlike /_all_dbs, this works in maintenance mode.
        return self.find(_map_path(database)) is not None

    def was_deleted(self, database, name):
        # type: (str, str) -> bool
        """Return whether a tombstone shows that a client deleted a document or its database. What is merely absent may be lost."""
        if self._is_tombstone(document_path(database, name)):
            return True
        if self.api() < NODE_PROXY:  # the clustered port does not expose the shard map
            return database not in self.all_dbs()
        return self._is_tombstone(_map_path(database))

    def _is_tombstone(self, path):
        # type: (str) -> bool
        response = self._send("GET", self.url + path)
        return bool(response.code == 404 and re.search(r'"reason":\s*"deleted"', response.text))

    def _replica(self, node, shard):
        # type: (str, str) -> Tuple[str, str]
        """Return the base URL and path of a node's shard replica."""
        if self.api() >= NODE_PROXY:
            return self.url, url_path("_node", node, shard)
        return self._node_local_url, url_path(shard)


def _map_path(database):
    # type: (str) -> str
    return url_path("_node", "_local", "_dbs", database)


def _shards(document):
    # type: (Dict[str, Any]) -> Dict[str, Tuple[str, List[str]]]
    """Return the shards in a shard map document. shard_suffix is a list of character codes."""
    name = document["_id"] + u"".join(chr(code) for code in document["shard_suffix"])
    return {
        bounds: (u"shards/{0}/{1}".format(bounds, name), sorted(nodes))
        for bounds, nodes in document["by_range"].items()
    }

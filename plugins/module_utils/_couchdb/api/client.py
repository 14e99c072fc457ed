# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The client for Apache CouchDB and Cloudant Local: connection options, and the endpoints for nodes and shards."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection
from ..._version_rules.couchdb import (
    CHOICE_OF_ENGINE,
    LOCAL_ALIAS,
    NODE_PROXY,
    NODE_VERSIONS,
    SYNC_SHARDS,
    VERSIONS_QUERY_CLOUSEAU,
)
from .api import url_path
from .database_api import NOT_FOUND_ATTEMPTS, DatabaseApi, document_path
from .paging import read_pages
from .transport import RETRY_PAUSE, Transport

ARGUMENTS = dict(
    connection.arguments(5984),
    auth={"type": "str", "choices": ["basic", "cookie"], "default": "basic"},
    retries={"type": "int", "default": 2},
)
# For modules that are given the addresses of many nodes.
CLUSTER_ARGUMENTS = dict(
    {name: option for name, option in ARGUMENTS.items() if name != "host"},
    nodes=dict(connection.SERVERS, required=True, options=dict(connection.ADDRESS, name={"type": "str"})),
)
# For modules that also query shard replicas.
NODE_LOCAL_ARGUMENTS = {"node_local_port": {"type": "int", "default": 5986}}

IN_MEMORY = {"X-Couch-Persist": "false"}
"""The header that keeps a change of the configuration out of the ini file."""
MAPS_PER_PAGE = 500
CHECKPOINTS = "_local/shard-sync"
"""Prefix of the documents in which shard replicas record their internal replication."""


def member_targets(params):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the module's parameters for each entry of the option nodes, with its host, port and name."""
    return connection.targets(params, "nodes", further_keys=["name"])


def connect(params):
    # type: (dict[str, t.Any]) -> Client
    """Return a client for a module's parameters. No request is sent yet."""
    # The node-local port speaks plain HTTP, whatever the clustered one does.
    port = params.get("node_local_port", NODE_LOCAL_ARGUMENTS["node_local_port"]["default"])
    node_local_url = connection.base_url(dict(params, ssl=False, port=port))
    return Client(Transport(params), connection.base_url(params), node_local_url, params["retries"])


def connect_locally(params):
    # type: (dict[str, t.Any]) -> Client
    """Return a client for a module that runs on the node: standard library only, basic authentication only."""
    node_local_url = ""
    if "node_local_port" in params:
        node_local_params = dict(params, ssl=False, host=params["node_local_host"], port=params["node_local_port"])
        node_local_url = connection.base_url(node_local_params)
    transport = Transport(dict(params, auth="basic", retries=0), stdlib=True)
    return Client(transport, connection.base_url(params), node_local_url)


def release(welcome):
    # type: (dict[str, t.Any]) -> dict[str, t.Optional[str]]
    """Return the product, its version, its vendor and the version of its API from a welcome response."""
    vendor = welcome.get("vendor") or {}
    api = welcome.get("version")
    product = "couchdb"
    version = api
    if u"cloudant" in to_text(vendor.get("name") or u"").lower():
        product = "cloudant"
        # Cloudant's own version is under vendor: 1.1.0 reports the API 2.0.0.
        version = vendor.get("version") or api
    return {"product": product, "version": version, "vendor": vendor.get("name"), "api": api}


class Client(DatabaseApi):
    """One node. Before 3.0, the shard methods can only read the replicas of the connected node."""

    def up(self):
        # type: () -> dict[str, t.Any]
        """Return the health check: status ok (code 200), or maintenance_mode, nolb or seeding (code 404)."""
        response = self._get_anonymously("_up")
        is_out_of_service = response.code == 404 and re.search(r'"status"', response.text)
        if not is_out_of_service:
            self._parse(response, "GET /_up")  # raises for any other error
        with self._parsing("GET /_up"):
            return {"status": json.loads(response.text)["status"], "code": response.code}

    def responds(self):
        # type: () -> bool
        """Return whether a request without a login gets any response. It does not depend on other members."""
        try:
            self._send("GET", self.url + url_path("_up"), anonymous=True)
        except FleetError:
            return False
        return True

    def membership(self):
        # type: () -> dict[str, list[str]]
        """Return all_nodes (connected, including this one) and cluster_nodes (configured members)."""
        with self._parsing("GET /_membership"):
            membership = self._get("_membership")
            return {key: sorted(membership[key]) for key in ("all_nodes", "cluster_nodes")}

    def node_name(self):
        # type: () -> t.Optional[str]
        """Return the node's Erlang name, or None if its version does not report it."""
        if not LOCAL_ALIAS.applies_to(self.api()):
            return None
        with self._parsing("the request for its name"):
            if NODE_PROXY.applies_to(self.api()):
                return self._get("_node", "_local")["name"]
            # all_nodes are the node itself and those to which it has connections.
            peers = self.system("_local")["distribution"]
            candidates = [name for name in self.membership()["all_nodes"] if name not in peers]
            return candidates[0] if len(candidates) == 1 else None

    def config(self, node, section, key):
        # type: (str, str, str) -> t.Optional[str]
        """Return a configuration value, or None if it is unset."""
        return self._config("GET", node, section, key)

    def set_config(self, node, section, key, value, persist=True):
        # type: (str, str, str, t.Optional[str], bool) -> None
        """Set a value, or remove it with None. persist also writes it to the node's last ini file."""
        method = "DELETE" if value is None else "PUT"
        if persist:
            self._config(method, node, section, key, value)
        else:
            self._config(method, node, section, key, value, headers=IN_MEMORY)

    def _config(self, method, node, section, key, body=None, **options):
        # type: (str, str, str, str, t.Optional[str], t.Any) -> t.Optional[str]
        """Send a request for one configuration value. Return the response, or None if the value is unset."""
        path = url_path("_node", node, "_config", section, key)
        response = self._send(method, self.url + path, body, **options)
        if response.code == 404 and u"unknown_config_value" in response.text:
            return None
        return self._parse(response, "{0} {1}".format(method, path))

    def system(self, node):
        # type: (str) -> dict[str, t.Any]
        """Return the statistics of a node's Erlang VM, such as internal_replication_jobs."""
        return self._get("_node", node, "_system")

    def shards(self, database):
        # type: (str) -> dict[str, list[str]]
        """Return the nodes assigned to each shard range of a database."""
        with self._parsing("the request for shards"):
            nodes_by_range = self._get(database, "_shards")["shards"]
            return {shard_range: sorted(nodes) for shard_range, nodes in nodes_by_range.items()}

    def bulk_shards(self, is_late=None):
        # type: (t.Optional[t.Callable[[], bool]]) -> dict[str, dict[str, list[str]]]
        """Return the result of shards() for every database, or {} if the clustered port does not expose the shard map.

        Once is_late() is true, no further page is requested, and this raises FleetError.
        """
        if not NODE_PROXY.applies_to(self.api()):
            return {}
        url, database_path = self._replica("_local", "_dbs")

        def fetch(path):
            # type: (str) -> t.Any
            if is_late and is_late():
                raise FleetError("reading the shard maps takes too long", reason="timeout")
            return self._fetch(url, path)

        with self._parsing("the request for shard maps"):
            documents = read_pages(fetch, database_path, MAPS_PER_PAGE)
            return {document["_id"]: _nodes_by_range(document) for document in documents}

    def shard_maps(self):
        # type: () -> dict[str, dict[str, tuple[str, list[str]]]]
        """Return the shard name and the assigned nodes, by database and range.

        Cloudant Local prefixes database names with default/.
        """
        with self._parsing("the request for shard maps"):
            maps = {}
            for document in self._list_shard_maps():
                if not document["_id"].startswith("_design/"):
                    maps[document["_id"]] = _shards_by_range(document)
            return maps

    def _list_shard_maps(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the documents in the node's own database of shard maps."""
        try:
            return self._node_documents("_dbs")
        except FleetError as error:
            if error.facts["reason"] != "not-found" or NODE_PROXY.applies_to(self.api()):
                raise
            return self._node_documents("dbs")  # as Cloudant Local calls it

    def _node_documents(self, database):
        # type: (str) -> list[dict[str, t.Any]]
        url, database_path = self._replica("_local", database)
        return list(read_pages(lambda path: self._fetch(url, path), database_path, MAPS_PER_PAGE))

    def shard_info(self, node, shard):
        # type: (str, str) -> dict[str, t.Any]
        """Return the info of a node's shard replica. Its update_seq is a number."""
        url, path = self._replica(node, shard)
        return self._fetch(url, path)

    def shard_checkpoints(self, node, shard):
        # type: (str, str) -> list[dict[str, t.Any]]
        """Return the internal replication checkpoints of a node's shard replica."""
        url, path = self._replica(node, shard)
        path += "/_local_docs?include_docs=true&startkey=%22{0}-%22&endkey=%22{0}.%22".format(CHECKPOINTS)
        with self._parsing("the request for checkpoints"):
            rows = self._fetch(url, path)["rows"]
            return [row["doc"] for row in rows if row["id"].startswith(CHECKPOINTS)]

    def shard_last_seq(self, node, shard):
        # type: (str, str) -> t.Any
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
        if not SYNC_SHARDS.applies_to(self.api()):
            return False
        self.request("POST", url_path(database, "_sync_shards"))
        return True

    def node_versions(self):
        # type: () -> dict[str, t.Any]
        """Return the versions of the node's components, or {} if it lacks the endpoint or the request would harm it."""
        if VERSIONS_QUERY_CLOUSEAU.applies_to(self.api()) and "nonode@nohost" in self.membership()["all_nodes"]:
            return {}
        return dict(self.find(url_path("_node", "_local", "_versions")) or {})

    def javascript_engine(self):
        # type: () -> t.Optional[str]
        """Return the engine, such as "spidermonkey 91" or "quickjs", or None if it is unknown, as in 3.0 and 3.1."""
        if not CHOICE_OF_ENGINE.applies_to(self.api()):
            return "spidermonkey 1.8.5"
        if not NODE_VERSIONS.applies_to(self.api()):
            return None
        engine = self.node_versions().get("javascript_engine", {})
        if engine.get("name") == "spidermonkey":
            return "{name} {version}".format(**engine)
        return engine.get("name")

    def node_local(self, method, node, segments, query="", body=None):
        # type: (str, str, t.Sequence[str], str, t.Any) -> t.Any
        """Return the JSON of a request to a node's unclustered API, which also works in maintenance mode."""
        url, path = self._replica(node, segments[0])
        if len(segments) > 1:
            path += url_path(*segments[1:])
        response = self._send(method, url + path + query, body)
        return self._parse(response, "{0} {1}".format(method, path), url)

    def unless_deleted(self, database, read):
        # type: (str, t.Callable[[str], t.Any]) -> t.Any
        """Return read(database), or None if that fails and the database has left the shard map."""
        attempts_left = NOT_FOUND_ATTEMPTS
        while True:
            attempts_left -= 1
            try:
                return read(database)
            except FleetError as error:
                reason = error.facts.get("reason")
                # While a database is being deleted, the server can respond with any error.
                if reason not in ("not-found", "server"):
                    raise
                # A 404 alone may also mean that a replica is lost.
                if not self._is_mapped(database):
                    return None
                if reason == "server" or not attempts_left:
                    raise
            self._pause(RETRY_PAUSE)

    def _is_mapped(self, database):
        # type: (str) -> bool
        """Return whether a database is in the shard map."""
        if not NODE_PROXY.applies_to(self.api()):
            return database in self.all_dbs()
        # Unlike /_all_dbs, this works in maintenance mode.
        return self.find(_shard_map_path(database)) is not None

    def was_deleted(self, database, name):
        # type: (str, str) -> bool
        """Return whether a tombstone shows that a client deleted a document or its database.

        What is merely absent may be lost. Only before 3.0 does a database count as deleted because it is not listed.
        """
        if self._is_tombstone(document_path(database, name)):
            return True
        if not NODE_PROXY.applies_to(self.api()):  # the clustered port does not expose the shard map
            return database not in self.all_dbs()
        return self._is_tombstone(_shard_map_path(database))

    def _is_tombstone(self, path):
        # type: (str) -> bool
        response = self._send("GET", self.url + path)
        return bool(response.code == 404 and re.search(r'"reason":\s*"deleted"', response.text))

    def _replica(self, node, shard):
        # type: (str, str) -> tuple[str, str]
        """Return the base URL and path of a node's shard replica."""
        if NODE_PROXY.applies_to(self.api()):
            return self.url, url_path("_node", node, shard)
        return self._node_local_url, url_path(shard)


def _shard_map_path(database):
    # type: (str) -> str
    return url_path("_node", "_local", "_dbs", database)


def _nodes_by_range(shard_map):
    # type: (dict[str, t.Any]) -> dict[str, list[str]]
    """Return the sorted nodes of each range in a shard map document."""
    # Like /DB/_shards, this follows by_node. In a map that was edited by hand, by_range can differ.
    nodes_by_range = {}  # type: dict[str, list[str]]
    for node, ranges in sorted(shard_map.get("by_node", {}).items()):
        for shard_range in ranges:
            nodes_by_range.setdefault(shard_range, []).append(node)
    return nodes_by_range


def _shards_by_range(shard_map):
    # type: (dict[str, t.Any]) -> dict[str, tuple[str, list[str]]]
    """Return the shard name and the assigned nodes for each range in a shard map document."""
    # shard_suffix is a list of character codes.
    name = shard_map["_id"] + u"".join(chr(code) for code in shard_map["shard_suffix"])
    shards = {}
    for shard_range, nodes in shard_map["by_range"].items():
        shards[shard_range] = (u"shards/{0}/{1}".format(shard_range, name), sorted(nodes))
    return shards

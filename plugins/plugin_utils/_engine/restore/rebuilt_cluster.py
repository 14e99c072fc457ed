# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The API calls of a rebuild, to the member, its peers and their load balancers."""

from __future__ import annotations

from functools import cached_property

from ....module_utils._couchdb.node.node import erlang_host
from ..._inputs.values import as_list
from ..._products.cloudant_db.balancers import without_login
from ..._products.cloudant_db.detection import PORT, addresses
from ..._products.cloudant_db.steps import restored_members
from ..._records import Facts, Result
from ..._records.couchdb import SecuritySync
from ..._steps.modules import CLOUDANT_SECURITY_SYNC
from .scope import Restore

MAINTENANCE_WAIT = 60
SYNC_LIMIT = 3600
"""The defaults of the role cloudant_db, which a restore does not load."""
INTERVAL = 0.2


class RebuiltCluster:
    """name: the member's Erlang name. own: the address of its API."""

    def __init__(self, node: Restore) -> None:
        self._node = node
        self._client = restored_members.api_client(node)
        self._options = dict(restored_members.connection(node, node.server))
        self.name = str(node.server["node"])
        self.own: Facts = {"host": self._options.pop("host"), "port": int(self._options["port"])}
        self.balancers = as_list(node.variables.get("cloudant_db_balancers", []))
        self.wait = int(node.variables.get("cloudant_db_maintenance_wait", MAINTENANCE_WAIT))
        self._sync_limit = int(node.variables.get("cloudant_db_sync_limit", SYNC_LIMIT))

    @cached_property
    def peers(self) -> list[str]:
        """The inventory names of the other members. The cluster may have changed since the backup."""
        node = self._node
        itself = (node.host.name, node.source)
        peers = [name for name in restored_members.in_inventory(node) if name not in itself]
        if not peers:  # a new machine may lack fleet_cluster
            peers = [name for name in node.backup_members if name not in itself and name in node.host.hostvars]
        return sorted(peers)

    @cached_property
    def _peer_addresses(self) -> list[Result]:
        node = self._node
        port = int(node.variables.get("cloudant_db_port", PORT))
        found = addresses([node.host.name, *self.peers], node.host.hostvars, port)[1:]
        # Only a peer's own host knows how its container is published. Members are usually alike.
        published = node.server["container"].get("ports", {})
        return [{**address, "port": int(published.get(str(address["port"]), address["port"]))} for address in found]

    @property
    def _members(self) -> list[Facts]:
        return [self.own, *self._peer_addresses]

    @property
    def server_names(self) -> list[str]:
        """The names that the member may have in a load balancer."""
        node = self._node
        host = erlang_host(self.name)
        names = [node.variables.get("cloudant_db_server"), node.host.name, node.source, host, host.partition(".")[0]]
        return [str(name) for name in dict.fromkeys(names) if name]

    def survey_peers(self) -> Result:
        return self._client.call("cloudant_cluster_info", nodes=self._peer_addresses, lost=self.name, **self._options)

    def query_members(self) -> Result:
        """Return the state of all members, or the error."""
        return self._client.attempt("cloudant_cluster_info", nodes=self._members, databases=False, **self._options)

    def servers_of(self, balancer: Facts) -> list[Facts]:
        page = self._client.call(
            "haproxy_info",
            url=without_login(balancer["stats_url"]),
            username=balancer.get("stats_user"),
            password=balancer.get("stats_password"),
            backend=balancer.get("backend"),
            validate_certs=balancer.get("validate_certs"),
            ca_path=balancer.get("ca_path"),
        )
        return [server for backend in page["backends"] for server in backend["servers"]]

    def set_mode(self, state: str, with_peers: bool = False, with_balancers: bool = False) -> Result:
        """Set a state of cloudant_maintenance, and wait until the peers or the load balancers see it too."""
        return self._client.call(
            "cloudant_maintenance",
            state=state,
            host=self.own["host"],
            node=self.name,
            section="couchdb",
            observers=self._peer_addresses if with_peers else None,
            balancers=self.balancers if with_balancers else None,
            server=self.server_names,
            interval=INTERVAL,
            wait=self.wait,
            force=True,  # the rebuild checks the peers itself, and an incomplete member must never serve
            **self._options,
        )

    def sync(self, stall_timeout: int | None = None) -> None:
        """Wait until the member and its peers have each other's writes."""
        if self._node.of_peers["shards"]:
            options = {"node": self.name, "interval": INTERVAL, "stall_timeout": stall_timeout or self._sync_limit}
            self._client.call("cloudant_sync", nodes=self._members, **options, **self._options)

    def repair(self) -> SecuritySync:
        """Give the member what the sync does not cover."""
        rebuilt = {"stall_timeout": self._sync_limit}
        options = {"nodes": self._members, "wait": self.wait, "rebuilt": rebuilt}
        return self._client.call(CLOUDANT_SECURITY_SYNC, **options, **self._options)

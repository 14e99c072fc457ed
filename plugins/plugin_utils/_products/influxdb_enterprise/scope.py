# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role influxdb_enterprise. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

from functools import cached_property
from typing import cast

from ....module_utils._product_names import INFLUXDB
from ..._inputs.values import as_list
from ..._node.gates import turn
from ..._node.inventory import members, possible_peers
from ..._records import Facts, Result
from ..._steps.host import Host
from ..._steps.scope import Fact, Setting, text
from ..influxdb.records import EnterpriseNode
from ..influxdb.scope import InfluxServer
from ..influxdb.verification import current_http
from .node import BINARIES, DATA, nodes, rewrites_metadata


class ClusterNode(InfluxServer):
    """A meta node or a data node."""

    prefix = "influxdb_enterprise_"

    package = Setting(text)
    service = Setting(text)
    config_path = Setting(text)
    api_host = Setting(text, "influxdb_enterprise_host")
    meta_port = Setting(int)
    delegate = Setting(text)
    shared_secret = Setting(text)
    backup = Setting(text)
    balancers = Setting(as_list)
    server = Setting(text)
    settle_limit = Setting(int)
    handoff_limit = Setting(int)
    instance = Setting(text, "fleet_instance", "")

    node = Fact(cast(EnterpriseNode, {}))
    peers = Fact[list[Facts]]([])  # the members outside this run
    cluster_info = Fact[Result]({})  # the last result of influxdb_cluster_info, failed or not
    shard_info = Fact[Result]({})  # the same of influxdb_shard_info
    announced = Fact[list[Facts]]([])  # the changes of the service that staging predicted
    full_backup = Fact[Facts]({})  # the options of influxdb_cluster_backup, if this node takes it
    has_rejoined = Fact(False)
    changes_to_verify = Fact[list[dict[str, str]]]([])  # host and id
    is_balanced = Fact(False)  # it has own_balancers, which other hosts cannot read
    stops_cluster = Fact(False)  # the rollback changes all nodes at once
    awaits_metadata = Fact(False)  # the data node rolls back after the meta nodes have restored the metadata
    unknown_shards = Fact[list[dict[str, str]]]([])  # those that the restored metadata does not list

    @property
    def api_client(self) -> Host:
        """The host whose modules query the cluster's APIs."""
        return self.host.via(self.delegate)

    @property
    def api(self) -> Facts:
        return {**self.node["address"], "ssl": current_http(self.node)["https"]}

    @property
    def address(self) -> str:
        return self.api_host or self.host.address

    @property
    def observer(self) -> str:
        """The option product of node_service."""
        return f"influxdb_{self.node['kind']}"

    @property
    def service_names(self) -> Facts:
        """The options of node_service that identify the node."""
        return {"service": self.node["service"]["name"], "program": self._binary, "config": self.node["config_path"]}

    @property
    def _binary(self) -> str:
        """The binary of an archive install, or else that of the running service, or else the packaged one."""
        if self.fleet.binary:
            return self.fleet.binary
        for process in self.node["processes"]:
            if process["service"]:
                return process["exe"]
        return f"/usr/bin/{BINARIES[self.node['kind']]}"

    @property
    def is_data_node(self) -> bool:
        return self.node["kind"] == DATA

    @cached_property
    def inventory(self) -> list[str]:
        """The cluster's hosts, this one first."""
        candidates = possible_peers([self.host.name], self.variables, INFLUXDB)
        return members(self.host.name, self.host.hostvars, candidates)

    @cached_property
    def hosts(self) -> list[str]:
        """The cluster's hosts in this run, this one first."""
        selected = self.fleet.run.selected_hosts
        return [name for name in self.inventory if name in selected]

    @property
    def nodes(self) -> list[EnterpriseNode]:
        """The records of those hosts that were inspected."""
        return nodes(self.hosts, self.host.hostvars)

    @property
    def members(self) -> list[EnterpriseNode]:
        """The nodes and the peers, both of which the health gates cover."""
        return self.nodes + cast(list[EnterpriseNode], self.peers)

    @property
    def own_balancers(self) -> list[Facts]:
        """The load balancers in front of this node. A meta node has none."""
        if not self.is_data_node:
            return []
        return self.balancers

    @property
    def takes_full_backup(self) -> bool:
        """Whether a full backup of the cluster is requested, and this is the meta leader."""
        return self.backup == "full" and self.node["leads"]

    @property
    def changes_at_once(self) -> bool:
        """Whether other nodes change together with this one, as in some rollbacks."""
        return len(turn(self.fleet.run.plan, self.host.name)) > 1

    @property
    def rewrites_metadata(self) -> bool:
        """Whether the old version of the planned change cannot read the new version's metadata."""
        return rewrites_metadata(self.node, self.fleet.plan_node["from"], self.fleet.plan_node["to"])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provisions Cloudant Local with CAST, following IBM's manual."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from dbfleet_lab.containers.node import Node
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.packaging import cloudant_packages, packages
from dbfleet_lab.provisioning.clustered import Clustered
from dbfleet_lab.provisioning.haproxy import BESIDE_RPM, STATISTICS, Balancing, HAProxy
from dbfleet_lab.provisioning.interface import Fleet, FleetSpec, in_parallel
from dbfleet_lab.shell import LabError

BALANCING = Balancing(port=80, stats_uri="/_haproxy", backend="dbfarm")
DBNODE, LBNODE = "/root/cluster_dbnode.yaml", "/root/lbnode.yaml"


class Cloudant(Clustered):
    """Simulated clusters with the names, layout and tools of Cloudant Local."""

    name = erlang_user = "cloudant"
    versions = tuple(cloudant_packages.RELEASES)
    default = "1.0.0.5"
    images = ("cluster", "rhel8")

    def check(self, spec: FleetSpec) -> None:
        super().check(spec)
        if spec.balancers and len(set(spec.clusters)) > 1:
            raise LabError("a load balancer of Cloudant Local serves one cluster; bring up a fleet for each")

    def nodes(self, spec: FleetSpec) -> list[Node]:
        return [_with_cast_dependencies(node) for node in super().nodes(spec)]

    @property
    def balancers(self) -> HAProxy:
        return CloudantBalancer(self, BALANCING)

    def make(self, fleet: Fleet, nodes: Sequence[Node]) -> None:
        podman, first, others = fleet.podman, nodes[0], nodes[1:]
        in_parallel(partial(_run_installer, fleet), nodes)
        first.run(podman, "cast", "system", "install", "-p", couch_fixture.ADMIN[1], "-db")
        first.run(podman, "cast", "cluster", "export", DBNODE)
        exported = first.run(podman, "cat", DBNODE)
        in_parallel(partial(_install_additional, fleet, exported), others)
        if others:
            first.run(podman, "cast", "cluster", "add", *(node.hostname for node in others))


class CloudantBalancer(HAProxy):
    """Balancers that CAST configures."""

    def nodes(self, spec: FleetSpec) -> list[Node]:
        return [_with_cast_dependencies(node) for node in super().nodes(spec)]

    def configure(self, fleet: Fleet, node: Node) -> None:
        user, password = STATISTICS
        nodes = [{"hostname": found.hostname, "ipaddress": found.address} for found in fleet.of(self.database)]
        _run_installer(fleet, node)
        # JSON is YAML.
        settings = {"lbnode": {"users": {user: password}, "nodes": nodes}}
        fleet.podman.write(node.container, LBNODE, json.dumps(settings))
        node.run(fleet.podman, "cast", "system", "install", "-lb", "-c", LBNODE)


def _with_cast_dependencies(node: Node) -> Node:
    """Add the packages of the `cluster` image to an rpm node."""
    return (
        replace(node, needs=(*BESIDE_RPM, "python3-yaml", "runit", "runit-run"))
        if node.kind.packages == "rpm"
        else node
    )


def _install_additional(fleet: Fleet, exported: str, node: Node) -> None:
    fleet.podman.write(node.container, DBNODE, exported)
    node.run(fleet.podman, "cast", "system", "install", "-c", DBNODE, "-db")


def _run_installer(fleet: Fleet, node: Node) -> None:
    installer = node.put(fleet.podman, packages.find(fleet.cache, "cloudant", fleet.spec.version, node.kind.packages))
    node.run(fleet.podman, installer, "--", "-s")
    node.run(fleet.podman, "rm", installer)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provisions HAProxy in front of database clusters, with keepalived if there are several load balancers."""

from __future__ import annotations

import base64
import csv
import http.client
from dataclasses import dataclass
from functools import partial
from typing import Any

from dbfleet_lab.containers.images import IMAGES, Image
from dbfleet_lab.containers.node import Node
from dbfleet_lab.containers.podman import LABEL, NETWORK, Podman
from dbfleet_lab.packaging import haproxy_packages, packages
from dbfleet_lab.provisioning.interface import Database, Fleet, FleetSpec, Product, in_parallel
from dbfleet_lab.shell import wait_until

CONFIG = "/etc/haproxy/haproxy.cfg"
CONFIG_BESIDE = "/etc/haproxy/conf.d/backends.cfg"
"""Red Hat's unit reads this too, and Debian's does not."""
KEEPALIVED = "/etc/keepalived/keepalived.conf"
STATISTICS = ("haproxy_stat", "lab-stats-pw")
# The capabilities that keepalived needs for the virtual address and VRRP.
VRRP = ("NET_ADMIN", "NET_RAW")
# As on a real host, root can list the sockets of a worker that has dropped its privileges.
INSPECT = "SYS_PTRACE"
HIGHEST_PRIORITY = 101
# HAProxy's dependencies and companion packages on rpm nodes.
BESIDE_RPM = ("keepalived", "libopentracing-c-wrapper0")

# Based on the sample in CouchDB's sources, with faster checks and authenticated statistics.
COMMON = """\
global
    maxconn 512
    spread-checks 5
    user haproxy
    group haproxy
    log stdout format raw local0
    stats socket /run/haproxy/admin.sock mode 660 level admin

defaults
    mode http
    log global
    monitor-uri /_haproxy_health_check
    option log-health-checks
    option httplog
    balance roundrobin
    option forwardfor
    option redispatch
    retries 4
    option http-server-close
    timeout client 150000
    timeout server 3600000
    timeout connect 500
    stats enable
    stats uri {uri}
    stats auth {user}:{password}
"""
FAILOVER = """\
global_defs {{
    enable_script_security
    script_user root
}}

vrrp_script haproxy {{
    script "/usr/bin/pgrep -x haproxy"
    interval 1
    # The default is the interval. On a busy machine, both balancers would then give up the address.
    timeout 10
}}

vrrp_instance balancers {{
    interface eth0
    state {state}
    virtual_router_id {router}
    priority {priority}
    virtual_ipaddress {{
        {address}
    }}
    track_script {{
        haproxy
    }}
}}
"""


@dataclass(frozen=True)
class Balancing:
    """The load balancer settings for one database product."""

    port: int
    stats_uri: str
    backend: str
    section: str = ""
    """Template for one cluster's sections. Takes the port, servers, a name suffix and statistics settings."""


@dataclass(frozen=True)
class HAProxy(Product):
    """Load balancers that each serve all clusters of a fleet, on consecutive ports."""

    database: Database
    balancing: Balancing
    port_offset: int = 0
    """Added to the database's port, so that both can be on one node."""

    name = "haproxy"
    group = "cloudant_lb"
    prefix = "lb"

    @property
    def port(self) -> int:
        return self.balancing.port + self.port_offset

    def nodes(self, spec: FleetSpec) -> list[Node]:
        """Return the load balancer nodes, which use the same package format as the database nodes."""
        has_rpm = IMAGES[spec.images[0]].packages == "rpm"
        return [
            Node(
                fleet=spec.name,
                name=f"{self.prefix}{number}",
                image="rhel8" if has_rpm else "cluster",
                version="2.6",
                cluster="balancers",
                product=self.name,
                domain=f"{spec.name}.test",
                capabilities=(INSPECT, *VRRP) if spec.balancers > 1 else (INSPECT,),
                needs=BESIDE_RPM if has_rpm else (),
            )
            for number in range(1, spec.balancers + 1)
        ]

    def provision(self, fleet: Fleet) -> None:
        balancers = fleet.of(self)
        if len(balancers) > 1:
            _reserve_address(fleet, balancers[0].kind)
        in_parallel(partial(self._provision, fleet), balancers)
        if len(balancers) > 1:
            address = virtual_address(fleet.podman, fleet.spec.name)
            wait_until(f"a balancer serves {address}", lambda: bool(self.servers(address)))
            print(f"virtual address: {address}", flush=True)

    def host_variables(self, fleet: Fleet, node: Node) -> dict[str, Any]:
        urls = {"cloudant_lb_stats_url": self._stats_url(node), "cloudant_lb_url": self._up_url(node.address)}
        return super().host_variables(fleet, node) | urls

    def variables(self, fleet: Fleet) -> dict[str, Any]:
        user, password = STATISTICS
        variables = {
            "cloudant_db_flavour": self.database.name,
            "cloudant_lb_stats_user": user,
            "cloudant_lb_stats_password": password,
            "cloudant_lb_backends": [self._backend(cluster, fleet) for cluster in fleet.clusters(self.database)],
        }
        if len(fleet.of(self)) < 2:
            return variables
        address = virtual_address(fleet.podman, fleet.spec.name)
        return variables | {"cloudant_lb_virtual_address": address, "cloudant_lb_virtual_url": self._up_url(address)}

    def inventory_entries(self, fleet: Fleet, cluster: str) -> list[dict[str, str]]:
        """Return a cluster's load balancers as an inventory value for its nodes."""
        user, password = STATISTICS
        access = {"stats_user": user, "stats_password": password, "backend": self._backend(cluster, fleet)}
        return [{"stats_url": self._stats_url(node), **access} for node in fleet.of(self)]

    def configure(self, fleet: Fleet, node: Node) -> None:
        """Configure HAProxy and start it."""
        config = self._config(fleet)
        if node.kind.packages == "rpm":
            config, backend, more = config.partition("\nbackend ")
            fleet.podman.write(node.container, CONFIG_BESIDE, backend + more)
        fleet.podman.write(node.container, CONFIG, config)
        node.run(fleet.podman, "systemctl", "enable", "--now", "haproxy")

    def _provision(self, fleet: Fleet, node: Node) -> None:
        if node.kind.packages == "rpm":
            node.install(fleet.podman, packages.find(fleet.cache, self.name, haproxy_packages.INSTALLED, "rpm"))
        self.configure(fleet, node)
        if len(fleet.of(self)) > 1:
            fleet.podman.write(node.container, KEEPALIVED, _keepalived(fleet, node, fleet.of(self).index(node)))
            node.run(fleet.podman, "systemctl", "restart", "keepalived")
        wait_until(f"all servers are up on {node.name}", lambda: set(self.servers(node.address).values()) == {"UP"})
        print(f"{node.name}: {node.image} at {node.address}, {self._stats_url(node)}", flush=True)

    def servers(self, address: str) -> dict[str, str]:
        """Return a load balancer's backend servers and their status."""
        login = base64.b64encode(":".join(STATISTICS).encode()).decode()
        connection = http.client.HTTPConnection(address, self.port, timeout=10)
        try:
            connection.request("GET", f"{self.balancing.stats_uri};csv", headers={"Authorization": f"Basic {login}"})
            text = connection.getresponse().read().decode()
        finally:
            connection.close()
        rows = csv.DictReader(text.lstrip("# ").splitlines())
        return {row["svname"]: row["status"] for row in rows if row["svname"] not in ("FRONTEND", "BACKEND")}

    def _config(self, fleet: Fleet) -> str:
        user, password = STATISTICS
        statistics = {"uri": self.balancing.stats_uri, "user": user, "password": password}
        return COMMON.format(**statistics) + "".join(
            self.balancing.section.format(
                suffix=self._suffix(cluster, fleet),
                port=self.port + index,
                **statistics,
                servers="\n".join(
                    f"    server {node.name} {node.address}:{self.balancing.port} check inter 1s" for node in nodes
                ),
            )
            for index, (cluster, nodes) in enumerate(fleet.clusters(self.database).items())
        )

    def _suffix(self, cluster: str, fleet: Fleet) -> str:
        return f"-{cluster}" if len(fleet.clusters(self.database)) > 1 else ""

    def _backend(self, cluster: str, fleet: Fleet) -> str:
        return self.balancing.backend + self._suffix(cluster, fleet)

    def _stats_url(self, node: Node) -> str:
        return f"http://{node.address}:{self.port}{self.balancing.stats_uri}"

    def _up_url(self, address: str) -> str:
        """Return a URL that a backend server handles."""
        return f"http://{address}:{self.port}/_up"


def _reserve_address(fleet: Fleet, image: Image) -> None:
    """Reserve an address by assigning it to a container that does not use it."""
    fleet.podman.run(
        *["run", "--detach", "--name", _holder(fleet.spec.name), "--network", NETWORK, "--cap-add=NET_ADMIN"],
        *["--label", f"{LABEL}=1", "--label", f"{LABEL}.fleet={fleet.spec.name}", image.tag],
        *["sh", "-c", "ip address flush dev eth0 && exec sleep infinity"],
    )


def _holder(fleet: str) -> str:
    return f"dbfleet-{fleet}-virtual-address"


def virtual_address(podman: Podman, fleet: str) -> str:
    """Return the address that a fleet's load balancers share."""
    return podman.address(_holder(fleet))


def _keepalived(fleet: Fleet, node: Node, index: int) -> str:
    """Return one node's keepalived configuration. Each fleet has its own router id."""
    address = virtual_address(fleet.podman, fleet.spec.name)
    return FAILOVER.format(
        state="BACKUP" if index else "MASTER",
        router=address.rpartition(".")[2],
        priority=HIGHEST_PRIORITY - index,
        address=address,
    )

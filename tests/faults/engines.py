# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Privileged lab hosts whose servers run in Docker or Podman, deployed in the ways that operators use."""

from __future__ import annotations

import json
import os
import shlex
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from typing import Any

import pytest
from conftest import PODMAN, Fleet
from couchdb_fleet import Cluster
from influxdb2_fleet import NODE, SETUP, Fleet2
from runs import Run

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.containers import engines, server_images
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets import couch_fixture, influxdb2_fixture, production
from dbfleet_lab.loopback import influxd
from dbfleet_lab.loopback.couchdb import NO_SPINNING
from dbfleet_lab.shell import wait_until

HOSTS = ("--image", "engines", "--version", "none")
SECRET = "lab-environment-pw"
"""A secret in each container's environment that no Ansible variable holds, so that no_log cannot hide it."""
START = 180

needs_engines = pytest.mark.skipif(
    not (engines.allowed() and os.environ.get("DBFLEET_LAB_IMAGES")),
    reason="needs DBFLEET_LAB_ENGINES=1 and DBFLEET_LAB_IMAGES",
)


def available(product: str, pattern: str) -> str:
    """Return the last tag that matches a glob, or skip the test."""
    place = f"repositories/library/{product}/_manifests/tags/{pattern}"
    tags = [tag.name for store in server_images.selected(PODMAN.cache) for tag in store.glob(place)]
    return max(tags) if tags else pytest.skip(f"DBFLEET_LAB_IMAGES has no {product}:{pattern}")


@dataclass(frozen=True)
class Server:
    """A container, named after its image."""

    name: str
    version: str
    ports: tuple[int, ...]
    volumes: dict[str, str]
    """Paths in the container, by volume name or host path."""
    environment: dict[str, str]

    @property
    def image(self) -> str:
        return f"{self.name}:{self.version}"

    def settings(self) -> tuple[list[str], list[str], list[str]]:
        """Return the ports, volumes and variables in the short syntax that all definitions share."""
        return (
            [f"{port}:{port}" for port in self.ports],
            [f"{source}:{target}" for source, target in self.volumes.items()],
            [f"{name}={value}" for name, value in self.environment.items()],
        )

    def arguments(self) -> str:
        flags = zip(("-p", "-v", "-e"), self.settings(), strict=True)
        options = [f"{flag} {shlex.quote(value)}" for flag, values in flags for value in values]
        return " ".join([f"--name {self.name}", *options, self.image])


@dataclass(frozen=True)
class Definition:
    """What defines a container, and its owner's commands."""

    engine: str
    again: str
    """The owner's routine command."""
    first: str = ""
    """The command that creates the container, if it is another."""
    file: str = ""
    text: str = ""


def compose(server: Server) -> Definition:
    file = f"/srv/{server.name}/compose.yml"
    text = f"services:\n  {server.name}:\n    image: {server.image}  # ours\n    container_name: {server.name}\n"
    text += "    restart: unless-stopped\n"
    for key, values in zip(("ports", "volumes", "environment"), server.settings(), strict=True):
        text += f"    {key}:\n" + "".join(f"      - {json.dumps(value)}\n" for value in values)
    if named := [source for source in server.volumes if "/" not in source]:
        text += "volumes:\n" + "".join(f"  {name}:\n" for name in named)
    return Definition("docker", f"docker compose -f {file} up -d", file=file, text=text)


def docker_run(server: Server) -> Definition:
    return Definition("docker", f"docker restart {server.name}", f"docker run -d --restart always {server.arguments()}")


def podman_run(server: Server) -> Definition:
    return Definition("podman", f"podman restart {server.name}", f"podman run -d --restart always {server.arguments()}")


def quadlet(server: Server) -> Definition:
    ports, volumes, environment = server.settings()
    lines = ["[Container]", "# ours", f"Image=docker.io/library/{server.image}", f"ContainerName={server.name}"]
    lines += [f"PublishPort={port}" for port in ports] + [f"Volume={volume}" for volume in volumes]
    lines += [f'Environment="{variable}"' for variable in environment]
    lines += ["[Service]", "Restart=always", "[Install]", "WantedBy=multi-user.target", ""]
    again = f"systemctl daemon-reload && systemctl restart {server.name}"
    return Definition("podman", again, file=f"/etc/containers/systemd/{server.name}.container", text="\n".join(lines))


def unit(server: Server) -> Definition:
    text = f"""\
[Unit]
Requires=docker.service
After=docker.service
[Service]
# ours
ExecStartPre=-/usr/bin/docker rm -f {server.name}
ExecStart=/usr/bin/docker run --rm {server.arguments()}
ExecStop=/usr/bin/docker stop {server.name}
Restart=always
[Install]
WantedBy=multi-user.target
"""
    again = f"systemctl daemon-reload && systemctl restart {server.name}"
    file = f"/etc/systemd/system/{server.name}.service"
    return Definition("docker", again, f"systemctl enable --now {server.name}", file, text)


Define = Callable[[Server], Definition]


class Hosts(Fleet):
    """Hosts with one server container each."""

    server: Server
    definition: Definition
    new: str
    """The default target version."""

    def target(self) -> dict[str, Any]:
        return {"fleet_package": {"image": f"{self.server.name}:{self.new}"}}

    def use_compose(self, version: str) -> None:
        """Give all hosts a version of Compose. "1.29" adds `docker-compose`; "2.26" or "5" replaces `docker compose`."""
        for node in self.hosts:
            engines.use_compose(PODMAN, container_name(self.name, node), version)

    def deploy(self, node: str, server: Server, define: Define) -> None:
        self.server, self.definition = server, define(server)
        binds = [source for source in server.volumes if "/" in source]
        self.sh(node, shlex.join(["mkdir", "-p", f"/srv/{server.name}", *binds]))
        if self.definition.file:
            PODMAN.write(container_name(self.name, node), self.definition.file, self.definition.text)
        self.sh(node, self.definition.first or self.definition.again)

    def inside(self, node: str, *command: str) -> str:
        return self.sh(node, shlex.join([self.definition.engine, "exec", self.server.name, *command]))

    def owner_acts(self) -> None:
        """Prune the images and run the owner's routine command. Afterwards no image can be pulled again."""
        for node in self.hosts:
            self.sh(node, f"systemctl stop docker-registry && {self.definition.engine} image prune -af")
            self.sh(node, self.definition.again)

    def definitions(self) -> list[str]:
        return [self.sh(node, f"cat {self.definition.file}") for node in self.hosts if self.definition.file]

    def roll_back(self, **variables: Any) -> Run:
        return self.run(playbook="rollback", fleet_hosts=self.playbook, **variables)


class InfluxHost(Hosts, Fleet2):
    """One host with InfluxDB and production data."""

    def require(self, version: str) -> None:
        with closing(self.client()) as client:
            assert client.wait(START).lstrip("v") == version
            assert production.differences(client, self.models[NODE]) == []

    def flush(self) -> None:
        if self.server.version.startswith("1."):
            for database in production.DATABASES:
                self.inside(NODE, "influxd", *influxd.flush_arguments(database, "/tmp/flush"))
        else:
            shards = self.inside(NODE, "sh", "-c", "echo /var/lib/influxdb2/engine/wal/*/*/*").split()
            influxdb2_api.flush(self.client(), [os.path.basename(shard) for shard in shards])


class CouchHosts(Hosts, Cluster):
    """A cluster of CouchDB."""

    def wait(self) -> None:
        names = sorted(f"couchdb@{self.address(node)}" for node in self.hosts)
        wait_until("all nodes are connected", lambda: all(one == (names, names) for one in self.members()), START)


def influxdb(
    fleet: Callable[..., Any], old: str, new: str, define: Define, *options: str, bind: bool = False, size: str = "tiny"
) -> InfluxHost:
    """Start a host with InfluxDB on named volumes or bind mounts. The options are those of `lab up`."""
    old, new = available("influxdb", old), available("influxdb", new)
    if is_v1 := old.startswith("1."):
        paths, login = {"data": "/var/lib/influxdb"}, ("influxdb_admin_user", "influxdb_admin_password")
        environment = {"INFLUXDB_REPORTING_DISABLED": "true", "INFLUXDB_HTTP_AUTH_ENABLED": "true"}
    else:
        paths, login = {"data": "/var/lib/influxdb2", "config": "/etc/influxdb2"}, ("influxdb_token",)
        environment = {"INFLUXD_REPORTING_DISABLED": "true"}
    volumes = {f"/srv/influxdb/{name}" if bind else name: path for name, path in paths.items()}
    one = fleet(*HOSTS, *options, kind=InfluxHost, **{name: SETUP[name] for name in login})
    one.new = new
    one.deploy(NODE, Server("influxdb", old, (8086,), volumes, {**environment, "BACKUP_PASSWORD": SECRET}), define)
    with closing(one.client()) as client:
        client.wait(START)
        one.models = {NODE: production.load(client, size, flush=one.flush)}
        if not is_v1:
            influxdb2_fixture.add_extras(client)
    return one


def couchdb(fleet: Callable[..., Any], old: str, new: str, define: Define = compose, nodes: int = 3) -> CouchHosts:
    """Start a cluster with its data in named volumes and etc/local.d in bind mounts."""
    old, new = available("couchdb", old), available("couchdb", new)
    cluster = fleet(*HOSTS, "--product", "couchdb", "--nodes", str(nodes), kind=CouchHosts)
    cluster.new = new
    volumes = {"data": "/opt/couchdb/data", "/srv/couchdb/local.d": "/opt/couchdb/etc/local.d"}
    ports = "-kernel inet_dist_listen_min 9100 -kernel inet_dist_listen_max 9100"
    for node in cluster.hosts:
        environment = {
            "NODENAME": cluster.address(node),
            "COUCHDB_USER": couch_fixture.ADMIN[0],
            "COUCHDB_PASSWORD": couch_fixture.ADMIN[1],
            "COUCHDB_SECRET": SECRET,
            "ERL_FLAGS": f"-setcookie {SECRET} {ports} {NO_SPINNING}",
        }
        cluster.deploy(node, Server("couchdb", old, (5984, 4369, 9100), volumes, environment), define)
    wait_until("all nodes respond", lambda: all(cluster.versions()), START)
    first, *others = cluster.couches(list(cluster.hosts))
    for other in others:
        other.put("_node", "_local", "_config", "couchdb", "uuid", body=first.get()["uuid"])
        first.put("_node", "_local", "_nodes", f"couchdb@{other.address}")
    cluster.wait()
    for database in couch_fixture.SYSTEM_DATABASES:
        first.put(database, tolerate=[couch_fixture.EXISTS])
    couch_fixture.load(first)
    cluster.wait_for_replicas(*(database.name for database in couch_fixture.DATABASES))
    return cluster

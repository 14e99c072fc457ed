# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provisions standalone InfluxDB servers."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import datetime, timezone
from functools import partial
from pathlib import Path
from typing import Any

from dbfleet_lab import influxdb_0_11
from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers import keys
from dbfleet_lab.containers.keys import Certificate
from dbfleet_lab.containers.node import PRODUCTION, RECORDED, SMALL, Node
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.datasets import influxdb_fixture, production
from dbfleet_lab.loopback import influxd
from dbfleet_lab.packaging import influx_packages, packages, vendor_packages
from dbfleet_lab.provisioning.interface import Database, Fleet, FleetSpec, in_parallel
from dbfleet_lab.shell import LabError

CONFIG = "/etc/influxdb/influxdb.conf"
STORAGE = "/var/lib/influxdb"
UNIT = "/lib/systemd/system/influxdb.service"
TLS_FOLDER = "/etc/influxdb/tls"


class InfluxDB(Database):
    """InfluxDB 0.10 and later."""

    name = group = "influxdb"
    prefix = "influx"
    versions = tuple(influx_packages.RELEASES)
    default = "1.3.9"
    needs_hostname = False

    def check(self, spec: FleetSpec) -> None:
        super().check(spec)
        if spec.balancers:
            raise LabError("--balancers needs a clustered product, and influxdb is standalone")
        if spec.data == RECORDED and spec.version not in influxdb_0_11.RECORDED:
            raise LabError(f"no recorded data for {spec.version}; available: {', '.join(influxdb_0_11.RECORDED)}")
        if spec.data == RECORDED and spec.version == "0.10.3" and spec.auth:
            raise LabError("the recorded 0.10.3 has no users, so --auth is not supported")
        if spec.https and influxdb_0_11.is_old(spec.version):
            raise LabError(f"--https is not supported for {spec.version}")

    def nodes(self, spec: FleetSpec) -> list[Node]:
        return [
            Node(
                fleet=spec.name,
                name=f"{spec.prefix}{index + 1}",
                image=image,
                version=spec.version,
                cluster=spec.cluster(index),
                auth=spec.auth,
                https=spec.https,
                data=spec.data,
            )
            for index, image in enumerate(spec.images)
        ]

    def provision(self, fleet: Fleet) -> None:
        in_parallel(partial(_provision, fleet), fleet.of(self))

    def host_variables(self, fleet: Fleet, node: Node) -> dict[str, Any]:
        model = {"lab_model": str(model_file(node, fleet.cache))} if node.data == PRODUCTION else {}
        return {**super().host_variables(fleet, node), **model}

    def variables(self, fleet: Fleet) -> dict[str, Any]:
        variables: dict[str, Any] = {}
        if fleet.spec.quick:  # the lab's clients resend at once
            variables["influxdb_catch_up_delay"] = 1
        if fleet.spec.auth:
            variables["influxdb_admin_user"], variables["influxdb_admin_password"] = _admin(fleet.spec.data)
        if fleet.spec.https:
            variables["influxdb_ca_path"] = str(keys.ca_certificate(fleet.cache))
        return variables

    def load(self, node: Node, cache: Cache) -> str:
        server = client(node, cache)
        points = influxdb_fixture.load(server, node.name, datetime.now(timezone.utc), server.wait(), sparse=node.quick)
        return f"{points} points"


def client(node: Node, cache: Cache) -> Influx:
    """Return an administrator's client for a node."""
    return Influx(
        node.address, _admin(node.data) if node.auth else None, keys.ca_certificate(cache) if node.https else None
    )


def model_file(node: Node, cache: Cache) -> Path:
    """Return the file with the model of a node's production data."""
    return cache.part("fleets") / node.fleet / f"{node.name}.model.json"


def start(node: Node, podman: Podman, cache: Cache) -> str:
    """Start the service, wait until it responds, and return its version."""
    node.run(podman, "service", "influxdb", "start")
    return client(node, cache).wait()


def _provision(fleet: Fleet, node: Node) -> None:
    node.install(fleet.podman, packages.find(fleet.cache, node.product, node.version, node.kind.packages))
    if not node.kind.systemd and vendor_packages.versions("influxdb"):
        # The vendor's init script fails if the container cannot raise its limit to 65536.
        fleet.podman.write(node.container, "/etc/default/influxdb", "OPEN_FILE_LIMIT=1024\n", append=True)
    if node.data == PRODUCTION or node.auth or node.https or fleet.spec.indexes:
        _reset(node, fleet.podman)
    if node.kind.systemd:
        _outlive_the_server(node, fleet.podman)
    _configure(
        node, fleet.podman, keys.certificate(fleet.cache, fleet.folder, node.name, node.address) if node.https else None
    )
    if indexes := fleet.spec.indexes:
        _set_index(node, fleet.podman, indexes[fleet.nodes.index(node) % len(indexes)])
    if node.data == RECORDED:
        _unpack(node, fleet.podman)
    version = start(node, fleet.podman, fleet.cache)
    if node.data == PRODUCTION:
        model = production.load(
            client(node, fleet.cache), fleet.spec.size, node.name, partial(_flush, node, fleet.podman)
        )
        model.save(model_file(node, fleet.cache))
    data = InfluxDB().load(node, fleet.cache) if node.data == SMALL else f"data: {node.data}"
    print(f"{node.name}: {node.image} at {node.address}, influxdb {version}, {data}", flush=True)


def _reset(node: Node, podman: Podman) -> None:
    """Stop a server that its package started with the default configuration, as Debian's does, and remove its data."""
    script = (
        f"if pgrep -x influxd; then service influxdb stop && rm -rf {STORAGE}/data {STORAGE}/meta {STORAGE}/wal; fi"
    )
    node.run(podman, "sh", "-c", script)


def _set_index(node: Node, podman: Podman, index: str) -> None:
    config = node.run(podman, "cat", CONFIG)
    settings = {"index-version": f'"{index}"'}
    if index == "tsi1" and "max-index-log-file-size" in config:
        # A small log makes the index reach .tsi files with few series, as it does in production with many.
        settings["max-index-log-file-size"] = '"1k"'
    podman.write(node.container, CONFIG, _with_settings(config, "data", settings))


def _flush(node: Node, podman: Podman) -> None:
    scratch = "/root/flush"
    for database in production.DATABASES:
        node.run(podman, "influxd", *influxd.flush_arguments(database, scratch))
    node.run(podman, "rm", "-r", scratch)


def _configure(node: Node, podman: Podman, server: Certificate | None) -> None:
    """Disable usage reporting, and enable authentication and TLS if requested."""
    http = {"auth-enabled": "true"} if node.auth else {}
    # Recorded data ages, and must not expire during a test.
    retention = {"enabled": "false"} if node.data == RECORDED else {}
    if server:
        http.update(_tls_settings())
        install_certificate(node, podman, server)
    packaged = node.run(podman, "cat", CONFIG)
    silent = disable_reporting(packaged)
    edited = _with_settings(_with_settings(silent, "http", http), "retention", retention)
    if edited != packaged:
        podman.write(node.container, CONFIG, edited)


def _outlive_the_server(node: Node, podman: Podman) -> None:
    """Make the wrapper shell of versions before 1.0 exit after the server.

    Otherwise systemd in a container misses the exit of the last process, and a stop takes 90 s.
    """
    node.run(podman, "sed", "-i", 's|sh -c "/usr/bin/influxd|sh -c "trap : TERM; /usr/bin/influxd|', UNIT)
    node.run(podman, "systemctl", "daemon-reload")


def install_certificate(node: Node, podman: Podman, server: Certificate) -> None:
    """Put a certificate and its key into TLS_FOLDER."""
    node.run(podman, "install", "-d", "-o", "root", "-g", "influxdb", "-m", "0750", TLS_FOLDER)
    podman.write(node.container, f"{TLS_FOLDER}/server.pem", server.certificate)
    podman.write(node.container, f"{TLS_FOLDER}/server.key", server.key)
    node.run(podman, "chown", "influxdb:influxdb", f"{TLS_FOLDER}/server.key")
    node.run(podman, "chmod", "0400", f"{TLS_FOLDER}/server.key")


def _unpack(node: Node, podman: Podman) -> None:
    """Replace the empty data directory with one recorded from a real server."""
    inside = node.put(podman, influxdb_0_11.RECORDED[node.version])
    node.run(podman, "tar", "-xzf", inside, "-C", STORAGE)
    # The recorded 0.10.3 expects its meta service on a non-default port.
    node.run(podman, "sed", "-i", "s/:18491/:8091/", f"{STORAGE}/meta/node.json")
    node.run(podman, "chown", "-R", "influxdb:influxdb", STORAGE)
    node.run(podman, "rm", inside)


def _admin(data: str) -> tuple[str, str]:
    return influxdb_0_11.RECORDED_ADMIN if data == RECORDED else influxdb_fixture.ADMIN


def _tls_settings() -> dict[str, str]:
    return {
        "https-enabled": "true",
        "https-certificate": f'"{TLS_FOLDER}/server.pem"',
        "https-private-key": f'"{TLS_FOLDER}/server.key"',
    }


def disable_reporting(packaged: str) -> str:
    """Return the packaged configuration with usage reporting disabled."""
    return re.sub("^(# )?reporting-disabled = false$", "reporting-disabled = true", packaged, flags=re.MULTILINE)


def _with_settings(packaged: str, section: str, settings: Mapping[str, str]) -> str:
    """Set keys in one section by editing their sample lines, whether commented out or not."""
    before, header, rest = packaged.partition(f"\n[{section}]\n")
    body, separator, after = rest.partition("\n[")
    for key, value in settings.items():
        body, found = re.subn(f"^  (# )?{key} = .*$", f"  {key} = {value}", body, count=1, flags=re.MULTILINE)
        if not found:
            raise LabError(f"the packaged configuration has no sample of {key!r} in its [{section}] section")
    return before + header + body + separator + after

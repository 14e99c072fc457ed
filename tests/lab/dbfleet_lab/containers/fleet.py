# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fleets: named sets of nodes with an inventory."""

from __future__ import annotations

import re
import shutil
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers import artifacts, engines, hardening, inventory, kernel, keys, logins, unrelated_hosts
from dbfleet_lab.containers.images import IMAGES
from dbfleet_lab.containers.node import BARE, Node
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.packaging import packages
from dbfleet_lab.provisioning import beside, unlisted
from dbfleet_lab.provisioning.interface import HOSTS, LOGINS, WARNINGS, Database, Fleet, FleetSpec, Product, in_parallel
from dbfleet_lab.shell import LabError

NAME = re.compile(r"[a-z][a-z0-9-]{0,30}")
KERNEL = "kernel.json"
"""The machine's kernel settings before a privileged fleet started."""


@dataclass(frozen=True)
class Fleets:
    """All fleets of this machine."""

    cache: Cache
    podman: Podman

    def up(self, database: Database, spec: FleetSpec, inventory_file: Path | None) -> Path:
        """Start or replace a fleet and return its inventory."""
        _check_name(spec.name)
        _check_name(spec.prefix)
        database.check(spec)
        beside.check(database, spec)
        privileged = any(IMAGES[image].privileged for image in spec.images)
        if privileged:
            engines.require_allowed()
        products = database.products(spec)
        for product in products:
            images = {node.image for node in _nodes(product, spec)}
            for package_set in {packages.package_set(product.name, IMAGES[image].packages) for image in images}:
                artifacts.build(self.cache, self.podman, [package_set], images)
        with self.cache.lock(f"fleet-{spec.name}"):
            self._remove(spec.name)
            folder = self.cache.part("fleets") / spec.name
            folder.mkdir(exist_ok=True)
            self.podman.ensure_network()
            if privileged:
                engines.record_kernel(self.podman, folder / KERNEL)
            fleet = self._boot(spec, products, folder)
            kernel.require_unchanged(folder / KERNEL)
            self.podman.pin_bridge_address()
            parts = beside.parts(fleet, products)
            if spec.version == BARE:
                _show_bare(fleet)
            else:
                for product, part in parts:
                    product.provision(part)
                unlisted.provision(database, fleet)
            in_parallel(partial(_set_up_login, fleet), fleet.nodes)
            text = inventory.render(fleet, parts, keys.ssh_key(self.cache))
            target = inventory_file or folder / "inventory.yml"
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_text(text, encoding="utf-8")
            if HOSTS in spec.untidy:
                unrelated_hosts.write_vault(target)
        return target

    def down(self, name: str) -> None:
        """Remove a fleet if it exists."""
        _check_name(name)
        with self.cache.lock(f"fleet-{name}"):
            self._remove(name)

    def nodes(self, **labels: str) -> list[Node]:
        """The nodes that exist, of all fleets or of those with the given labels."""
        containers = [found for found in self.podman.containers(**labels) if "dbfleet.lab.node" in found["Labels"]]
        return sorted(
            (Node.of_container(found, self.podman) for found in containers), key=lambda node: (node.fleet, node.name)
        )

    def node(self, fleet: str, name: str) -> Node:
        found = self.nodes(fleet=fleet, node=name)
        if not found or not found[0].address:
            known = ", ".join(f"{node.fleet} {node.name}" for node in self.nodes() if node.address)
            raise LabError(f"node {name!r} of fleet {fleet!r} is not running; running: {known or 'none'}")
        return found[0]

    def _boot(self, spec: FleetSpec, products: Sequence[Product], folder: Path) -> Fleet:
        """Start the nodes of all products and make their names resolvable."""
        key = keys.ssh_key(self.cache).with_suffix(".pub")
        wanted = [node for product in products for node in _nodes(product, spec)]
        if spec.hardened:
            wanted = [node if node.kind.systemd else replace(node, needs=(*node.needs, "sudo")) for node in wanted]
        if spec.net_admin:
            wanted = [replace(node, capabilities=(*node.capabilities, "NET_ADMIN")) for node in wanted]
        nodes = in_parallel(lambda node: node.boot(self.podman, key, spec.restartable), wanted)
        hosts = "".join(f"{node.names}\n" for node in nodes)
        in_parallel(lambda node: self.podman.write(node.container, "/etc/hosts", hosts, append=True), nodes)
        return Fleet(spec, nodes, self.cache, self.podman, folder)

    def _remove(self, name: str) -> None:
        self.podman.remove([found["Names"][0] for found in self.podman.containers(fleet=name)])
        folder = self.cache.root / "fleets" / name
        kernel.require_unchanged(folder / KERNEL)
        shutil.rmtree(folder, ignore_errors=True)


def _nodes(product: Product, spec: FleetSpec) -> list[Node]:
    """Return a product's nodes, with the settings of the whole fleet."""
    is_unresolvable = WARNINGS in spec.untidy and not product.needs_hostname
    nodes = [
        replace(node, needs=node.needs + spec.extra_packages, quick=spec.quick, is_unresolvable=is_unresolvable)
        for node in product.nodes(spec)
    ]
    return [beside.equip(node, spec) for node in unlisted.equip(product, spec, nodes)]


def _set_up_login(fleet: Fleet, node: Node) -> None:
    if fleet.spec.hardened:
        hardening.harden(node, fleet.podman, fleet.spec.hardened)
    if LOGINS in fleet.spec.untidy:
        logins.add_user(node, fleet.podman)
    if WARNINGS in fleet.spec.untidy:
        logins.add_warnings(node, fleet.podman)


def _show_bare(fleet: Fleet) -> None:
    for node in fleet.nodes:
        print(f"{node.name}: {node.image} at {node.address}, nothing installed", flush=True)


def _check_name(name: str) -> None:
    if not NAME.fullmatch(name):
        raise LabError(
            f"invalid name {name!r}: use up to 31 lowercase letters, digits and dashes, starting with a letter"
        )

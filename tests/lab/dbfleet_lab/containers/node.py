# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node: a container with an init system and an SSH server."""

from __future__ import annotations

import socket
import time
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from dbfleet_lab.containers import engines
from dbfleet_lab.containers.images import IMAGES, Image
from dbfleet_lab.containers.podman import LABEL, NETWORK, Podman
from dbfleet_lab.packaging import couch_packages, vendor_packages
from dbfleet_lab.shell import PATIENCE, LabError

BARE = "none"
# Kinds of data; NODATA is none.
SMALL, PRODUCTION, RECORDED, NODATA = "small", "production", "recorded", "none"


def container_name(fleet: str, node: str) -> str:
    return f"dbfleet-{fleet}-{node}"


@dataclass(frozen=True)
class Node:
    """A node's properties. Those that later commands need are stored in the container's labels."""

    fleet: str
    name: str
    image: str
    version: str
    cluster: str = ""
    auth: bool = False
    https: bool = False
    data: str = SMALL
    product: str = "influxdb"
    domain: str = ""
    quick: bool = False
    capabilities: tuple[str, ...] = ()
    needs: tuple[str, ...] = ()
    """Debian packages to add to its image."""
    is_unresolvable: bool = False
    """Whether the kernel's hostname is the short name, which the node's own /etc/hosts lacks."""
    address: str = ""
    state: str = ""

    @classmethod
    def of_container(cls, container: Mapping[str, Any], podman: Podman) -> Node:
        labels = {
            key[len(LABEL) + 1 :]: value for key, value in container["Labels"].items() if key.startswith(f"{LABEL}.")
        }
        state = container["State"]
        return cls(
            fleet=labels["fleet"],
            name=labels["node"],
            image=labels["image"],
            version=labels["version"],
            cluster=labels["cluster"],
            auth=labels["auth"] == "True",
            https=labels["https"] == "True",
            data=labels.get("data", SMALL),
            product=labels.get("product", "influxdb"),
            domain=labels.get("domain", ""),
            quick=labels.get("quick") == "True",
            address=podman.address(container["Names"][0]) if state == "running" else "",
            state=state,
        )

    @property
    def container(self) -> str:
        return container_name(self.fleet, self.name)

    @property
    def hostname(self) -> str:
        """The node's hostname, fully qualified if the product needs that."""
        return f"{self.name}.{self.domain}" if self.domain else self.name

    @property
    def names(self) -> str:
        """Its line in the others' /etc/hosts."""
        return f"{self.address} {self.hostname} {self.name}" if self.domain else f"{self.address} {self.name}"

    @property
    def kind(self) -> Image:
        return IMAGES[self.image]

    def boot(self, podman: Podman, public_key: Path, restartable: bool = False) -> Node:
        """Start the container and wait for its SSH server; returns the node with its address."""
        labels = {"fleet": self.fleet, "node": self.name, "image": self.image, "version": self.version}
        labels.update(cluster=self.cluster, auth=str(self.auth), https=str(self.https), data=self.data)
        labels.update(product=self.product, domain=self.domain, quick=str(self.quick))
        needs = list(self.needs)
        if self.kind.suite != "trixie":  # it lacks the libraries of packages for Debian 12
            needs = [*vendor_packages.dependencies(self.product), *needs]
        image = self.kind.with_packages(podman, needs)
        shared = self.kind.bytecode(podman.cache) if self.quick else []
        libraries = couch_packages.volumes(podman.cache) if self.product == "couchdb" else []
        if self.kind.privileged:
            start = [*engines.options(podman.cache), image, engines.INIT]
        else:
            start = [f"--systemd={'always' if self.kind.systemd else 'false'}", image, "/sbin/init"]
        hostname = self.name if self.is_unresolvable else self.hostname
        podman.run(
            *["run", "--detach", "--name", self.container, "--hostname", hostname, "--network", NETWORK],
            # With --rm, podman uses a volatile mount, so that nothing waits for the host's disk.
            # It may also remove the container in the middle of a restart.
            *([] if restartable else ["--rm"]),
            *["--label", f"{LABEL}=1", *(f"--label={LABEL}.{key}={value}" for key, value in labels.items())],
            *(f"--cap-add={capability}" for capability in self.capabilities),
            *(f"--volume={volume}" for volume in shared + libraries + self.kind.interpreter()),
            *start,
        )
        if shared:
            # Python writes bytecode on first use, which would look like a change made by the first run.
            self.run(podman, self.kind.python, "-c", "")
        podman.write(self.container, "/root/.ssh/authorized_keys", public_key.read_text(encoding="ascii"))
        booted = replace(self, address=podman.address(self.container))
        _wait_for_ssh(booted.address)
        if self.kind.privileged:
            self.run(podman, *engines.READY)
        return booted

    def run(self, podman: Podman, *command: str) -> str:
        """Run a command on the node and return its output."""
        return podman.run("exec", self.container, *command).stdout

    def put(self, podman: Podman, file: Path) -> str:
        """Copy a file into root's home and return its path there."""
        inside = f"/root/{file.name}"
        podman.run("cp", str(file), f"{self.container}:{inside}")
        return inside

    def install(self, podman: Podman, package: Path, *options: str) -> None:
        """Install a package with dpkg or rpm."""
        inside = self.put(podman, package)
        dpkg = ["env", "DEBIAN_FRONTEND=noninteractive", "dpkg", *options, "--install"]
        self.run(podman, *(["rpm", "-U"] if self.kind.packages == "rpm" else dpkg), inside)
        self.run(podman, "rm", inside)


def _wait_for_ssh(address: str, limit: float = PATIENCE) -> None:
    deadline = time.monotonic() + limit
    while time.monotonic() < deadline:
        try:
            with socket.create_connection((address, 22), timeout=2) as connection:
                if connection.recv(4) == b"SSH-":
                    return
        except OSError:
            pass
        time.sleep(0.1)
    raise LabError(f"SSH does not respond at {address}:22 after {limit:.0f} s; inspect the node with: lab exec")

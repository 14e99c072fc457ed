# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Privileged hosts that run Docker and Podman. They start only on request."""

from __future__ import annotations

import os
from pathlib import Path

from dbfleet_lab import conda
from dbfleet_lab.cache import Cache
from dbfleet_lab.containers import kernel, server_images
from dbfleet_lab.containers.images import IMAGES, RECIPES
from dbfleet_lab.containers.podman import NETWORK, OWN_SETTINGS, Podman
from dbfleet_lab.shell import LabError, run

INIT = "/usr/local/sbin/engines-init"
READY = ("systemctl", "start", "docker", "docker-registry")
# Keep these options: with --systemd=always, a host created cgroups outside its own.
OPTIONS = (
    *("--privileged", "--systemd=false", "--cgroupns=private", "--tmpfs=/run", "--tmpfs=/run/lock"),
    *("--stop-signal=SIGRTMIN+3", "--volume=/var/lib/docker", "--volume=/var/lib/containers"),
)
DEBIAN_COMPOSE = "2.26"
COMPOSE_PLUGIN = "/usr/local/lib/docker/cli-plugins/docker-compose"
"""Docker prefers this plugin to Debian's."""
COMPOSE_V1 = "/usr/local/bin/docker-compose"
COMPOSE_V1_LIBRARIES = ("docker-py <7", "requests <2.29", "urllib3 <2")
"""With later versions, docker-compose 1.x cannot connect to the engine."""


def allowed() -> bool:
    return os.environ.get("DBFLEET_LAB_ENGINES") == "1"


def require_allowed() -> None:
    if not allowed():
        raise LabError("the image engines runs in privileged containers; set DBFLEET_LAB_ENGINES=1 to allow that")


def options(cache: Cache) -> list[str]:
    """Return the options of `podman run` for a host."""
    require_allowed()
    mounts = {RECIPES / "engines-init": INIT, OWN_SETTINGS: "/etc/containers/containers.conf"}
    mounts.update({store: f"/srv/images/{store.name}" for store in server_images.selected(cache)})
    # Programs from conda-forge work only at the path where they were installed.
    mounts[cache.part("programs")] = str(cache.part("programs"))
    return [*OPTIONS, *(f"--volume={source}:{target}:ro" for source, target in mounts.items())]


def use_compose(podman: Podman, container: str, version: str) -> None:
    """Give a host a version of Compose: 1.x as `docker-compose`, beside the plugin, and later ones as `docker compose`."""
    if version == DEBIAN_COMPOSE:
        podman.run("exec", container, "rm", "-f", COMPOSE_PLUGIN)
        return
    if version.split(".")[0] == "1":
        link, program = COMPOSE_V1, conda.program("docker-compose", version, *COMPOSE_V1_LIBRARIES)
        # The host cannot write the bytecode, and would print the compiler's warnings at every start.
        run([str(program), "version"], env={"PYTHONDONTWRITEBYTECODE": ""})
    else:
        link, program = COMPOSE_PLUGIN, conda.program("docker-compose", version)
    podman.run("exec", container, "mkdir", "-p", os.path.dirname(link))
    podman.run("exec", container, "ln", "-sf", str(program), link)
    # Docker would silently fall back to Debian's plugin if this one did not run.
    podman.run("exec", container, link, "version")


def record_kernel(podman: Podman, file: Path) -> None:
    """Record the kernel's settings, unless they differ from the record of another fleet."""
    for other in podman.cache.part("fleets").glob(f"*/{file.name}"):
        kernel.require_unchanged(other)
    # The machine's own podman enables IP forwarding for its first container.
    podman.run("run", "--rm", f"--network={NETWORK}", IMAGES["engines"].tag, "/bin/true")
    kernel.record(file)

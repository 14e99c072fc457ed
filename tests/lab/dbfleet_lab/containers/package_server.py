# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The package server: a container that offers the packages directory over HTTP, as a vendor's download site does."""

from __future__ import annotations

import socket
import time

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers.images import IMAGES
from dbfleet_lab.containers.podman import LABEL, NETWORK, Podman
from dbfleet_lab.packaging import packages
from dbfleet_lab.shell import LabError

NAME = "dbfleet-lab-packages"
PORT = 8000


def serve(cache: Cache, podman: Podman) -> str:
    """Start the server unless it already serves the current packages, and return its base URL.

    podman keeps reporting a container as running if it was killed together with its monitor, so the port is checked.
    """
    folder = packages.folder(cache)
    with cache.lock("server"):
        running = [found for found in podman.containers(packages=folder.name) if found["State"] == "running"]
        if not (running and _responds(podman.address(NAME), limit=2)):
            podman.remove([NAME])
            podman.ensure_network()
            podman.run(
                *["run", "--detach", "--name", NAME, "--network", NETWORK, "--volume", f"{folder}:/srv/packages:ro"],
                *["--label", f"{LABEL}=1", "--label", f"{LABEL}.packages={folder.name}", IMAGES["debian12"].tag],
                *["python3", "-m", "http.server", str(PORT), "--directory", "/srv/packages"],
            )
        address = podman.address(NAME)
        if not _responds(address, limit=30):
            raise LabError(f"the package server does not respond at {address}:{PORT} after 30 s")
    return f"http://{address}:{PORT}"


def _responds(address: str, limit: float) -> bool:
    """Return whether the server accepts a connection within the timeout."""
    deadline = time.monotonic() + limit
    while time.monotonic() < deadline:
        try:
            socket.create_connection((address, PORT), timeout=limit).close()
            return True
        except OSError:
            time.sleep(0.1)
    return False

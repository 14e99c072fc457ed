# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What something else that manages a host does: it installs packages, holds dpkg's lock, and runs a watchdog."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from histories.host import Host

APT = "DEBIAN_FRONTEND=noninteractive apt-get -qy --allow-downgrades -o Dpkg::Options::=--force-confold"
LOCK = """
import fcntl, sys

files = [open("/var/lib/dpkg/" + name, "w") for name in ("lock-frontend", "lock")]
for file in files:
    fcntl.lockf(file, fcntl.LOCK_EX)
print(flush=True)
sys.stdin.read()
"""
PAUSE = "/run/site-watchdog.pause"
WATCHDOG = """
[Service]
ExecStart=/bin/sh -c 'while sleep 0.3; do test -e {pause} || systemctl -q is-active {name} || systemctl start {name}; done'
[Install]
WantedBy=multi-user.target
"""


def install(host: Host, package: Path) -> None:
    """The owner pauses its watchdog for its own installations."""
    host.podman.run("cp", str(package.resolve()), f"{host.container}:/srv/site.deb")
    host.sh(f"touch {PAUSE}; {APT} install /srv/site.deb; systemctl daemon-reload; rm {PAUSE} /srv/site.deb")


@contextmanager
def package_lock(host: Host) -> Iterator[None]:
    """Wait for dpkg's locks, and hold them during the block."""
    command = host.podman.argv("exec", "-i", host.container, "python3", "-c", LOCK)
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline(), f"dpkg's locks on {host.name} could not be taken"
        yield


def start_watchdog(host: Host, service: str) -> None:
    """Start the service whenever it is down, also after a crash of the host."""
    unit = WATCHDOG.format(name=service, pause=PAUSE)
    host.podman.write(host.container, "/etc/systemd/system/site-watchdog.service", unit)
    host.sh("systemctl enable --now site-watchdog")

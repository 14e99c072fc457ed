# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hardens a running node, as a security baseline would."""

from __future__ import annotations

from dbfleet_lab.containers.node import Node
from dbfleet_lab.containers.podman import Podman

USER = "deploy"
VARIABLES = {"ansible_user": USER, "ansible_pipelining": False}
"""With pipelining, sudo would have no terminal, and use_pty no effect."""
ACCESS = f"""set -e
useradd --create-home --shell /bin/bash --password '*' {USER}
install -d -m 0700 -o {USER} /home/{USER}/.ssh
install -m 0600 -o {USER} /root/.ssh/authorized_keys /home/{USER}/.ssh/
install -d -m 0711 /tmp/user; install -d -m 0700 /tmp/user/0
echo TMPDIR=/tmp/user/0 > /etc/sudo.env
printf '%s\\n' "Defaults use_pty, umask=$1, umask_override, env_file=/etc/sudo.env" '{USER} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/lab
"""
# dpkg runs the packages' scripts from its database, so that directory is exempt on real hosts too.
MOUNTS = """set -e
if [ -d /var/lib/dpkg ]; then mount --bind /var/lib/dpkg /var/lib/dpkg; fi
for path in /tmp /var; do mount --rbind $path $path; mount -o remount,bind,noexec $path; done
"""


def harden(node: Node, podman: Podman, umask: str) -> None:
    """Add a user with sudo, use_pty, this umask and a private TMPDIR, and mount /tmp and /var noexec."""
    node.run(podman, "sh", "-c", ACCESS, "sh", umask)
    podman.run("exec", "--privileged", node.container, "sh", "-c", MOUNTS)

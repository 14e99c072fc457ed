# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Logins as hosts have them after some years: a user with a sudo password, and warnings around every command."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers.node import Node
from dbfleet_lab.containers.podman import Podman

# MD5, because sudo checks the password in every task.
ADD_USER = """set -e
useradd --create-home --shell /bin/bash "$1"
echo "$1:$2" | chpasswd --crypt-method MD5
install -d -m 0700 -o "$1" "/home/$1/.ssh" "/home/$1/.ansible"
install -m 0600 -o "$1" /root/.ssh/authorized_keys "/home/$1/.ssh/"
echo "$1 ALL=(ALL) ALL" > /etc/sudoers.d/login
"""
# Ansible fails if a file transfer prints anything, and reads the paths of its directories from the last line of stdout.
# It runs raw commands in a terminal, where stderr is a part of stdout.
BASHRC = """\
case $USER:$BASH_EXECUTION_STRING in
    root:* | *sftp-server* | *:'scp '* | *:'dd '*) ;;
    *)
        echo 'Authorized use only. [Sessions] are "recorded".'
        echo 'bash: warning: setlocale: LC_ALL: cannot change locale (de_DE.UTF-8)' >&2
        trap 'echo "audit: session closed, 1 record written" >&2' EXIT
        ;;
esac
"""
# Without DNS, the lookup fails at once and stays on the node. /etc/hosts is a mount, so it cannot be replaced.
FORGET_HOSTNAME = """set -e
sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
hosts=$(sed -E "s/[[:space:]]$(uname -n)( |$)/ /" /etc/hosts)
echo "$hosts" > /etc/hosts
"""
OBSOLETE_SUDO_OPTION = "Defaults askpass_timeout=5\n"


def user(node: Node) -> str:
    return f"ops-{node.name}"


def password(node: str) -> str:
    return f"lab-sudo-{node}-pw"


def add_user(node: Node, podman: Podman) -> None:
    """Add the node's own user, and store its sudo password on the controller."""
    node.run(podman, "sh", "-c", ADD_USER, "sh", user(node), password(node.name))
    file = _passwords(podman.cache) / node.name
    with podman.cache.lock("passwords"):  # another fleet may have a node of this name, and be reading the file
        if not file.exists():
            file.write_text(password(node.name), encoding="ascii")


def shared_variables(cache: Cache) -> dict[str, Any]:
    """Return the login for the group all. Neither of its variables can be rendered for localhost."""
    lookup = f"lookup('ansible.builtin.file', '{_passwords(cache)}/' ~ inventory_hostname)"
    return {"ansible_user": "{{ lab_login }}", "ansible_become_password": "{{ " + lookup + " }}"}


def _passwords(cache: Cache) -> Path:
    return cache.part("passwords")


def add_warnings(node: Node, podman: Podman) -> None:
    """Make sudo warn, and bash print before and after each command over SSH. Root's login stays quiet, for the tests."""
    podman.write(node.container, "/etc/bash.bashrc", BASHRC)
    if node.is_unresolvable:
        node.run(podman, "sh", "-c", FORGET_HOSTNAME)
    else:
        podman.write(node.container, "/etc/sudoers.d/obsolete", OBSOLETE_SUDO_OPTION)

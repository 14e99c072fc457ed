# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Logins as hosts have them after some years: a user with a sudo password, and warnings around every command."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from dbfleet_lab.containers.node import Node
from dbfleet_lab.containers.podman import Podman

VARIABLES = {
    "ansible_user": "{{ lab_login }}",
    "ansible_become_password": "{{ lookup('ansible.builtin.file', lab_passwords ~ '/' ~ inventory_hostname) }}",
}
"""For the group all. Neither has a value on the controller."""
# MD5, because sudo checks the password in every task.
ADD_USER = """set -e
useradd --create-home --shell /bin/bash "$1"
echo "$1:$2" | chpasswd --crypt-method MD5
install -d -m 0700 -o "$1" "/home/$1/.ssh"
install -m 0600 -o "$1" /root/.ssh/authorized_keys "/home/$1/.ssh/"
echo "$1 ALL=(ALL) ALL" > /etc/sudoers.d/login
"""
# Ansible fails if a file transfer prints anything, and reads the paths of its directories from the last line of stdout.
# It runs raw commands in a terminal, where stderr is a part of stdout.
BASHRC = """\
case $BASH_EXECUTION_STRING in
    *sftp-server* | 'scp '* | 'dd '*) ;;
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


def add_user(node: Node, podman: Podman, passwords: Path) -> None:
    """Add the node's own user, and write its sudo password into a directory on the controller."""
    password = f"lab-sudo-{node.name}-pw"
    node.run(podman, "sh", "-c", ADD_USER, "sh", user(node), password)
    passwords.mkdir(exist_ok=True)
    (passwords / node.name).write_text(password, encoding="ascii")


def host_variables(node: Node, passwords: Path) -> dict[str, Any]:
    return {"lab_login": user(node), "lab_passwords": str(passwords)}


def add_warnings(node: Node, podman: Podman) -> None:
    """Make sudo warn, and bash print before and after each command that comes over SSH."""
    podman.write(node.container, "/etc/bash.bashrc", BASHRC)
    if node.is_unresolvable:
        node.run(podman, "sh", "-c", FORGET_HOSTNAME)
    else:
        podman.write(node.container, "/etc/sudoers.d/obsolete", OBSOLETE_SUDO_OPTION)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Ansible inventory of a fleet, as YAML."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from dbfleet_lab.containers import hardening, logins, unrelated_hosts
from dbfleet_lab.containers.node import Node
from dbfleet_lab.provisioning.interface import HOSTS, LOGINS, Fleet, Product

SSH_OPTIONS = (
    "ControlMaster=auto",
    "ControlPersist=60s",
    "StrictHostKeyChecking=no",
    "UserKnownHostsFile=/dev/null",
    "LogLevel=ERROR",
)
LOCALHOST = {"ansible_connection": "local", "ansible_python_interpreter": "/usr/bin/python3"}
"""That Python need not have the collection's libraries."""


def render(fleet: Fleet, parts: Sequence[tuple[Product, Fleet]], key: Path) -> str:
    """Return the inventory's text. It is valid for one start of the fleet, because addresses change.

    parts: each product, with the fleet as that product sees it.
    """
    has_logins = LOGINS in fleet.spec.untidy
    common = {
        **({} if has_logins else {"ansible_user": "root"}),
        "ansible_ssh_private_key_file": str(key),
        "ansible_ssh_args": " ".join(f"-o {option}" for option in SSH_OPTIONS),
        # A new fleet may reuse an old one's addresses, and must not reuse its SSH connections.
        "ansible_control_path_dir": str(fleet.folder / "cp"),
        **(hardening.VARIABLES if fleet.spec.hardened else {}),
    }
    tree: dict[str, dict[str, dict[str, Any]]] = {}
    if shared := _shared(fleet):
        tree["all"] = shared
    if HOSTS in fleet.spec.untidy:
        tree[unrelated_hosts.GROUP] = unrelated_hosts.ENTRY
    for product, part in parts:
        group = tree.setdefault(product.group, {"hosts": {}, "vars": dict(common)})
        for node in part.of(product):
            group["hosts"][node.name] = _access(fleet, node) | product.host_variables(part, node)
        group["vars"].update(product.variables(part))
    return "---\n" + "".join(f"{line}\n" for line in _yaml(tree))


def _shared(fleet: Fleet) -> dict[str, Any]:
    """Return the group all."""
    group: dict[str, Any] = {}
    if LOGINS in fleet.spec.untidy:
        group["vars"] = logins.shared_variables(fleet.cache)
    if HOSTS in fleet.spec.untidy:
        group.setdefault("vars", {})["ansible_port"] = 22
        if len(fleet.nodes) > 1:  # the other fleets test the implicit localhost
            group["hosts"] = {"localhost": LOCALHOST}
    return group


def _access(fleet: Fleet, node: Node) -> dict[str, Any]:
    variables = {"ansible_host": node.address, "ansible_python_interpreter": node.kind.python}
    if LOGINS in fleet.spec.untidy:
        variables["lab_login"] = logins.user(node)
    return variables


def _yaml(tree: Mapping[str, Any], indent: str = "") -> Iterator[str]:
    """Yield mappings as YAML blocks and other values as JSON, which is valid YAML."""
    for key, value in tree.items():
        if isinstance(value, Mapping):
            yield f"{indent}{key}:"
            yield from _yaml(value, indent + "  ")
        else:
            yield f"{indent}{key}: {json.dumps(value)}"

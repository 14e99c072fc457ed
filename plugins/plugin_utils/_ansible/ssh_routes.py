# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Maps API addresses to inventory hosts, and builds the ssh commands that relay connections to them. See docs/connectivity.md."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import ipaddress
import json
import os
import shlex
import socket
import tempfile
import threading
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, TypedDict
from urllib.parse import urlsplit

from ansible import constants as C
from ansible.errors import AnsibleConnectionFailure, AnsibleUndefinedVariable
from ansible.playbook.play_context import PlayContext
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import connection_loader

from ...module_utils._errors import FleetError, name_list
from ...module_utils._http import relay, routing
from ...module_utils._http.connection import HOST_ALIASES
from .action import option_variables

SETTINGS = ("influxdb_api", "influxdb_enterprise", "cloudant_db", "cloudant_new")
"""Prefixes of the variables PREFIX_host and PREFIX_port, which override the address of a node's API."""
BALANCER_URLS = ("cloudant_lb_url", "cloudant_lb_stats_url")
DEFAULT_PORTS = ("0", "8086", "5984")
SSH_PLUGINS = ("ssh", "smart", "paramiko", "paramiko_ssh")
PYTHONS = ("python3", "/usr/libexec/platform-python", "python", "python2.7")


class Relay(TypedDict):
    """Parameters for starting a relay on a node. is_own: the API is on that node."""

    node: str
    argv: list[str]
    source: str
    is_own: bool
    address: str  # replaces the host


class Node:
    """An inventory host, with its variables as the running task would see them."""

    def __init__(self, action: ActionBase, name: str) -> None:
        self.name = name
        self._action = action
        task = action._task
        manager = task.get_variable_manager()
        self._variables = manager.get_vars(play=task.get_play(), host=manager._inventory.get_host(name), task=task)
        self._templar = action._templar.copy_with_new_env(available_variables=self._variables)
        # task.connection is already that of the delegate in recent versions of ansible-core.
        plugin = self._get("ansible_connection") or self._templar.template(task.get_play().connection)
        self.uses_ssh = str(plugin).rpartition(".")[2] in SSH_PLUGINS
        self.ssh_host = str(self._get("ansible_ssh_host") or self._get("ansible_host") or name)
        self.ssh_port = int(self._get("ansible_ssh_port") or self._get("ansible_port") or 22)
        self.inner_address = str((self._get("fleet_runtime") or {}).get("address") or "")
        """The address of a container that does not publish its API."""

    def _get(self, name: str) -> Any:
        try:
            return self._templar.template(self._variables[name]) if name in self._variables else None
        except AnsibleUndefinedVariable:
            return None

    @functools.cached_property
    def addresses(self) -> set[str]:
        """Return every name under which a role may query this node."""
        named = [self.name, self.ssh_host, *(self._get(f"{prefix}_host") for prefix in SETTINGS)]
        balancer = [
            host for name in BALANCER_URLS for host in hosts_in({"url": self._get(name)}) if not is_loopback(host)
        ]
        return {str(address).strip("[]").lower() for address in named + balancer if address}

    def has_forwarded_port(self) -> bool:
        """Return whether the user's settings name a port that is forwarded to the node, as by ssh -L or NAT."""
        explicit = [prefix for prefix in SETTINGS if prefix == "influxdb_api" or self._get(f"{prefix}_host")]
        return any(str(self._get(f"{prefix}_port") or 0) not in DEFAULT_PORTS for prefix in explicit)

    def relay_command(self) -> list[str]:
        """Return Ansible's own ssh command line, so that bastions, keys and the control socket apply."""
        task, context = self._action._task, self._action._play_context
        ssh = connection_loader.get("ssh", PlayContext(), os.devnull)
        variables = {name: self._get(name) for name in option_variables(ssh)}
        keywords = {
            "remote_user": task.remote_user,
            "port": task.port,
            "timeout": context.timeout,
            "password": context.password,
        }
        ssh.set_options(task_keys=_defined(keywords), var_options=_defined(variables))
        ssh.host = self.ssh_host
        ssh.set_option("host", self.ssh_host)
        if ssh.get_option("password"):
            # Only the plugin can enter a password. The relay shares the control connection that this opens, or reports the failure.
            with contextlib.suppress(AnsibleConnectionFailure):
                ssh.exec_command("true", sudoable=False)
        executable = ssh.get_option("ssh_executable")
        argv = [os.fsdecode(word) for word in ssh._build_command(executable, "ssh")]
        start = argv.index(executable) + 1  # after sshpass
        return [executable, "-o", "BatchMode=yes", *argv[start:], "-T", self.ssh_host, self._python_command()]

    def _python_command(self) -> str:
        run = f"-S -c {shlex.quote(routing.BOOTSTRAP)}"
        python = self._get("ansible_python_interpreter") or C.config.get_config_value("INTERPRETER_PYTHON")
        if python.startswith("auto"):
            python = self._variables.get("ansible_facts", {}).get("discovered_interpreter_python")
        search = f"for p in {' '.join(PYTHONS)}; do command -v $p >/dev/null && exec $p {run}; done; echo Python not found >&2"
        return f"/bin/sh -c {shlex.quote(f'exec {python} {run}' if python else search)}"


class Routes:
    """The routes of one task that runs on the controller for a node. Nothing is looked up until a connection needs it."""

    def __init__(self, action: ActionBase, task_vars: Mapping[str, Any]) -> None:
        # Ansible creates its local temporary directory for one run, private to the user, and removes it afterwards.
        self.directory = os.path.join(C.DEFAULT_LOCAL_TMP, "dbfleet-routes")
        os.makedirs(self.directory, exist_ok=True)
        self._task_vars = task_vars
        self._hosts = list(hosts_in(action._task.args))
        self._node = functools.cache(functools.partial(Node, action))
        self._results: dict[tuple[Any, str], Any] = {}
        self._lock = threading.Lock()
        self._context = contextvars.copy_context()

    def requires_relay(self, host: str) -> bool:
        """Return whether a direct connection would reach the wrong machine: the controller, or a gateway that nodes share."""
        return bool(self._once(self._requires_relay, host))

    def relay(self, host: str) -> Relay | None:
        """Return the relay on the node that has this address, or else on the task's node."""
        found: Relay | None = self._once(self._relay, host)
        return found

    def save(self) -> str:
        """Write the routes to the hosts in the task's arguments for routing.SavedRoutes, and return the path."""
        required = [host for host in self._hosts if self.requires_relay(host)]
        return self._write({"required": required, "relays": {host: self.relay(host) for host in self._hosts}})

    def _once(self, function: Any, host: str) -> Any:
        """Clients connect from several threads, but Ansible's templating needs the task's context and is not thread-safe."""
        with self._lock:
            if (function, host) not in self._results:
                self._results[function, host] = self._context.run(function, host)
            return self._results[function, host]

    def _requires_relay(self, host: str) -> bool:
        if address := (self._task_vars.get("fleet_runtime") or {}).get("address"):
            self._own.inner_address = address  # the running step may have set it
            if (owner := self._owner(host)) and owner.inner_address and not owner.has_forwarded_port():
                return True
        loopback = is_loopback(host)
        if not loopback and not any(name in self._task_vars for name in ("ansible_port", "ansible_ssh_port")):
            return False
        owner = self._owner(host)
        if not owner or owner.has_forwarded_port():
            return False
        machines = self._index.get(host, {})
        if not loopback and (host != owner.ssh_host.lower() or len(machines) < 2):
            return False
        if len(machines) > 1 and (self._hosts.count(host) > 1 or owner is not self._own):
            raise FleetError(
                f"The API address {host} is ambiguous: {name_list(sorted(machines.values()))} share it",
                remedy="set cloudant_db_host, cloudant_new_host or influxdb_enterprise_host to each node's inventory name",
                reason="unreachable",
            )
        return True

    def _relay(self, host: str) -> Relay | None:
        owner = self._owner(host)
        node = owner or self._own
        if not node.uses_ssh or (not owner and is_loopback(host)):
            return None
        source = Path(relay.__file__).read_text(encoding="ascii")
        address = owner.inner_address if owner and not owner.has_forwarded_port() else ""
        return {
            "node": node.name,
            "argv": node.relay_command(),
            "source": source,
            "is_own": bool(owner) and not address,
            "address": address,
        }

    @property
    def _own(self) -> Node:
        return self._node(self._task_vars["inventory_hostname"])

    def _owner(self, host: str) -> Node | None:
        """Return the SSH host that has an address. In a play on the controller, loopback is the controller."""
        if not self._own.uses_ssh and (host in self._own.addresses or is_loopback(host)):
            return None
        if host in self._own.addresses:
            return self._own
        return next(map(self._node, self._index.get(host, {}).values()), None)

    @functools.cached_property
    def _index(self) -> dict[str, dict[str, str]]:
        """Return inventory names by API address and SSH endpoint. Tasks share it, because it reads every host's variables."""
        names = self._task_vars["groups"]["all"]
        path = Path(self.directory, f"index-{len(names)}.json")
        if not path.exists():
            index: dict[str, dict[str, str]] = {}
            for node in map(self._node, names):
                for address in node.addresses if node.uses_ssh else ():
                    index.setdefault(address, {})[f"{node.ssh_host} {node.ssh_port}"] = node.name
            os.replace(self._write(index), path)
        return dict(json.loads(path.read_text(encoding="utf-8")))

    def _write(self, content: Any) -> str:
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self.directory, delete=False) as stream:
            json.dump(content, stream)
        return stream.name


def hosts_in(value: Any, key: str = "") -> Iterator[str]:
    """Yield the host of every option host, url or *_url in nested module arguments."""
    if isinstance(value, Mapping):
        for name, item in value.items():
            yield from hosts_in(item, str(name))
    elif isinstance(value, list):
        for item in value:
            yield from hosts_in(item, key)
    elif value and key in ("host", *HOST_ALIASES):
        yield str(value).strip("[]").lower()
    elif value and key.endswith("url"):
        with contextlib.suppress(ValueError):  # the module reports a malformed URL
            yield from filter(None, [urlsplit(str(value)).hostname])


@functools.cache
def is_loopback(host: str) -> bool:
    """Return whether a connection to host would stay on the controller's loopback interface."""
    try:
        addresses = [ipaddress.ip_address(found[4][0]) for found in socket.getaddrinfo(host, None)]
    except (OSError, ValueError):
        return False
    return any(address.is_loopback or address.is_unspecified for address in addresses)


def _defined(values: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}

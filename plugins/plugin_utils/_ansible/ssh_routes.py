# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Maps API addresses to inventory hosts, and builds the ssh commands that relay connections to them.

A module on the controller asks three questions about an address. relay(): through which node can SSH reach it? That is
the node that has the address, or else the task's node. requires_relay(): must a direct connection not even be tried?
That is so for a node's loopback address, for a gateway that nodes share, and for a container that does not publish its
API, unless the user names a forwarded port. A shared address that does not identify one node is an error, not a guess.

private_relays(): which nodes may carry a connection without TLS? First the inventory host that has the address, and
then a few of its neighbors, whose network already carries the cluster's traffic. An address that a server has reported
is reached through the neighbors. There are none if the operator has named the route: a variable PREFIX_host, a
forwarded port, a connection plugin other than SSH, or an address that is not in the inventory.

Addresses are matched as text against the inventory, so a node's other names are unknown, and so is a host whose
variables cannot be read. Of several hosts with one address, the closest to the task's node counts. See
docs/connectivity.md.
"""

from __future__ import annotations

import contextlib
import contextvars
import functools
import ipaddress
import itertools
import json
import os
import shlex
import socket
import tempfile
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, TypedDict, TypeVar
from urllib.parse import urlsplit

from ansible import constants as C
from ansible.errors import AnsibleConnectionFailure, AnsibleUndefinedVariable
from ansible.playbook.play_context import PlayContext
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import connection_loader

from ...module_utils._errors import FleetError, name_list
from ...module_utils._http import relay, routing
from ...module_utils._http.addresses import parse_server
from ...module_utils._http.connection import HOST_ALIASES
from .._records.container import Container
from .action import option_variables, templar_for
from .processes import temporary_directory

T = TypeVar("T")
Index = dict[str, dict[str, list[str]]]

SETTINGS = ("influxdb_api", "influxdb_enterprise", "cloudant_db", "cloudant_new")
"""Prefixes of the variables PREFIX_host and PREFIX_port, which override the address of a node's API."""
MODULE_SETTINGS = {
    "influxdb": ("influxdb_api", "influxdb_enterprise"),
    "cloudant": ("cloudant_db", "cloudant_new"),
    "couchdb": ("cloudant_db", "cloudant_new"),
}
"""The SETTINGS that apply to a module, by the first word of its name. A host can run several products."""
MAX_NEIGHBORS = 2
"""Each neighbor without SSH can cost a timeout."""
BALANCER_URLS = ("cloudant_lb_url", "cloudant_lb_stats_url")
DEFAULT_PORTS = ("0", "8086", "5984")
"""No port, and those of InfluxDB and CouchDB."""
SSH_PORT = 22
SSH_PLUGINS = ("ssh", "smart", "paramiko", "paramiko_ssh")
PYTHONS = ("python3", "/usr/libexec/platform-python", "python", "python2.7")


class Relay(TypedDict):
    """Parameters for starting a relay on a node."""

    node: str
    argv: list[str]
    source: str  # the relay's Python code
    is_own: bool  # the API is on that node
    address: str  # replaces the host


class Node:
    """An inventory host, with its variables as the running task would see them."""

    def __init__(self, action: ActionBase, name: str) -> None:
        self.name = name
        self._action = action
        task = action._task
        manager = task.get_variable_manager()
        self._variables = manager.get_vars(play=task.get_play(), host=manager._inventory.get_host(name), task=task)
        self._templar = templar_for(action, self._variables)
        # task.connection is already that of the delegate in recent versions of ansible-core.
        plugin = self._get("ansible_connection") or self._templar.template(task.get_play().connection)
        self.uses_ssh = str(plugin).rpartition(".")[2] in SSH_PLUGINS
        self.ssh_host = str(self._first_set("ansible_ssh_host", "ansible_host") or name)
        self.ssh_port = int(self._first_set("ansible_ssh_port", "ansible_port") or SSH_PORT)
        self.endpoint = f"{self.ssh_host} {self.ssh_port}"
        runtime: Container = self._get("fleet_runtime") or Container()
        self.inner_address = str(runtime.get("address") or "")
        """The address of a container that does not publish its API."""

    def _get(self, name: str) -> Any:
        """Return a variable's rendered value, or None if it or a variable that it uses is undefined."""
        try:
            return self._templar.template(self._variables[name]) if name in self._variables else None
        except AnsibleUndefinedVariable:
            return None

    def _first_set(self, preferred: str, fallback: str) -> Any:
        """Return the value of a setting that has two variables."""
        return self._get(preferred) or self._get(fallback)

    @property
    def inventory_addresses(self) -> set[str]:
        """The addresses that certainly mean this node. A variable in `addresses` may be set for a whole group."""
        return {_normalized(self.name), _normalized(self.ssh_host)}

    @property
    def cluster(self) -> str:
        return str(self._get("fleet_cluster") or "")

    def names_route(self, host: str, prefixes: Sequence[str]) -> bool:
        """Return whether the user's settings with these prefixes name the route to an address."""
        if any(_normalized(self._get(f"{prefix}_host") or "") == host for prefix in prefixes):
            return True
        return host in self.inventory_addresses and self.has_forwarded_port(prefixes)

    @functools.cached_property
    def addresses(self) -> set[str]:
        """Every name under which a role may query this node."""
        addresses = [self.name, self.ssh_host]
        for prefix in SETTINGS:
            addresses.append(self._get(f"{prefix}_host"))
        for name in BALANCER_URLS:
            hosts = hosts_in({"url": self._get(name)})
            addresses += [host for host in hosts if not is_loopback(host)]
        return {_normalized(address) for address in addresses if address}

    def has_forwarded_port(self, settings: Sequence[str] = SETTINGS) -> bool:
        """Return whether the user's settings name a port that is forwarded to the node, as by ssh -L or NAT."""
        prefixes = [prefix for prefix in settings if prefix == "influxdb_api" or self._get(f"{prefix}_host")]
        for prefix in prefixes:
            port = self._get(f"{prefix}_port") or 0
            if str(port) not in DEFAULT_PORTS:
                return True
        return False

    def relay_command(self) -> list[str]:
        """Return Ansible's own ssh command line, so that bastions, keys and the control socket apply."""
        task = self._action._task
        context = self._action._play_context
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
            # Only the plugin can enter a password. The relay shares the control connection that this opens, or reports
            # the failure.
            with contextlib.suppress(AnsibleConnectionFailure):
                ssh.exec_command("true", sudoable=False)
        executable = ssh.get_option("ssh_executable")
        argv = [os.fsdecode(word) for word in ssh._build_command(executable, "ssh")]
        options = argv[argv.index(executable) + 1 :]  # sshpass may come before ssh
        return [executable, "-o", "BatchMode=yes", *options, "-T", self.ssh_host, self._python_command()]

    def _python_command(self) -> str:
        """Return the command that starts the relay with the node's Python. If that is unknown, it searches for one."""
        arguments = f"-S -c {shlex.quote(routing.BOOTSTRAP)}"
        python = self._get("ansible_python_interpreter") or C.config.get_config_value("INTERPRETER_PYTHON")
        if python.startswith("auto"):
            python = self._variables.get("ansible_facts", {}).get("discovered_interpreter_python")
        if python:
            script = f"exec {python} {arguments}"
        else:
            script = (
                f"for p in {' '.join(PYTHONS)}; do command -v $p >/dev/null && exec $p {arguments}; done;"
                " echo Python not found >&2"
            )
        return f"/bin/sh -c {shlex.quote(script)}"


class Routes:
    """The routes of one task that runs on the controller for a node. Each is looked up when a connection needs it."""

    def __init__(self, action: ActionBase, task_vars: Mapping[str, Any]) -> None:
        # Ansible creates its local temporary directory for one run, private to the user, and removes it afterwards.
        self.directory = os.path.join(temporary_directory(), "dbfleet-routes")
        os.makedirs(self.directory, exist_ok=True)
        self._task_vars = task_vars
        self._task = action._task
        self._hosts = list(hosts_in(self._task.args))
        self._node = functools.cache(functools.partial(Node, action))
        self._results: dict[tuple[Any, str], Any] = {}
        self._lock = threading.Lock()
        self._context = contextvars.copy_context()

    def requires_relay(self, host: str) -> bool:
        """Return whether a direct connection would reach the wrong machine, such as the controller or a gateway."""
        return self._once(self._requires_relay, host)

    def relay(self, host: str) -> Relay | None:
        """Return the relay on the node that has this address, or else on the task's node."""
        return self._once(self._relay, host)

    def private_relays(self, host: str) -> Iterator[Relay]:
        """Yield the relays that may carry plain text to a host, best first; none if a direct connection may."""
        if not self._once(self._is_private, host):
            return
        if own_relay := self._once(self._own_relay, host):
            yield own_relay
        yield from self._once(self._neighbor_relays, host)

    def may_require_ssh(self) -> bool:
        """Return whether a host in the task's arguments must not be reached directly, at least without TLS."""
        return any(self.requires_relay(host) or self._once(self._is_private, host) for host in self._hosts)

    def save(self) -> str:
        """Write the routes to the hosts in the task's arguments for routing.SavedRoutes, and return the path."""
        required = [host for host in self._hosts if self.requires_relay(host)]
        relays = {host: self.relay(host) for host in self._hosts}
        private = {host: list(self.private_relays(host)) for host in self._hosts}
        reported = []
        if any(private.values()):
            reported = self._neighbor_relays("")
        return self._write({"required": required, "relays": relays, "private": private, "reported": reported})

    def _once(self, function: Callable[[str], T], host: str) -> T:
        """Return function(host), which is computed only once."""
        # Clients connect from several threads. Ansible's templating needs the task's context, and is not thread-safe.
        with self._lock:
            if (function, host) not in self._results:
                self._results[function, host] = self._context.run(function, host)
            return self._results[function, host]

    def _requires_relay(self, host: str) -> bool:
        runtime: Container = self._task_vars.get("fleet_runtime") or Container()
        if runtime.get("address"):
            self._own.inner_address = runtime["address"]  # the running step may have set it
            owner = self._owner(host)
            if owner and owner.inner_address and not owner.has_forwarded_port():
                return True

        is_local = is_loopback(host)
        has_ssh_port = "ansible_port" in self._task_vars or "ansible_ssh_port" in self._task_vars
        if not is_local and not has_ssh_port:
            return False
        owner = self._owner(host)
        if not owner or owner.has_forwarded_port():
            return False

        machines = self._index.get(host, {})
        is_shared = len(machines) > 1
        is_gateway = is_shared and host == owner.ssh_host.lower()
        if not is_local and not is_gateway:
            return False
        # A shared address can only mean the task's own node, and only if the task names it once.
        if is_shared and (self._hosts.count(host) > 1 or owner is not self._own):
            names = sorted(max(aliases, key=self._closeness) for aliases in machines.values())
            raise FleetError(
                f"The API address {host} is ambiguous: {name_list(names)} share it",
                remedy="set cloudant_db_host, cloudant_new_host or influxdb_enterprise_host to each node's inventory name",
                reason="unreachable",
            )
        return True

    def _relay(self, host: str) -> Relay | None:
        owner = self._owner(host)
        node = owner or self._own
        if not node.uses_ssh:
            return None
        if not owner and is_loopback(host):  # a server on the controller
            return None
        address = ""
        if owner and not owner.has_forwarded_port():
            address = owner.inner_address
        return _relay_on(node, is_own=bool(owner) and not address, address=address)

    def _is_private(self, host: str) -> bool:
        """Return whether plain text to an address must go through SSH."""
        if is_loopback(host) or self._own.names_route(host, self._settings):
            return False
        if node := self._inventory_host(host):
            return not node.names_route(host, self._settings)
        is_reported = host not in self._hosts
        return is_reported and any(self._is_private(named) for named in self._hosts)

    def _own_relay(self, host: str) -> Relay | None:
        """Return the relay on the inventory host that has an address, if there is one."""
        node = self._inventory_host(host)
        if not node:
            return None
        address = node.inner_address if self._settings else ""  # a load balancer is outside the container
        return _relay_on(node, is_own=not address, address=address)

    def _neighbor_relays(self, host: str) -> list[Relay]:
        """Return the relays on other nodes that can be expected to reach an address."""
        owner = self._inventory_host(host)
        seen = {owner.endpoint} if owner else set()
        relays: list[Relay] = []
        for node in self._neighbors():
            if not node.uses_ssh or node.endpoint in seen:
                continue
            seen.add(node.endpoint)
            relays.append(_relay_on(node, is_own=False))
            if len(relays) == MAX_NEIGHBORS:
                break
        return relays

    def _neighbors(self) -> Iterator[Node]:
        """Yield the nodes that the task queries, the task's node, and the members of its cluster."""
        for host in self._hosts:
            if node := self._inventory_host(host):
                yield node
        yield self._own
        if self._own.cluster:
            members = self._indexed(f"cluster {self._own.cluster}")
            # Servers of another product may have the same fleet_cluster.
            yield from map(self._node, sorted(members, key=self._closeness, reverse=True))

    def _inventory_host(self, host: str) -> Node | None:
        """Return the SSH host that has an address as its name or its ansible_host."""
        if host in self._own.inventory_addresses:
            return self._own if self._own.uses_ssh else None
        names = self._indexed(f"host {host}")
        return self._node(max(names, key=self._closeness)) if names else None

    def _indexed(self, key: str) -> list[str]:
        return list(itertools.chain.from_iterable(self._index.get(key, {}).values()))

    @property
    def _settings(self) -> Sequence[str]:
        """The SETTINGS that apply to the task's module."""
        module = str(self._task.action).rpartition(".")[2]
        return MODULE_SETTINGS.get(module.partition("_")[0], ())

    @property
    def _own(self) -> Node:
        """The node for which the task runs."""
        return self._node(self._task_vars["inventory_hostname"])

    def _owner(self, host: str) -> Node | None:
        """Return the SSH host that has an address. In a play on the controller, loopback is the controller."""
        if not self._own.uses_ssh and (host in self._own.addresses or is_loopback(host)):
            return None
        if host in self._own.addresses:
            return self._own
        names = self._indexed(host)
        return self._node(max(names, key=self._closeness)) if names else None

    def _closeness(self, name: str) -> tuple[bool, int]:
        """Return whether a host is in the play, and how many groups it shares with the task's node."""
        groups = self._task_vars["groups"]
        shared = [group for group in self._task_vars.get("group_names", ()) if name in groups[group]]
        return name in self._task_vars.get("ansible_play_hosts_all", ()), len(shared)

    @functools.cached_property
    def _index(self) -> Index:
        """The inventory's names, by API address, "host ADDRESS" or "cluster NAME", and then by SSH endpoint."""
        names = self._task_vars["groups"]["all"]
        # Tasks share it through a file, because building it reads every host's variables.
        path = Path(self.directory, f"index-{len(names)}.json")
        if not path.exists():
            os.replace(self._write(self._build_index(names)), path)
        return dict(json.loads(path.read_text(encoding="utf-8")))

    def _build_index(self, names: list[str]) -> Index:
        index: Index = {}
        for name in names:
            try:
                node = self._node(name)
                keys = [*node.addresses, f"cluster {node.cluster}"]
            except Exception:  # a vault or a template of another team can raise any
                continue
            is_controller = name in C.LOCALHOST and node.ssh_host == name
            if is_controller or not node.uses_ssh:
                continue
            keys += [f"host {address}" for address in node.inventory_addresses]
            for key in keys:
                index.setdefault(key, {}).setdefault(node.endpoint, []).append(name)
        return index

    def _write(self, content: Mapping[str, object]) -> str:
        """Write a new JSON file, and return its path."""
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self.directory, delete=False) as stream:
            json.dump(content, stream)
        return stream.name


def _relay_on(node: Node, is_own: bool, address: str = "") -> Relay:
    source = Path(relay.__file__).read_text(encoding="ascii")
    return {"node": node.name, "argv": node.relay_command(), "source": source, "is_own": is_own, "address": address}


def _normalized(address: object) -> str:
    """Return an address in lowercase, and without the brackets of IPv6."""
    return str(address).strip("[]").lower()


def hosts_in(value: Any, key: str = "") -> Iterator[str]:
    """Yield the host of every option host, url or *_url, and of every listed server, in nested module arguments."""
    if isinstance(value, Mapping):
        for name, item in value.items():
            yield from hosts_in(item, str(name))
    elif isinstance(value, list):
        for item in value:
            yield from hosts_in(item, key)
    elif value and key in ("host", *HOST_ALIASES):
        yield _normalized(value)
    elif value and key in ("nodes", "meta_nodes", "observers"):
        for entry in str(value).split(","):  # Ansible makes a list of such text
            with contextlib.suppress(FleetError):  # the module reports a malformed entry
                yield _normalized(parse_server(entry, key)["host"])
    elif value and key.endswith("url"):
        with contextlib.suppress(ValueError):  # the module reports a malformed URL
            if hostname := urlsplit(str(value)).hostname:
                yield hostname


@functools.cache
def is_loopback(host: str) -> bool:
    """Return whether a connection to host would stay on the controller's loopback interface."""
    try:
        endpoints = [endpoint for *_details, endpoint in socket.getaddrinfo(host, None)]
        addresses = [ipaddress.ip_address(address) for address, *_port in endpoints]
    except (OSError, ValueError):
        return False
    return any(address.is_loopback or address.is_unspecified for address in addresses)


def _defined(values: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds keepalives to SSH, which otherwise waits forever for a frozen host. sshd answers them however slow a command is.

They come from our roles' defaults for Ansible's SSH variables. So they apply to hooks and delegates too, yield to
every variable of the user, and end with our plays. A default outranks ansible.cfg, the environment and the command
line, and therefore repeats their value. Nothing is added if the user has set ServerAliveInterval.

Only a control master sends keepalives. Ours have their own sockets, so that we neither inherit a master without
keepalives nor leave ours to later plays. A control path that the user has set is kept, with any master behind it.
"""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.plugins.loader import connection_loader
from ansible.plugins.lookup import LookupBase

from .compatibility import ANSIBLE_CORE
from .processes import temporary_directory

RECONNECT_TIMEOUT = 300
LOOKUP = "dbfleet.upgrade.fleet_ssh_option"
ARGUMENT_OPTIONS = ("ssh_args", "ssh_common_args", "ssh_extra_args")
"""In the order of the command line. The first that is not a variable of the user gets the keepalives."""
INTERVALS = 4
"""ssh disconnects when a fourth keepalive is due, by the default of ServerAliveCountMax."""
MIN_SILENCE = 20
QUERY_TIMEOUT = 30
MAX_SOCKET_PATH = 86
"""macOS allows 103 bytes, and ssh appends 17 while it creates the socket."""
HASH_LENGTH = 40
"""Of ssh's token %C."""

_is_rendering = ContextVar("is_rendering", default=False)


def has_our_defaults(variables: Mapping[str, Any]) -> bool:
    """Return whether these are the variables of a task in our roles."""
    return any(_is_ours(variables, f"ansible_{option}") for option in (*ARGUMENT_OPTIONS, "control_path"))


def _is_ours(variables: Mapping[str, Any], name: str) -> bool:
    template = variables.get(name)
    return isinstance(template, str) and LOOKUP in template


class SshSettings:
    """The SSH settings of the host that a task connects to."""

    def __init__(self, variables: Mapping[str, Any], templar: Any) -> None:
        self._variables = variables
        self._templar = templar

    @property
    def reconnect_timeout(self) -> int:
        try:
            return int(self._templar.template(self._variables["fleet_reconnect_timeout"]))
        except (KeyError, TypeError, ValueError):  # the task that reports this needs its connection options too
            return RECONNECT_TIMEOUT

    @property
    def silence(self) -> int:
        """Seconds without an answer that end a connection. The rest of the timeout is left for reconnecting."""
        return max(MIN_SILENCE, self.reconnect_timeout // 5)

    def default(self, option: str) -> str:
        """Return the default of an option's variable."""
        configured = _option(option, {})
        if option == "control_path":
            return configured or self._control_path()
        arguments = configured
        if option == self._option_for_keepalives() and self._needs_keepalives():
            arguments += f" -o ServerAliveInterval={self.silence // INTERVALS}"
        if option == "ssh_extra_args" and self._needs_new_login():
            arguments += " -S none"
        return arguments

    def _needs_new_login(self) -> bool:
        """Return whether this is a task of a hook that must bypass the control master.

        Older versions of Ansible do not render variables for "meta: reset_connection", which then misses our socket.
        """
        if ANSIBLE_CORE >= (2, 19) or "fleet_hook" not in self._variables:
            return False
        for file in self._variables.get("fleet_hook_files", {}).values():
            with suppress(OSError):  # Ansible reports it
                if b"reset_connection" in Path(str(file)).read_bytes():
                    return True
        return False

    def _option_for_keepalives(self) -> str | None:
        return next((option for option in ARGUMENT_OPTIONS if _is_ours(self._variables, f"ansible_{option}")), None)

    def _users(self, option: str) -> str:
        """Return the value that an option has without our defaults."""
        definition = C.config.get_configuration_definitions("connection", "ssh")[option]
        rendered = {}
        for variable in definition["vars"]:
            name = variable["name"]
            if name in self._variables and not _is_ours(self._variables, name):
                rendered[name] = self._templar.template(self._variables[name])
        return _option(option, rendered)

    def _needs_keepalives(self) -> bool:
        arguments = []
        for option in ARGUMENT_OPTIONS:
            try:
                arguments += shlex.split(self._users(option))
            except ValueError:  # Ansible reports it when it connects
                return False
        # ssh -G would not tell an explicit 0 from its default.
        if any(word.removeprefix("-o").strip().lower().startswith("serveraliveinterval") for word in arguments):
            return False
        for flag, option in (("-p", "port"), ("-l", "remote_user")):
            if value := self._users(option):
                arguments += [flag, value]
        # In batch mode, Debian's ssh has a default of five minutes.
        query = [self._users("ssh_executable"), "-G", "-o", "BatchMode=no", *arguments]
        return not _has_interval([*query, self._users("host"), "true"])

    def _control_path(self) -> str:
        """Return the pattern of our own socket, or "" for Ansible's."""
        if not self._option_for_keepalives() or not self._needs_keepalives():
            return ""
        # ssh derives %C from its real destination, so no command can reach another host's socket. The prefix tells apart
        # two aliases of one address behind different jump hosts.
        prefix = digest([self._users("host"), self.silence])[:6]
        directory = os.path.realpath(os.path.expanduser(self._users("control_path_dir")))
        if len(os.fsencode(f"{directory}/{prefix}")) + HASH_LENGTH > MAX_SOCKET_PATH:
            return ""
        return f"%(directory)s/{prefix}%%C"


class OptionLookup(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **_options: Any) -> list[str]:
        option = terms[0]
        if not C.config.get_configuration_definitions("connection", "ssh"):
            connection_loader.get("ssh", class_only=True)
        if _is_rendering.get():  # a variable of the user refers to one of our defaults
            return [_option(option, {})]
        token = _is_rendering.set(True)
        try:
            return [SshSettings(variables, self._templar).default(option)]
        finally:
            _is_rendering.reset(token)


def _option(name: str, variables: Mapping[str, Any]) -> str:
    """Return an option from these variables, or else from the command line, the environment or ansible.cfg."""
    return str(C.config.get_config_value(name, plugin_type="connection", plugin_name="ssh", variables=variables) or "")


def digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()


def _has_interval(query: list[str]) -> bool:
    """Return whether ssh -G shows a ServerAliveInterval. It does not connect, and runs once per host and playbook."""
    cache = temporary_directory() / f"dbfleet-keepalive-{digest(query)}"
    with suppress(OSError, ValueError):  # it is missing, or another worker is writing it
        return int(cache.read_bytes()) > 0
    interval = 0
    with suppress(OSError, ValueError, subprocess.TimeoutExpired):  # a wrapper may not support -G
        result = subprocess.run(query, input=b"", capture_output=True, timeout=QUERY_TIMEOUT, check=False)
        for line in result.stdout.splitlines():
            name, _space, value = line.partition(b" ")
            if name == b"serveraliveinterval":
                interval = int(value)
    with suppress(OSError):
        cache.write_text(str(interval), encoding="ascii")
    return interval > 0

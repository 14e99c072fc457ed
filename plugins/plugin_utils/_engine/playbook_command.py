# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the commands of the playbooks recover, rollback and restore, from the command line of this run.

It repeats the inventory, the options for logging in, the files of variables, and the hooks. A variable that was given
inline may be a secret. Unless its name shows that it is none, it is only listed for the operator to add.
"""

from __future__ import annotations

import json
import os
import re
import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

import yaml
from ansible.parsing.splitter import parse_kv

from .._inputs.values import as_list
from .._records import Facts
from .._report.formatting import names
from .._report.records import OutOfService

_OPTIONS = {
    "remote_user": "--user",
    "private_key_file": "--private-key",
    "connection_password_file": "--connection-password-file",
    "become_password_file": "--become-password-file",
    "become_user": "--become-user",
    "become_method": "--become-method",
    "connection": "--connection",
    "forks": "--forks",
}
_DEFAULTS = {"become_method": "sudo", "connection": "ssh", "forks": 5}
_LISTS = {"inventory": "-i", "vault_ids": "--vault-id", "vault_password_files": "--vault-password-file"}
_PROMPTS = {"ask_pass": "--ask-pass", "become_ask_pass": "--ask-become-pass", "ask_vault_pass": "--ask-vault-pass"}
_MAY_BE_SECRET = {"ssh_common_args": "--ssh-common-args", "ssh_extra_args": "--ssh-extra-args"}

_REPEATED = re.compile(
    r"fleet_(accept|backup_host|bandwidth|clients_\w+|cluster|container|hold|instance|restart_all|verify_level|workers)"
    r"|\w+_(dir|flavour|path|port|service|timeout|wait)"
)
_ENGINE_SECRETS = ("fleet_container_variables",)
"""Any other variable of the engine is either repeated, or not needed for a recovery."""
_NEUTRAL = {
    "fleet_plan": "",
    "fleet_plan_only": "false",
    "fleet_rollback_run": "",
    "fleet_slice": "",
    "fleet_pause_after": "0",
    "fleet_break_lock": "false",
}
"""If a file sets one of these, the recovery would be refused, leave out nodes, or break the lock of a live run."""


class PlaybookCommand:
    """options are those of ansible-playbook, and variables those of any host of the run."""

    def __init__(self, options: Mapping[str, Any], variables: Facts) -> None:
        self._options = options
        self._variables = variables
        self._inline: dict[str, Any] = {}
        self._files = []
        for argument in options.get("extra_vars") or ():
            if argument.startswith("@"):
                self._files.append(f"@{_portable(argument[1:])}")
            else:
                self._inline.update(_parse(argument))
        playbooks = options.get("args") or ()
        self._own_playbooks = [name for name in playbooks if not name.startswith("dbfleet.upgrade.")]
        self.inventory = [_portable(source) for source in options.get("inventory") or ()]

    def hook_settings(self, hook_files: Mapping[str, str]) -> tuple[str, ...]:
        """Return the settings for those of a node's hooks that the playbook recover would not find by itself."""
        settings = []
        for hook, path in hook_files.items():
            variable = f"fleet_hook_{hook}"
            if hook != "preflight" and (self._own_playbooks or variable in self._inline):
                settings.append(_setting(variable, _portable(path)))
        return tuple(settings)

    def entry(
        self, nodes: Sequence[str], hosts: Sequence[str], hook_settings: Sequence[str], playbook: str = "recover"
    ) -> OutOfService:
        """Return the report's entry for nodes. hosts also has those that can only recover together with them."""
        settings = [*self._settings(), *hook_settings, _setting("fleet_hosts", ",".join(hosts))]
        return {
            "nodes": list(nodes),
            "command": self._command(playbook, settings),
            "omitted": list(self.omitted()),
            "inventory": self.inventory,
        }

    def restore_step(self, purpose: str, choice: Mapping[str, str]) -> str:
        """Return a next step with the command of a restore. It accepts nothing, so that its blocker is read."""
        replaced = ["fleet_accept", *choice]
        settings = [*self._settings(without=replaced), *(_setting(name, value) for name, value in choice.items())]
        if "fleet_accept" not in self._inline and self._variables.get("fleet_accept"):  # a file sets it
            settings.append(_setting("fleet_accept", ""))
        if omitted := list(self.omitted()):
            purpose += f" (add {names(omitted, len(omitted))} as in this run)"
        return f"{purpose}:\n{self._command('restore', settings)}"

    def rollback(self) -> str:
        """Return the command of a rollback of the same product, without its hosts."""
        settings = list(self._settings())
        for name, value in self._inline.items():
            if name in ("fleet_product", "fleet_path") or name.startswith("fleet_hook_"):
                settings.append(_setting(name, ",".join(map(str, as_list(value)))))
        return self._command("rollback", settings)

    def _command(self, playbook: str, settings: Sequence[str]) -> str:
        words = ["ansible-playbook", f"dbfleet.upgrade.{playbook}", *self._access()]
        for setting in (*self._files, *settings):
            words += ["-e", setting]
        return shlex.join(words)

    def _access(self) -> Iterator[str]:
        for key, option in _LISTS.items():
            for source in self._options.get(key) or ():
                yield from (option, _portable(source))
        for key, option in _OPTIONS.items():
            value = self._options.get(key)
            # A CI system passes the key in the environment, and each job has it at another path.
            is_implied = value in (_DEFAULTS.get(key), os.environ.get(f"ANSIBLE_{key.upper()}"))
            if value and not is_implied:
                yield from (option, _portable(str(value)))
        for key, option in _PROMPTS.items():
            if self._options.get(key):
                yield option

    def _settings(self, without: Collection[str] = ()) -> Iterator[str]:
        for name, value in self._inline.items():
            if name in without:
                continue
            if name == "fleet_accept":
                yield _setting(name, ",".join(map(str, as_list(value))))
            elif _REPEATED.fullmatch(name) and value is not None:
                yield _setting(name, str(value))
        for name, neutral in _NEUTRAL.items():
            if name not in self._inline and self._variables.get(name):
                yield _setting(name, neutral)

    def omitted(self) -> Iterator[str]:
        """Yield the options of this run that the operator must add to a command."""
        for name in self._inline:
            is_needed = not name.startswith("fleet_") or name in _ENGINE_SECRETS
            if is_needed and not _REPEATED.fullmatch(name):
                yield f"-e {name}"
        for key, option in _MAY_BE_SECRET.items():
            if self._options.get(key):
                yield option
        for playbook in self._own_playbooks:
            yield f"credentials and host settings from {_portable(playbook)}"


def _parse(argument: str) -> dict[str, Any]:
    """Return the variables of an option -e. Ansible accepts a little more, which must not cost the report."""
    with suppress(ValueError, yaml.YAMLError):
        if argument.startswith("{"):
            return {str(name): value for name, value in yaml.safe_load(argument).items()}
        return {name: value for name, value in parse_kv(argument).items() if not name.startswith("_")}
    return {}


def _setting(name: str, value: str) -> str:
    """Return the value of an option -e. Ansible splits NAME=VALUE at spaces."""
    if re.search(r"""[\s'"\\]""", value):
        return json.dumps({name: value})
    return f"{name}={value}"


def _portable(path: str) -> str:
    """Return a path below the working directory as a relative one, because another job has another checkout."""
    return path.removeprefix(os.getcwd() + os.sep)

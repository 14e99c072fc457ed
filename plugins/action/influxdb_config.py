# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Merges the configuration of a node on the controller: reads it and the old defaults there, and writes the merged one there."""

from __future__ import annotations

import base64
import hashlib
import shlex
from collections.abc import Sequence
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import PATH
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb import keys
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.config import Merge, merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import decode, mask

ARGUMENTS: dict[str, Any] = {
    "path": {"type": "str", "default": "/etc/influxdb/influxdb.conf"},
    "program": {"type": "str", "default": "/usr/bin/influxd"},
    "packaged": {"type": "str", "required": True},
    "from_version": {"type": "str", "required": True},
    "to_version": {"type": "str", "required": True},
    "environment": {"type": "dict", "default": {}},
    "dest": {"type": "str"},
    "validate_with": {"type": "str"},
}


def command(argv: Sequence[str], quiet: bool = False) -> str:
    """Return the shell command by which influxd prints a configuration, with an environment of its own.

    INFLUXDB_* of whoever runs it would change what it prints. The folders are named because it refuses to print anything without
    them, up to 0.13, or names those below the home of its user. From 1.0 to 1.2 it says that the web administration interface is
    on, which it is on no server by itself (influxdata/influxdb v1.2.4, NewDemoConfig).

    quiet is for what it complains of, in place of what it prints: an SSH connection with a terminal would mix both.
    """
    folders = {keys.variable(place): path for place, path in keys.PATHS.items()}
    variables = {
        "PATH": PATH,
        "LC_ALL": "C",
        "HOME": "/root",
        "USER": "root",
        "INFLUXDB_ADMIN_ENABLED": "false",
        **folders,
    }
    return shlex.join(["env", "-i", *map("=".join, variables.items()), *argv]) + (" 2>&1 >/dev/null" if quiet else "")


class ActionModule(ActionBase):
    """See plugins/modules/influxdb_config.py for the documentation."""

    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the documented result; a FleetError becomes the failure of the task."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(argument_spec=ARGUMENTS)
        try:
            result.update(self._merge(options, task_vars or {}))
        except FleetError as error:
            raise AnsibleActionFail(str(error)) from error
        return result

    def _merge(self, options: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        old = self._read(options["path"], task_vars)
        defaults = self._ask(
            options["program"],
            "/dev/null",
            f"the defaults of {options['from_version']}",
            "say where the program of the old release is (influxdb_program of the role, program of the module)",
        )
        merged = merge(
            old,
            defaults,
            options["packaged"],
            options["from_version"],
            options["to_version"],
            options["environment"],
        )
        self._ask(
            options["program"],
            options["path"],
            "a configuration with which the running release would start again",
            "correct what influxd names, and see that the service starts with it",
            quiet=True,
        )
        changed = bool(options["dest"]) and self._write(options["dest"], merged.text, task_vars)
        return {
            "changed": changed,
            "candidate": self._candidate(options, merged, changed) if options["dest"] else None,
            "diff": self._diff(options, old, merged),
            "carried": merged.carried,
            "renamed": merged.renamed,
            "dropped": merged.dropped,
            "unchanged_defaults_that_change": merged.unchanged_defaults_that_change,
            "findings": merged.findings,
        }

    def _candidate(self, options: dict[str, Any], merged: Merge, changed: bool) -> dict[str, Any]:
        """Apply the deprecated option validate_with, unless check mode left the file unwritten."""
        program, dest = options["validate_with"], options["dest"]
        validated = bool(program) and not (changed and self._task.check_mode)
        if validated:
            advice = ("a configuration that the new version accepts", "correct the node's configuration and run again")
            warnings = self._ask(program, dest, *advice, quiet=True)
            if "deprecated" in warnings.lower():
                raise FleetError(f"{program} reports deprecated settings in {dest}: {mask(warnings.strip())}", *advice)
        return {"dest": dest, "sha256": hashlib.sha256(merged.text.encode()).hexdigest(), "validated": validated}

    @staticmethod
    def _diff(options: dict[str, Any], old: str, merged: Merge) -> dict[str, str]:
        header = options["dest"] or f"{options['path']} for {options['to_version']}"
        return {
            "before_header": options["path"],
            "before": mask(old),
            "after_header": header,
            "after": mask(merged.text),
        }

    def _ask(self, program: str, path: str, expected: str, remedy: str, quiet: bool = False) -> str:
        """Let influxd read a configuration, and return what it prints. Without quiet, secrets would be in the answer."""
        done = self._low_level_execute_command(command([program, "config", "-config", path], quiet))
        if done["rc"] != 0:
            said = mask(f"{done['stdout']}{done['stderr']}".strip()) or f"exit code {done['rc']}"
            raise FleetError(f"{program} does not read {path}: {said}", expected, remedy)
        return str(done["stdout"])

    def _read(self, path: str, task_vars: dict[str, Any]) -> str:
        """Return the text of a file of the node. Works in check mode too."""
        result = self._execute_module(
            module_name="ansible.legacy.slurp", module_args={"src": path}, task_vars=task_vars
        )
        if result.get("failed"):
            raise FleetError(
                f"{path} cannot be read: {result.get('msg') or result.get('module_stderr')}",
                "the configuration that influxd reads, and a user of the task who can read it",
                "say where it is (influxdb_config_path of the role, path of the module), or use become: true",
            )
        return decode(base64.b64decode(result["content"]))

    def _write(self, path: str, text: str, task_vars: dict[str, Any]) -> bool:
        """Write a file that only its owner can read, and return whether it was another; in check mode, whether it is."""
        result = self._execute_module(
            module_name="dbfleet.upgrade.node_note", module_args={"path": path, "content": text}, task_vars=task_vars
        )
        if result.get("failed"):
            raise FleetError(
                f"{path} cannot be written: {result.get('msg')}",
                "room in the state folder",
                "see to it that there is some, and run again",
            )
        return bool(result["changed"])

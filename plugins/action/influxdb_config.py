# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's configuration, merges it on the controller, and writes the result to the node."""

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
    """Return a shell command that runs influxd in a clean environment, so that no INFLUXDB_* variable alters its output.

    Without explicit directories, influxd prints nothing (up to 0.13) or paths in the user's home. 1.0 to 1.2 wrongly print the
    admin interface as enabled (v1.2.4, NewDemoConfig).

    quiet returns only stderr, which an SSH terminal would otherwise mix with stdout.
    """
    directories = {keys.variable(place): path for place, path in keys.PATHS.items()}
    variables = {
        "PATH": PATH,
        "LC_ALL": "C",
        "HOME": "/root",
        "USER": "root",
        "INFLUXDB_ADMIN_ENABLED": "false",
        **directories,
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
        defaults = self._run_config(
            options["program"],
            "/dev/null",
            f"the defaults of {options['from_version']}",
            "set influxdb_program (module option: program) to the old version's binary",
        )
        merged = merge(
            old,
            defaults,
            options["packaged"],
            options["from_version"],
            options["to_version"],
            options["environment"],
        )
        self._run_config(
            options["program"],
            options["path"],
            "a configuration that the running version can restart with",
            "fix this error and check that the service starts",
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
            warnings = self._run_config(program, dest, *advice, quiet=True)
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

    def _run_config(self, program: str, path: str, expected: str, remedy: str, quiet: bool = False) -> str:
        """Run influxd config on a file and return the output. Unless quiet, it includes the file's secrets."""
        done = self._low_level_execute_command(command([program, "config", "-config", path], quiet))
        if done["rc"] != 0:
            output = mask(f"{done['stdout']}{done['stderr']}".strip()) or f"exit code {done['rc']}"
            raise FleetError(f"{program} rejects {path}: {output}", expected, remedy)
        return str(done["stdout"])

    def _read(self, path: str, task_vars: dict[str, Any]) -> str:
        """Read a file on the node, also in check mode."""
        result = self._execute_module(
            module_name="ansible.legacy.slurp", module_args={"src": path}, task_vars=task_vars
        )
        if result.get("failed"):
            raise FleetError(
                f"{path} cannot be read: {result.get('msg') or result.get('module_stderr')}",
                "a readable InfluxDB configuration",
                "set influxdb_config_path (module option: path), or use become: true",
            )
        return decode(base64.b64decode(result["content"]))

    def _write(self, path: str, text: str, task_vars: dict[str, Any]) -> bool:
        """Write a file with mode 0600, except in check mode, and return whether it differed."""
        result = self._execute_module(
            module_name="dbfleet.upgrade.node_note", module_args={"path": path, "content": text}, task_vars=task_vars
        )
        if result.get("failed"):
            raise FleetError(
                f"{path} cannot be written: {result.get('msg')}",
                "free disk space in the state directory",
                "free some space and run again",
            )
        return bool(result["changed"])

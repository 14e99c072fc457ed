# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's configuration, merges it on the controller, and writes the result to the node."""

from __future__ import annotations

import base64
import hashlib
import json
import shlex
from collections.abc import Sequence
from typing import Any

from ..module_utils._errors import FleetError
from ..module_utils._host.command import PATH
from ..module_utils._runtime.layout import Layout
from ..plugin_utils._ansible.action import Action
from ..plugin_utils._products.influxdb import keys
from ..plugin_utils._products.influxdb.config import Merge, merge
from ..plugin_utils._products.influxdb.config_rollback import carry_back
from ..plugin_utils._records import Result
from ..plugin_utils._toml import decode, mask
from ..plugin_utils._versions import release

LINK = 'test "$(readlink -- "$1")" = "$0" || { ln -sfT -- "$0" "$1" && echo linked; }'
"""The module file would take most of a second."""
ARGUMENTS: dict[str, Any] = {
    "path": {"type": "str", "default": "/etc/influxdb/influxdb.conf"},
    "program": {"type": "str", "default": "/usr/bin/influxd"},
    "direction": {"type": "str", "choices": ["upgrade", "rollback"], "default": "upgrade"},
    "method": {"type": "str", "choices": ["merge", "keep"], "default": "merge"},
    "packaged": {"type": "str"},
    "backup_dir": {"type": "str"},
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


def _common(content: bytes, announced: Sequence[str]) -> dict[str, Any]:
    names = dict.fromkeys(announced)
    return {
        "sha256": hashlib.sha256(content).hexdigest(),
        "announced": [{"kind": "settings", "name": name} for name in names],
    }


class ActionModule(Action):
    """See plugins/modules/influxdb_config.py for the documentation."""

    def _run(self) -> Result:
        is_rollback = self.task.args.get("direction") == "rollback"
        needed = "backup_dir" if is_rollback else "packaged"
        options = self._validate({**ARGUMENTS, needed: {"type": "str", "required": True}})
        return self._carry_back(options) if is_rollback else self._merge(options)

    def _merge(self, options: dict[str, Any]) -> dict[str, Any]:
        content = self._read(options["path"])
        old = decode(content)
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
            keep=options["method"] == "keep",
        )
        self._run_config(
            options["program"],
            options["path"],
            "a configuration that the running version can restart with",
            "fix this error and check that the service starts",
            quiet=True,
        )
        changed = self._stage(options["dest"], merged.text, options["path"] if merged.is_kept else "")
        return {
            **_common(content, merged.announced),
            "changed": changed,
            "candidate": self._candidate(options, merged, changed) if options["dest"] else None,
            "diff": self._diff(options, old, merged.text),
            "carried": merged.carried,
            "renamed": merged.renamed,
            "dropped": merged.dropped,
            "unchanged_defaults_that_change": merged.unchanged_defaults_that_change,
            "findings": merged.findings,
        }

    def _carry_back(self, options: dict[str, Any]) -> dict[str, Any]:
        """The file stays if the old version can read it, unless it is still what the upgrade placed."""
        path, swap = options["path"], f"{options['backup_dir']}/swap"
        content, before = self._read(path), json.loads(self._read(f"{swap}/before.json"))
        entry = next((one for one in before["files"] if one["existed"]), None)
        copy = f"{swap}/{entry['copy']}" if entry else path
        current, saved = decode(content), decode(self._read(copy))
        printed = self._print_config(options["program"], "/dev/null")
        defaults = printed["stdout"] if printed["rc"] == 0 else ""  # a broken binary is a reason to roll back
        is_placed = hashlib.sha256(content).hexdigest() in json.loads(self._read(f"{swap}/placed.json", b"{}")).values()
        versions = options["from_version"], options["to_version"]
        carried = carry_back(current, saved, defaults, *versions, options["environment"], is_placed)
        if release(options["to_version"]) >= (1, 0) and not is_placed and (carried.edits or before.get("tracks_edits")):
            text, link = current, path
        else:
            text, link = (carried.text, "") if carried.edits else (saved, copy)
        return {
            **_common(content, carried.announced),
            **{key: [] for key in ("renamed", "dropped", "unchanged_defaults_that_change")},
            "changed": self._stage(options["dest"], text, link),
            "same_as": link,
            "diff": self._diff(options, current, text),
            "carried": [{"key": name, "value": None} for name in carried.edits],
            "findings": carried.findings,
        }

    def _stage(self, dest: str | None, text: str, link: str) -> bool:
        """Stage a file that exists on the node as a link: that keeps its bytes, and follows a later edit."""
        if not dest or (link and self.task.check_mode):
            return False
        if not link:
            return self._write(dest, text)
        done = self.shell(shlex.join(["sh", "-c", LINK, link, dest]))
        if done["rc"] != 0:
            raise FleetError(f"{dest} cannot be written: {(done['stdout'] + done['stderr']).strip()}")
        return str(done["stdout"]).rstrip().endswith("linked")

    def _candidate(self, options: dict[str, Any], merged: Merge, changed: bool) -> dict[str, Any]:
        """Apply the deprecated option validate_with, unless check mode left the file unwritten."""
        program, dest = options["validate_with"], options["dest"]
        validated = bool(program) and not (changed and self.task.check_mode)
        if validated:
            advice = ("a configuration that the new version accepts", "correct the node's configuration and run again")
            warnings = self._run_config(program, dest, *advice, quiet=True)
            if "deprecated" in warnings.lower():
                raise FleetError(f"{program} reports deprecated settings in {dest}: {mask(warnings.strip())}", *advice)
        return {"dest": dest, "sha256": hashlib.sha256(merged.text.encode()).hexdigest(), "validated": validated}

    @staticmethod
    def _diff(options: dict[str, Any], old: str, new: str) -> dict[str, str]:
        header = options["dest"] or f"{options['path']} for {options['to_version']}"
        return {
            "before_header": options["path"],
            "before": mask(old),
            "after_header": header,
            "after": mask(new),
        }

    def _print_config(self, program: str, path: str, quiet: bool = False) -> Result:
        prefix = ""
        if container := self.task_vars.get("fleet_runtime"):
            selection = container["selection"]
            program, path = selection["program"], Layout.of(selection).server_path(path)
            prefix = shlex.join(container["command"]) + " "
        return self.shell(prefix + command([program, "config", "-config", path], quiet))

    def _run_config(self, program: str, path: str, expected: str, remedy: str, quiet: bool = False) -> str:
        """Run influxd config on a file and return the output. Unless quiet, it includes the file's secrets."""
        done = self._print_config(program, path, quiet)
        if done["rc"] != 0:
            output = mask(f"{done['stdout']}{done['stderr']}".strip()) or f"exit code {done['rc']}"
            raise FleetError(f"{program} rejects {path}: {output}", expected, remedy)
        return str(done["stdout"])

    def _read(self, path: str, default: bytes = b"") -> bytes:
        """Read a file on the node, also in check mode. With a default, it may be missing."""
        result = self._call("ansible.legacy.slurp", {"src": path})
        if result.get("failed") and not default:
            raise FleetError(
                f"{path} cannot be read: {result.get('msg') or result.get('module_stderr')}",
                "a readable InfluxDB configuration",
                "set influxdb_config_path (module option: path), or use become: true",
            )
        return base64.b64decode(result["content"]) if "content" in result else default

    def _write(self, path: str, text: str) -> bool:
        """Write a file with mode 0600, except in check mode, and return whether it differed."""
        result = self._call("dbfleet.upgrade.node_note", {"path": path, "content": text})
        if result.get("failed"):
            raise FleetError(
                f"{path} cannot be written: {result.get('msg')}",
                "free disk space in the state directory",
                "free some space and run again",
            )
        return bool(result["changed"])

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's configuration, merges it on the controller, and writes the result to the node.

For an upgrade, the file is merged with the target's packaged one, and the running version must accept it as it is. For
a rollback, the operator's edits since the upgrade are carried back into the saved file, unless the current one can
stay. The result is only staged in dest, from where the swap places it. A file that exists on the node is staged as a
link. The diff has its secrets masked.
"""

from __future__ import annotations

import base64
import hashlib
import json
import shlex
from collections.abc import Sequence
from typing import Any, NamedTuple

from ..module_utils._errors import FleetError
from ..module_utils._host.command import PATH
from ..module_utils._runtime.layout import Layout
from ..module_utils._version_rules.influxdb import V1_CONFIG
from ..plugin_utils._ansible.action import Action
from ..plugin_utils._inputs.values import require_quoted_version, version_text
from ..plugin_utils._products.influxdb import keys, units
from ..plugin_utils._products.influxdb.config import merge
from ..plugin_utils._products.influxdb.config_rollback import CarryBack, carry_back
from ..plugin_utils._records import Result
from ..plugin_utils._records.container import Container
from ..plugin_utils._toml import decode, mask
from ..plugin_utils._versions import release

LINK = "readlink -- {link} | grep -Fxq -- {target} || {{ ln -sfT -- {target} {link} && echo linked; }}"
"""Creates a link, and prints "linked" if that is a change. The module file would take most of a second."""
VERSIONS = ("from_version", "to_version")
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
}


class Staged(NamedTuple):
    """The configuration to stage. link is the file on the node that has this text, or "" if it must be written."""

    text: str
    link: str


def command(argv: Sequence[str], quiet: bool = False) -> str:
    """Return a shell command that runs influxd in a clean environment, where no INFLUXDB_* variable alters its output.

    With quiet, it prints its warnings in place of the configuration, which has secrets.
    """
    # Without explicit directories, influxd prints nothing (up to 0.13) or paths in the user's home.
    directories = {keys.variable(place): path for place, path in keys.PATHS.items()}
    variables = {
        "PATH": PATH,
        "LC_ALL": "C",
        "HOME": "/root",
        "USER": "root",
        # 1.0 to 1.2 wrongly print the admin interface as enabled (v1.2.4, NewDemoConfig).
        "INFLUXDB_ADMIN_ENABLED": "false",
        **directories,
    }
    assignments = [f"{name}={value}" for name, value in variables.items()]
    line = shlex.join(["env", "-i", *assignments, *argv])
    if quiet:
        line += " 2>&1 >/dev/null"
    return line


def _common_result(content: bytes, announced: Sequence[str]) -> Result:
    """Return the results of both directions: the digest of the node's file, and the settings that will change."""
    distinct_names = dict.fromkeys(announced)
    return {
        "sha256": hashlib.sha256(content).hexdigest(),
        "announced": [{"kind": "settings", "name": name} for name in distinct_names],
    }


def _saved_path(before: dict[str, Any], swap_dir: str, path: str) -> str:
    """Return the swap's copy of the configuration, or the configuration itself if the swap has saved no file."""
    for entry in before["files"]:
        if entry["existed"]:
            return f"{swap_dir}/{entry['copy']}"
    return path


def _current_file_stays(old_version: str, is_placed: bool, carried: CarryBack, before: dict[str, Any]) -> bool:
    """Return whether a rollback keeps the current file. is_placed: it is still what the upgrade placed."""
    can_read_it = V1_CONFIG.applies_to(release(old_version))
    if not can_read_it or is_placed:
        return False
    return bool(carried.edits or before.get("tracks_edits"))


class ActionModule(Action):
    """See plugins/modules/influxdb_config.py for the documentation."""

    def _run(self) -> Result:
        is_rollback = self.task.args.get("direction") == "rollback"
        for name in VERSIONS:
            require_quoted_version(name, self.task.args.get(name))
        options = self._validate({**ARGUMENTS, "packaged": {"type": "str", "required": not is_rollback}})
        for name in VERSIONS:
            options[name] = version_text(options.get(name))
        if is_rollback:
            return self._carry_back(options)
        return self._merge(options)

    def _merge(self, options: dict[str, Any]) -> Result:
        """Stage the configuration for an upgrade, and return the task's result."""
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
        link = options["path"] if merged.is_kept else ""
        changed = self._stage(options["dest"], Staged(merged.text, link))
        return {
            **_common_result(content, merged.announced),
            "changed": changed,
            "diff": self._diff(options, old, merged.text),
            "carried": merged.carried,
            "renamed": merged.renamed,
            "dropped": merged.dropped,
            "unchanged_defaults_that_change": merged.unchanged_defaults_that_change,
            "findings": merged.findings,
        }

    def _carry_back(self, options: dict[str, Any]) -> Result:
        """Stage the configuration for a rollback, and return the task's result."""
        path = options["path"]
        swap_dir = f"{options['backup_dir']}/swap"
        content = self._read(path)
        before: dict[str, Any] = {"files": [], "tracks_edits": True}  # of an upgrade that has replaced no file
        placed_digests = {}
        if options["backup_dir"]:
            before = json.loads(self._read(f"{swap_dir}/before.json"))
            placed_digests = json.loads(self._read(f"{swap_dir}/placed.json", default=b"{}"))
        saved_path = _saved_path(before, swap_dir, path)
        current = decode(content)
        saved = decode(self._read(saved_path))
        printed = self._print_config(options["program"], "/dev/null")
        defaults = printed["stdout"] if printed["rc"] == 0 else ""  # a broken binary is a reason to roll back
        is_placed = hashlib.sha256(content).hexdigest() in placed_digests.values()

        old_version = options["to_version"]
        units.require_readable_variables(old_version, options["environment"])
        readable = units.readable_by(old_version, current)
        carried = carry_back(
            readable, saved, defaults, options["from_version"], old_version, options["environment"], is_placed
        )
        if _current_file_stays(old_version, is_placed, carried, before):
            staged = Staged(readable, link=path if readable == current else "")
        elif carried.edits:
            staged = Staged(carried.text, link="")
        else:
            staged = Staged(saved, link=saved_path)
        return {
            **_common_result(content, carried.announced),
            "renamed": [],
            "dropped": [],
            "unchanged_defaults_that_change": [],
            "changed": self._stage(options["dest"], staged),
            "same_as": staged.link,
            "diff": self._diff(options, current, staged.text),
            "carried": [{"key": name, "value": None} for name in carried.edits],
            "findings": carried.findings,
        }

    def _stage(self, dest: str | None, staged: Staged) -> bool:
        """Put a configuration at dest, if that is given, and return whether it has changed."""
        if not dest:
            return False
        if not staged.link:
            return self._write(dest, staged.text)
        if self.task.check_mode:
            return False
        # A link keeps the bytes of the node's file, and follows a later edit.
        result = self.shell(LINK.format(link=shlex.quote(dest), target=shlex.quote(staged.link)))
        if result["rc"] != 0:
            raise FleetError(f"{dest} cannot be written: {result['stderr']}")
        return bool(result["stdout"])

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
        """Run influxd config on a file, in the server's container if it has one, and return rc, stdout and stderr."""
        prefix = ""
        container: Container | None = self.task_vars.get("fleet_runtime")
        if container:
            selection = container["selection"]
            program = selection["program"]
            path = Layout.of(dict(selection)).server_path(path)
            prefix = shlex.join(container["command"]) + " "
        return self.shell(prefix + command([program, "config", "-config", path], quiet))

    def _run_config(self, program: str, path: str, expected: str, remedy: str, quiet: bool = False) -> str:
        """Return the output of influxd config, or raise FleetError. Unless quiet, it includes the file's secrets."""
        result = self._print_config(program, path, quiet)
        if result["rc"] != 0:
            output = mask(f"{result['stdout']}{result['stderr']}".strip())
            cause = output or f"exit code {result['rc']}"
            raise FleetError(f"{program} rejects {path}: {cause}", expected, remedy)
        return str(result["stdout"])

    def _read(self, path: str, default: bytes = b"") -> bytes:
        """Read a file on the node, also in check mode. With a default, it may be missing."""
        try:
            if path.startswith("~") or "$" in path:
                return self._slurp(path)
            return self.read_file(path)
        except OSError as error:
            if default and isinstance(error, FileNotFoundError):
                return default
            raise FleetError(
                f"{path} cannot be read: {error}",
                "a readable InfluxDB configuration",
                "set influxdb_config_path (module option: path), or use become: true",
            ) from error

    def _slurp(self, path: str) -> bytes:
        """Read a file as read_file() does, but with a module, which expands ~ and variables in its path."""
        result = self._call("ansible.legacy.slurp", {"src": path})
        if not result.get("failed"):
            return base64.b64decode(result["content"])
        cause = str(result.get("msg") or result.get("module_stderr"))
        if cause.lower().startswith("file not found"):
            raise FileNotFoundError(cause)
        raise OSError(cause)

    def _write(self, path: str, text: str) -> bool:
        """Write a file with mode 0600, except in check mode, and return whether it differed."""
        # ansible-core 2.22 redacts a no_log argument wherever it appears, so the plain text would vanish from the diff.
        content = base64.b64encode(text.encode()).decode()
        result = self._call("dbfleet.upgrade.node_note", {"path": path, "content": content, "encoding": "base64"})
        if result.get("failed"):
            raise FleetError(
                f"{path} cannot be written: {result.get('msg')}",
                "free disk space in the state directory",
                "free some space and run again",
            )
        return bool(result["changed"])

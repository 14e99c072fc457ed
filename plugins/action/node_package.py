# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a package from the controller to the node, unless it is already staged."""

from __future__ import annotations

from os.path import splitext
from shlex import quote
from typing import Any

from ansible.plugins.action import ActionBase

Answer = dict[str, Any]

NOT_AVAILABLE = "no-rollback-package"
"""The module's reason if no source has the package."""


class ActionModule(ActionBase):
    """See plugins/modules/node_package.py for the documentation."""

    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        src = self._task.args.get("src")
        if not src:
            return {**result, **self._call_module({}, task_vars)}
        # A shell command returns at once, whereas the module takes half a second.
        answer = (
            self._call_module({"sources": ["file"]}, task_vars) if self._has_packages() else {"reason": NOT_AVAILABLE}
        )
        return {**result, **(self._upload(str(src), task_vars) if answer.get("reason") == NOT_AVAILABLE else answer)}

    def _has_packages(self) -> bool:
        """Return whether the directory holds any package that was verified."""
        notes = f"{quote(str(self._task.args['dest']))}/*.json"
        return bool(self._low_level_execute_command(f"ls {notes}")["rc"] == 0)

    def _call_module(self, more: Answer, task_vars: dict[str, Any] | None) -> Answer:
        arguments = {key: value for key, value in self._task.args.items() if key != "src"}
        result: Answer = self._execute_module(
            module_name="dbfleet.upgrade.node_package", module_args={**arguments, **more}, task_vars=task_vars
        )
        return result

    def _upload(self, src: str, task_vars: dict[str, Any] | None) -> Answer:
        """Upload the file to the task's temporary directory, and stage it from there."""
        shell = self._connection._shell
        if shell.tmpdir is None:
            self._make_tmp_path()
        copy = shell.join_path(shell.tmpdir, "package" + splitext(src)[1])
        self._transfer_file(src, copy)
        self._fixup_perms2((shell.tmpdir, copy))
        return self._call_module({"sources": ["file"], "path": copy}, task_vars)

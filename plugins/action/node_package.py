# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a package from the controller to the node, unless it is already staged."""

from __future__ import annotations

from os.path import splitext
from shlex import quote

from ..plugin_utils._ansible.action import Action
from ..plugin_utils._records import Result

NOT_AVAILABLE = "no-rollback-package"
"""The module's reason if no source has the package."""


class ActionModule(Action):
    """See plugins/modules/node_package.py for the documentation."""

    def _run(self) -> Result:
        src = self._task.args.get("src")
        if not src:
            return self._stage()
        # A shell command returns at once, whereas the module takes half a second.
        result = self._stage(sources=["file"]) if self._has_packages() else {"reason": NOT_AVAILABLE}
        return self._upload(str(src)) if result.get("reason") == NOT_AVAILABLE else result

    def _has_packages(self) -> bool:
        """Return whether the directory holds any package that was verified."""
        notes = f"{quote(str(self._task.args['dest']))}/*.json"
        return bool(self._low_level_execute_command(f"ls {notes}")["rc"] == 0)

    def _stage(self, **overrides: object) -> Result:
        arguments = {key: value for key, value in self._task.args.items() if key != "src"}
        return self._call("dbfleet.upgrade.node_package", {**arguments, **overrides})

    def _upload(self, src: str) -> Result:
        """Upload the file to the task's temporary directory, and stage it from there."""
        shell = self._connection._shell
        if shell.tmpdir is None:
            self._make_tmp_path()
        copy = shell.join_path(shell.tmpdir, "package" + splitext(src)[1])
        self._transfer_file(src, copy)
        self._fixup_perms2((shell.tmpdir, copy))
        return self._stage(sources=["file"], path=copy)

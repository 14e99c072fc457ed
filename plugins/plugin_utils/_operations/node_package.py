# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a package from the controller to the node, unless it is already staged."""

from __future__ import annotations

from .._ansible.action import Action
from .._records import Result

NOT_AVAILABLE = "no-rollback-package"
"""The operation's reason if no source has the package."""


class PackageAction(Action):
    def _run(self) -> Result:
        src = self.task.args.get("src")
        if not src:
            return self._stage()
        # A shell command returns at once, whereas the operation takes half a second.
        if self.may_be_staged(str(self.task.args["dest"]), str(self.task.args.get("sha256") or "")):
            result = self._stage(sources=["file"])
            if result.get("reason") != NOT_AVAILABLE:
                return result
        uploaded = self.upload_package(str(src))
        return self._stage(sources=["file"], path=uploaded)

    def _stage(self, **overrides: object) -> Result:
        """Call the operation with the step's arguments, except src, which only the controller can read."""
        arguments = {key: value for key, value in self.task.args.items() if key != "src"}
        return self._call("dbfleet.upgrade.node_package", {**arguments, **overrides})

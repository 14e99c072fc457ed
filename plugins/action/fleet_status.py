# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements fleet_status, which is documented in plugins/modules/fleet_status.py."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ..plugin_utils._ansible import console
from ..plugin_utils._ansible.action import ControllerAction
from ..plugin_utils._records import Result
from ..plugin_utils._report import files, interruptions, out_of_service
from ..plugin_utils._report.sanitize import to_builtin, without_secrets
from ..plugin_utils._status.backups import FAIL_STRICT, OK
from ..plugin_utils._status.hops import select_hops
from ..plugin_utils._status.table import backup_table, table

ARGUMENTS: dict[str, Any] = {
    "nodes": {"type": "list", "elements": "dict", "required": True},
    "backups": {"type": "list", "elements": "dict", "default": []},
    "strict": {"type": "bool", "default": False},
    "dest": {"type": "path"},
    "hops": {"type": "list", "elements": "str", "default": []},
    "out_of_service": {"type": "list", "elements": "dict", "default": []},
}
NOT_STRICT = "fleet_status_strict does not require a recent backup. To monitor that, read the verdicts in status.json."


class ActionModule(ControllerAction):
    """Print and save the status, without connecting to a host."""

    def _run(self) -> Result:
        arguments = to_builtin(self._validate(ARGUMENTS))
        nodes = without_secrets(arguments["nodes"])
        absent = without_secrets(arguments["out_of_service"])
        backups = without_secrets(arguments["backups"])
        status = {"format": 1, "nodes": nodes, "out_of_service": absent, "backups": backups}
        if interrupted := [node["name"] for node in nodes if interruptions.among(node.get("drift", ()))]:
            console.show(interruptions.headline(interrupted))
        console.show(table(nodes))
        if backups:
            console.show("\n" + backup_table(backups, shows_all=bool(self.display.verbosity)))
        if arguments["strict"] and any(server["verdict"] not in (OK, *FAIL_STRICT) for server in backups):
            console.show(NOT_STRICT)
        if absent:
            console.show("\n".join(["", out_of_service.headline(absent), *out_of_service.lines(absent)]))
        if arguments["dest"] and not self.task.check_mode:
            files.write(Path(arguments["dest"]), {"status.json": files.dumped(status)})
        return {"changed": False, "status": status, "hops": select_hops(nodes, arguments["hops"])}

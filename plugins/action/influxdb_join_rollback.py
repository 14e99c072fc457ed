# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the configurations of a joined host, and derives the OSS server's on the controller. No secret becomes a fact."""

from __future__ import annotations

from typing import Any

from ..module_utils._errors import FleetError
from ..plugin_utils._ansible.action import Action
from ..plugin_utils._products.influxdb_to_enterprise.join_rollback import plan
from ..plugin_utils._records import Result
from ..plugin_utils._toml import slurp_text

ARGUMENTS: dict[str, Any] = {
    "state_dir": {"type": "str", "default": "/var/lib/dbfleet"},
    "environment": {"type": "dict", "default": {}},
    "users": {"type": "list", "elements": "dict"},
    "username": {"type": "str", "default": ""},
}


class ActionModule(Action):
    """See plugins/modules/influxdb_join_rollback.py for the documentation."""

    def _run(self) -> Result:
        def call(module: str, **arguments: Any) -> Result:
            found = self._call(module, arguments)
            if found.get("failed"):
                raise FleetError(str(found.get("msg") or found.get("module_stderr")))
            return found

        options = self._validate(ARGUMENTS)
        join = call("dbfleet.upgrade.influxdb_join_info", state_dir=options["state_dir"])["join"]
        if not join.get("configs"):
            return {"changed": False, "join": join, "findings": [], "announced": [], "config_diff": ""}
        texts = {
            name: slurp_text(call("ansible.legacy.slurp", src=path), path) for name, path in join["configs"].items()
        }
        text, found = plan(join, texts, options)
        rollback, changed = found.pop("rollback"), False
        if not self.task.check_mode:
            rollback["config"] = None if text == texts["saved"] else text
            arguments = {"state": "prepared", "state_dir": options["state_dir"], "rollback": rollback}
            prepared = call("dbfleet.upgrade.influxdb_join", **arguments)
            changed, found["config"] = prepared["changed"], prepared["config"]
        return {**found, "changed": changed, "join": {**join, "context": join["context"] | rollback["context"]}}

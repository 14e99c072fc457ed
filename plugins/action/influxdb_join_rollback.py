# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the configurations of a joined host, and derives the OSS server's on the controller.

The derived file goes only to the node, so no secret becomes a fact.
"""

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
        options = self._validate(ARGUMENTS)
        state_dir = options["state_dir"]
        join = self._call_or_fail("dbfleet.upgrade.influxdb_join_info", state_dir=state_dir)["join"]
        if not join.get("configs"):
            return {"changed": False, "join": join, "findings": [], "announced": [], "config_diff": ""}
        texts = {}
        for name, path in join["configs"].items():
            texts[name] = slurp_text(self._call_or_fail("ansible.legacy.slurp", src=path), path)

        config, result = plan(join, texts, options)
        rollback = result.pop("rollback")
        changed = False
        if not self.task.check_mode:
            # None lets the node use its saved file.
            rollback["config"] = None if config == texts["saved"] else config
            prepared = self._call_or_fail(
                "dbfleet.upgrade.influxdb_join", state="prepared", state_dir=state_dir, rollback=rollback
            )
            changed = prepared["changed"]
            result["config"] = prepared["config"]
        context = join["context"] | rollback["context"]
        return {**result, "changed": changed, "join": {**join, "context": context}}

    def _call_or_fail(self, module: str, **arguments: Any) -> Result:
        result = self._call(module, arguments)
        if result.get("failed"):
            raise FleetError(str(result.get("msg") or result.get("module_stderr")))
        return result

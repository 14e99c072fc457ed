# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the configurations of a joined host, and derives the OSS server's on the controller. No secret becomes a fact."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_to_enterprise.join_rollback import plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import slurp_text

ARGUMENTS: dict[str, Any] = {
    "state_dir": {"type": "str", "default": "/var/lib/dbfleet"},
    "environment": {"type": "dict", "default": {}},
    "users": {"type": "list", "elements": "dict"},
    "username": {"type": "str", "default": ""},
}


class ActionModule(ActionBase):
    """See plugins/modules/influxdb_join_rollback.py for the documentation."""

    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the documented result; a FleetError becomes the failure of the task."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(argument_spec=ARGUMENTS)
        try:
            return result | self._prepare(options, task_vars or {})
        except FleetError as error:
            raise AnsibleActionFail(str(error)) from error

    def _prepare(self, options: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        def call(module: str, **arguments: Any) -> dict[str, Any]:
            found: dict[str, Any] = self._execute_module(module, arguments, task_vars=task_vars)
            if found.get("failed"):
                raise FleetError(str(found.get("msg") or found.get("module_stderr")))
            return found

        join = call("dbfleet.upgrade.influxdb_join_info", state_dir=options["state_dir"])["join"]
        if not join.get("configs"):
            return {"changed": False, "join": join, "findings": [], "announced": [], "config_diff": ""}
        texts = {
            name: slurp_text(call("ansible.legacy.slurp", src=path), path) for name, path in join["configs"].items()
        }
        text, found = plan(join, texts, options)
        rollback, changed = found.pop("rollback"), False
        if not self._task.check_mode:
            rollback["config"] = None if text == texts["saved"] else text
            arguments = {"state": "prepared", "state_dir": options["state_dir"], "rollback": rollback}
            prepared = call("dbfleet.upgrade.influxdb_join", **arguments)
            changed, found["config"] = prepared["changed"], prepared["config"]
        return {**found, "changed": changed, "join": {**join, "context": join["context"] | rollback["context"]}}

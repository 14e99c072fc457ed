# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action of the API modules that need none of their own. meta/runtime.yml routes them here."""

from __future__ import annotations

from functools import partial
from importlib import import_module
from typing import Any

from ansible.plugins.action.normal import ActionModule as NormalAction

from ..plugin_utils._ansible.in_process import ApiAction
from ..plugin_utils._batches import resumable
from ..plugin_utils._records import Result

NAMES = (
    "cloudant_cluster_info",
    "cloudant_maintenance",
    "cloudant_node_info",
    "couchdb_info",
    "couchdb_maintenance",
    "couchdb_metadata",
    "couchdb_security",
    "haproxy_info",
    "haproxy_server",
    "influxdb_cluster_info",
    "influxdb_cluster_member",
    "influxdb_cluster_shard",
    "influxdb_cluster_truncate",
    "influxdb_info",
    "influxdb_metadata",
    "influxdb_writers_info",
)
MODULES = {name: import_module(f"ansible_collections.dbfleet.upgrade.plugins.modules.{name}") for name in NAMES}


class ActionModule(ApiAction):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        # Depending on the ansible-core version, resolved_action names either the module or this action.
        name = self.task.action.rpartition(".")[2]
        if name not in MODULES:  # Another collection redirects a name of its own to the module.
            result: Result = NormalAction.run(self, tmp, task_vars)
            return result
        self.module = MODULES[name]
        return resumable.run_module(self.task.name, task_vars or {}, partial(super().run, tmp, task_vars))

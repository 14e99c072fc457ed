# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role influxdb_legacy. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

from typing import cast

from ..._inputs.values import as_dict
from ..._node.fleet import ProductScope
from ..._node.gates import turn
from ..._records import Facts, Result
from ..._records.influxdb import LegacyFingerprint
from ..._steps.scope import Fact, Setting, flag, text
from .node import LegacyNode, is_migration, ready


class InfluxLegacy(ProductScope):
    """A single server, or a member of a cluster."""

    prefix = "influxdb_legacy_"

    package = Setting(text)
    service = Setting(text)
    program = Setting(text)
    config_path = Setting(text)
    api_host = Setting(text, "influxdb_legacy_host")
    validate_certs = Setting(flag)
    ca_path = Setting(text)
    admin_user = Setting(text)
    admin_password = Setting(text)
    timeout = Setting(int)
    ready_timeout = Setting(int)
    backup = Setting(text)
    quiet_port = Setting(int)
    shard_spaces = Setting(as_dict)
    pause = Setting(text)
    migration_timeout = Setting(int)
    fingerprint_row_budget = Setting(int)
    cleanup = Setting(flag)

    node = Fact(cast(LegacyNode, {}))
    address = Fact[Result]({})  # of the API, in the active configuration
    own_address = Fact[Result]({})  # the same in the server's own configuration
    ready_probe = Fact[Facts]({})  # for the engine's preflight, which lacks the role's defaults
    baseline = Fact[LegacyFingerprint]({})  # the cluster's fingerprint, on its first node
    procedure = Fact[Result]({})  # the conditions of the tasks in upgrade.yml and rollback.yml
    restarts = Fact(False)  # the next task restarts the server
    spaces_to_create = Fact[list[Result]]([])
    old_databases = Fact[list[str]]([])  # those of 0.7

    @property
    def connection(self) -> Facts:
        """The options of a module that queries the server."""
        return {
            "host": self.address["host"],
            "port": self.address["port"],
            "ssl": self.address["ssl"],
            "validate_certs": self.validate_certs,
            "ca_path": self.ca_path or None,
            "username": self.admin_user,
            "password": self.admin_password,
            "timeout": self.timeout,
        }

    @property
    def staged_config(self) -> str:
        """The temporary configuration that keeps clients out."""
        return f"{self.fleet.stage_dir}/influxdb_legacy_quiet.toml"

    @property
    def own_config(self) -> str:
        """The server's own configuration, as it was before the change."""
        return f"{self.fleet.backup_dir}/files{self.config_path}"

    @property
    def members(self) -> list[str]:
        """The nodes that change at once. The first one runs the cluster-wide steps."""
        return turn(self.fleet.run.plan, self.host.name)

    @property
    def member_nodes(self) -> list[LegacyNode]:
        return [self.host.hostvars[name]["influxdb_legacy_node"] for name in self.members]

    @property
    def is_first(self) -> bool:
        return self.host.name == self.members[0]

    @property
    def is_cluster(self) -> bool:
        return len(self.members) > 1

    @property
    def is_first_attempt(self) -> bool:
        """Whether no member resumes a change. If one does, all members already have their backup."""
        return not any(node["resume"] for node in self.member_nodes)

    @property
    def migrates(self) -> bool:
        return is_migration(self.fleet.plan_node["backup_id"])

    @property
    def is_closed(self) -> bool:
        """Whether the temporary configuration keeps clients out."""
        if self.node["settings"] is None:
            return False
        if "temporary" in self.address:
            return True
        # The file of an earlier collection version has no mark, only its port.
        return bool(self.node["resume"]) and self.address["port"] == self.quiet_port

    def swap_options(self, new_address: Facts) -> Facts:
        """Return the options of node_swap that an upgrade and its rollback share."""
        planned = self.fleet.plan_node
        return {
            "service": self.service,
            "stop_first": True,
            "ready": ready(new_address, planned["to"], self.ready_timeout, self.ca_path),
            "rollback_ready": ready(self.own_address, planned["from"], self.ready_timeout, self.ca_path),
        }

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role influxdb_to_enterprise. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

from typing import cast

from ..._inputs.values import as_dict, as_list
from ..._node.fleet import ProductScope
from ..._records import Facts, Result
from ..._steps.host import Host
from ..._steps.scope import Fact, Setting, flag, text
from ..influxdb.records import InfluxNode
from .migration import Migration


class ToEnterprise(ProductScope):
    """An OSS server and the cluster that it migrates into."""

    prefix = "influxdb_to_enterprise_"

    method = Setting(text)
    finish = Setting(flag)
    cluster = Setting(text)
    databases = Setting(as_list)
    replication = Setting(int)
    passwords = Setting(as_dict)
    conflicts = Setting(text)
    transfer = Setting(text)
    compare = Setting(text)
    influxd_ctl = Setting(text)
    ssl = Setting(flag)
    ca_path = Setting(text)
    patience = Setting(int)
    watch = Setting(int)
    wait = Setting(int)
    hostname = Setting(text)
    license_key = Setting(text)
    license_path = Setting(text)
    config = Setting(as_dict)

    # The defaults of the role influxdb are only visible in the play that runs detect.
    server_delegate = Setting(text, "influxdb_api_delegate", "localhost")
    server_validate_certs = Setting(flag, "influxdb_validate_certs", True)
    server_ca_path = Setting(text, "influxdb_ca_path", "")
    server_user = Setting(text, "influxdb_admin_user", "")
    server_password = Setting(text, "influxdb_admin_password", "")
    server_timeout = Setting(int, "influxdb_timeout", 30)
    server_binary = Setting(text, "influxdb_program", "/usr/bin/influxd")
    ready_timeout = Setting(int, "influxdb_ready_timeout", 600)

    hosts = Fact[list[str]]([])  # of the cluster
    target = Fact[Result]({})  # the connection settings of the first of them, without the secrets
    accepted = Fact[list[str]]([])  # fleet_accept, parsed for the tasks
    cluster_info = Fact[Result]({})  # the latest result of influxdb_cluster_info, failed or not
    move = Fact(cast(Migration, {}))
    metadata_check = Fact[Result]({})  # the result of influxdb_metadata in check mode
    copies_users = Fact(False)  # with their password hashes
    restore = Fact[Result]({"databases": []})  # the options of the tasks in restore.yml
    transfer_summary = Fact("")  # of the latest transfer
    watched = Fact[Result]({})  # the server's result of influxdb_writers_info, which reveals later writes
    late_points = Fact(0)  # written to the server since it was started again after the finish

    # The method join:
    joins = Fact(False)
    join = Fact[Result]({})  # the record on the host, once the join has begun
    data_node = Fact[Result]({})  # its settings: derived from the server's, or the record's context
    checks_join = Fact(False)  # preflight continues
    replaced_packages = Fact[list[Facts]]([])
    plan = Fact[Result]({})  # that option of influxdb_join
    notes = Fact[list[str]]([])  # about the rebalance or the rollback
    set_aside = Fact[list[str]]([])  # the server's corrupt files, which the transfer leaves out
    losses = Fact[list[str]]([])  # what only the server's directories may hold, after a comparison that has passed
    rollback_downtime = Fact[float | None](None)

    @property
    def server(self) -> InfluxNode:
        """The record of the OSS server, which the role influxdb has detected."""
        return cast(InfluxNode, self.variables["influxdb_node"])

    @property
    def source(self) -> Facts:
        """The directories that the transfer and the comparison read."""
        directories = self.join["source"] if self.join else self.server["settings"]  # a join moves them aside
        return {name: directories[name] for name in ("meta_dir", "data_dir", "wal_dir")}

    @property
    def state_file(self) -> str:
        """Records the databases that the migration created, and whether it is complete."""
        return f"{self.fleet.state_dir}/influxdb_to_enterprise.json"

    @property
    def staged_config(self) -> str:
        return f"{self.fleet.stage_dir}/influxdb-data.conf"

    @property
    def binary(self) -> str:
        return self.fleet.binary or self.server_binary

    @property
    def archive_binary(self) -> str:
        """Where the data node's binary is installed if it comes as an archive, or an empty string."""
        return self.binary if self.fleet.packages["new"]["manager"] == "archive" else ""

    @property
    def server_client(self) -> Host:
        return self.host.via(self.server_delegate)

    @property
    def server_address(self) -> Facts:
        api = self.move["api"]
        return {"host": api["host"], "port": api["port"]}

    @property
    def server_options(self) -> Facts:
        """The connection options of a module that queries the server."""
        return {
            "ssl": self.move["api"]["ssl"],
            "validate_certs": self.server_validate_certs,
            "ca_path": self.server_ca_path or None,
            "username": self.server_user,
            "password": self.server_password,
            "timeout": self.server_timeout,
        }

    @property
    def cluster_client(self) -> Host:
        return self.host.via(self.target["delegate"])

    def secret(self, name: str) -> str:
        """Return the cluster's variable influxdb_enterprise_NAME."""
        return text(self.host.hostvars[self.hosts[0]].get(f"influxdb_enterprise_{name}"))

    @property
    def data_options(self) -> Facts:
        """The connection options of a module that queries data nodes."""
        return {
            "validate_certs": self.target["validate_certs"],
            "username": self.target["username"],
            "timeout": self.target["timeout"],
            "ssl": self.move.get("ssl", False),
            "ca_path": self.target["ca_path"] or None,
            "password": self.secret("admin_password"),
        }

    @property
    def meta_options(self) -> Facts:
        """The connection options of a module that queries meta nodes."""
        options = {**self.data_options, **login(self.data_options), "ssl": self.ssl}
        if shared_secret := self.secret("shared_secret"):
            options["password"] = None
            options["shared_secret"] = shared_secret
        return options

    def set_join(self, record: Result) -> None:
        """Store the record of the join. Once a join has begun, its record on the host outranks the variables."""
        self.join = record
        if record:
            self.data_node = record["context"]


def login(options: Facts) -> Facts:
    """Return the user name and the password of connection options. An empty one is omitted."""
    return {"username": options["username"] or None, "password": options["password"] or None}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role influxdb. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

from typing import Any, cast

from ..._node.fleet import ProductScope
from ..._records import Facts, Result
from ..._records.packages import PackageInfo
from ..._steps.host import Host
from ..._steps.modules import INFLUXDB_ENDPOINT_INFO
from ..._steps.scope import Fact, Setting, flag, text
from .arguments import left_by_new
from .indexes import storage
from .node import extra_queries
from .records import InfluxNode
from .settings import PACKAGED_PATH
from .verification import current_http, local_url, paths_of


class InfluxServer(ProductScope):
    """What the steps need that check and verify data, on a standalone server or on a cluster's data node."""

    ca_path = Setting(text)
    validate_certs = Setting(flag)
    admin_user = Setting(text)
    admin_password = Setting(text)
    timeout = Setting(int)
    ready_timeout = Setting(int)
    compaction_guard = Setting(flag)
    verify_method = Setting(text, "influxdb_verify_method", "auto")
    trial_full_census = Setting(flag, "influxdb_trial_full_census", False)
    row_budget = Setting(int, "influxdb_fingerprint_row_budget", 0)

    node = Fact[Any]({})
    unverified = Fact[Result]({}, "influxdb_unverified")  # an earlier change without a verdict
    uses_snapshot = Fact(False, "influxdb_uses_snapshot")
    data_check = Fact[Result]({}, "influxdb_data_checked")  # the result of influxdb_data_check

    @property
    def api_client(self) -> Host:
        """Runs the modules that query the HTTP API."""
        raise NotImplementedError

    @property
    def api(self) -> Facts:
        """host, port and ssl of the HTTP API, as api_client reaches it."""
        raise NotImplementedError

    @property
    def observer(self) -> str:
        """The option product of node_service."""
        raise NotImplementedError

    @property
    def service_names(self) -> Facts:
        """The options service, program and config of node_service."""
        raise NotImplementedError

    @property
    def survey(self) -> Facts:
        """The options with which preflight reads how clients use the server."""
        return {**self.service_names, "clients": self.fleet.client_options}

    @property
    def login(self) -> Facts:
        """The options username, password and timeout of a module that queries the server."""
        return {"username": self.admin_user or None, "password": self.admin_password or None, "timeout": self.timeout}

    @property
    def api_options(self) -> Facts:
        """The connection options of a module that api_client runs."""
        return {**self.api, "validate_certs": self.validate_certs, "ca_path": self.ca_path or None, **self.login}

    @property
    def local_options(self) -> Facts:
        """The connection options of a module that runs on the node."""
        http = current_http(self.node)
        return {
            "url": local_url(self.node),
            "certificate": http["certificate"] if http["https"] else None,
            **self.login,
        }

    @property
    def token_option(self) -> str | None:
        """The option token of node_service, which only 2.x needs."""
        return None

    def locate_api(self) -> None:
        """Before a restart, find the API of the running process, whose configuration may have been edited."""
        node = self.node
        if self.fleet.direction != "restart" or not node["settings"] or not node["service"]["active"]:
            return
        processes = [{"pid": process["pid"], "service": process["service"]} for process in node["processes"]]
        http = {key: node["settings"]["http"][key] for key in ("host", "port", "address", "https", "certificate")}
        found = self.host.call(INFLUXDB_ENDPOINT_INFO, processes=processes, http=http)
        self.node = {**node, "running_http": found["running_http"]}

    @property
    def directories(self) -> Facts:
        """The options that name the server's data and metadata."""
        return paths_of(self.node["settings"])

    @property
    def data_options(self) -> Facts:
        """The options of a module that reads the data on the node, from its files and by query."""
        return {**self.directories, **self.local_options}


class InfluxDB(InfluxServer):
    """A standalone server."""

    prefix = "influxdb_"

    package = Setting(text)
    service = Setting(text)
    program = Setting(text)
    config_path = Setting(text)
    config_method = Setting(text)
    api_delegate = Setting(text)
    api_host = Setting(text)
    api_port = Setting(int)
    backup = Setting(text)
    metastore_attempts = Setting(int)
    convert_shards = Setting(flag)
    tsm_program = Setting(text)
    trial = Setting(text)
    trial_queries = Setting[Any](lambda value: value or [])
    rollback_data = Setting(text)
    catch_up = Setting(flag)
    catch_up_delay = Setting(int)
    catch_up_limit = Setting(int)

    node = Fact(cast(InfluxNode, {}))
    candidate = Fact[PackageInfo]({})  # the new package, from the controller or the node's repositories
    merge = Fact[Result]({})  # sha256 and announced, of influxdb_config
    announced = Fact[list[Facts]]([])  # the changes of the service that staging predicted
    tries = Fact(False)  # a trial precedes the restart
    backup_plan = Fact[Result]({})  # the options of the tasks in backup.yml
    metastore = Fact[Facts | None](None)  # that option of node_swap
    attempt = Fact(1)  # counts the backups and swaps of this run
    retries = Fact(False)  # the last swap was undone, and is to be repeated with a new backup

    @property
    def api_client(self) -> Host:
        return self.host.via(self.api_delegate)

    @property
    def api(self) -> Facts:
        http = current_http(self.node)
        if self.api_host:
            host = self.api_host
        elif self.api_delegate == self.host.name:  # the node queries itself
            host = http["host"]
        else:
            host = self.host.address
        port = self.api_port or self.fleet.outer_port(http["port"])
        if port == self.node["settings"]["http"]["port"]:  # which a restart may have yet to open
            port = http["port"]
        return {"host": host, "port": port, "ssl": http["https"]}

    @property
    def binary(self) -> str:
        """The installed influxd."""
        return str(self.node["package"].get("binary", self.program))

    @property
    def unit_options(self) -> Facts:
        """The options of a module that starts a test server as the service would."""
        unit = self.node["service"]
        return {
            "program": self.binary,
            "service": self.service,
            "user": unit["user"],
            "environment_files": unit["environment_files"],
        }

    @property
    def staged_config(self) -> str:
        """The path of the configuration for the version that is to run."""
        name = "influxdb" if self.fleet.direction == "upgrade" else "rollback"
        return f"{self.fleet.stage_dir}/{name}.conf"

    @property
    def staged_converter(self) -> str:
        return f"{self.fleet.stage_dir}/influx_tsm"

    @property
    def restores(self) -> bool:
        """Whether this run replaces the data with the snapshot."""
        return self.rollback_data == "snapshot" and self.fleet.direction == "rollback"

    @property
    def rollback_is_staged(self) -> bool:
        """Whether this run stages the old version first: a requested rollback does, unless a change is unfinished."""
        fleet = self.fleet
        return fleet.direction == "rollback" and fleet.node["stages_rollback"] and not fleet.recovery["unfinished"]

    @property
    def observer(self) -> str:
        return "influxdb"

    @property
    def service_names(self) -> Facts:
        return {"service": self.service, "program": self.binary, "config": self.node["config_path"]}

    @property
    def runs_flux(self) -> bool:
        """Whether both versions of a trial take Flux."""
        return False

    @property
    def trial_options(self) -> Facts:
        """The options with which influxdb_trial treats its clone as the swap treats the node."""
        if self.fleet.direction != "rollback":
            return {}
        old, new = self.fleet.plan_node["from"], self.fleet.plan_node["to"]
        return {"left_by_new": left_by_new(self.node, old, new), "storage": storage(self.node, old, new)}

    def query_server(self) -> Result:
        """Return the server's version, metadata and shards, or the error."""
        gather = ["version", "metadata", "shards", *extra_queries(self.node)]
        return self.api_client.attempt("influxdb_info", **self.api_options, gather=gather)

    def merge_options(self, dest: str | None) -> Facts:
        """Return the options of influxdb_config for the upgrade. Without dest, it stages no file."""
        packaged = self.candidate["conffiles"].get(PACKAGED_PATH, "")
        return {
            "path": self.node["config_path"],
            "program": self.binary,
            "method": self.config_method if packaged else "keep",
            "packaged": packaged,
            "from_version": self.node["version"],
            "to_version": self.fleet.target_version,
            "environment": self.node["environment"],
            "dest": dest,
        }

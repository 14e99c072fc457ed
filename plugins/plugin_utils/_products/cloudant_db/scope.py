# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role cloudant_db. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

import posixpath
from types import MappingProxyType
from typing import Any, cast

from ..._inputs.values import as_list
from ..._node.fleet import ProductScope
from ..._node.product import StartNeeds
from ..._records import Facts, Result
from ..._records.change import Service
from ..._records.couchdb import Baseline, ConfigInfo, OwnSettings, SecuritySync
from ..._records.node import Inspection
from ..._records.packages import PackageInfo
from ..._steps.host import Host
from ..._steps.modules import (
    CLOUDANT_BASELINE,
    CLOUDANT_CONFIG,
    CLOUDANT_CONFIG_INFO,
    CLOUDANT_SECURITY_SYNC,
    NODE_SERVICE,
)
from ..._steps.scope import Fact, Setting, flag, text
from .balancers import without_login
from .configuration import base_url, listens_at, needs_of, setting
from .detection import DbNode

PROGRAM = "beam.smp"


class CloudantDb(ProductScope):
    """A database node of Apache CouchDB or Cloudant Local."""

    prefix = "cloudant_db_"

    flavour = Setting(text)
    package = Setting(text)
    service = Setting(text)
    server_etc_dir = Setting(text, "cloudant_db_etc_dir")
    weatherreport = Setting(text)
    traffic_is_off = Setting(flag)
    traffic_watch = Setting(int)
    api_host = Setting(text, "cloudant_db_host")
    port = Setting(int)
    ssl = Setting(flag)
    validate_certs = Setting(flag)
    ca_path = Setting(text)
    admin_user = Setting(text)
    admin_password = Setting(text)
    timeout = Setting(int)
    delegate = Setting(text)
    balancers = Setting(as_list)
    server = Setting(text)
    maintenance_wait = Setting(int)
    sync_limit = Setting(int)
    ready_timeout = Setting(int)
    check_views = Setting(flag)

    # Set by detect and preflight:
    endpoint = Fact[Result]({})  # host and port of the API, as the delegate reaches it
    local_address = Fact[Result]({})  # host and port of the API, as the node itself reaches it
    log_file = Fact("")
    start_needs = Fact[StartNeeds]({})
    kept_paths = Fact[StartNeeds]({})
    cluster_hosts = Fact[list[str]]([])  # this node first
    unnamed_hosts = Fact[list[str]]([])  # those whose Erlang name must be read from vm.args
    configured_name = Fact("")  # this node's, if it was read
    installation = Fact[Inspection]({})
    node = Fact(cast(DbNode, {}))
    candidate = Fact[PackageInfo]({})  # the new package, from the controller or the node's repositories
    unverified = Fact(False)  # the change failed its comparison, and keeps its baseline
    response = Fact[Result]({})  # the latest result of cloudant_node_info
    versions = Fact[list[str]]([])  # those in the cluster
    balancer_pages = Fact[list[Result]]([])  # results of haproxy_info in preflight

    # Set by a change:
    upgrading = Fact(False)  # false in a rollback
    next_version = Fact("")  # the version that the node is to run afterwards
    record = Fact[Result]({})  # the content of cluster.json
    swap_begun = Fact(False)  # the backup shows that the upgrade's package swap has started
    maintenance = Fact[Result]({})  # the open entry that this run has recorded
    disputed = Fact[list[str]]([])  # databases whose replicas disagreed on _security before the node left
    baseline = Fact[Baseline]({})  # the latest
    preserved = Fact[list[str]]([])  # the files that the package must not change
    debconf_mode = Fact("")  # the value to restore
    admitted = Fact(False)  # it serves before its first full comparison
    is_nolb = Fact(False)  # it answers clients, while /_up keeps it out of the load balancers
    returned_at = Fact(0.0)  # when this run returned the node to service; 0.0 until then
    members = Fact[list[Facts]]([])  # the nodes of cloudant_cluster_info after the restart, this one first
    sync = Fact[Result]({})  # the result of cloudant_sync, or of the latest poll of the checkpoints
    polls = Fact(False)  # another poll is due
    polling_since = Fact(0.0)
    sync_goals = Fact[Result]({})  # the update sequences that this round of polls waits for
    round_start = Fact(0.0)  # the seconds from polling_since to its first poll
    round_seconds = Fact[float | None](None)  # the duration of the previous round
    missed_security = Fact[SecuritySync]({})  # in maintenance mode
    is_undo_prepared = Fact(False)  # the rollback has checked the disk formats, and located its package
    restored = Fact(False)  # the rollback has the old version running
    rollback_error = Fact("")
    rolled_forward = Fact(False)  # the rollback failed, and its swap went back to the new version
    stranded = Fact("")  # the Erlang name of a node without SSH access that may be in maintenance mode

    config: ConfigInfo
    """The result of read_config. It holds secrets, so it is no fact and ends with the step."""
    prediction: Facts = MappingProxyType({})
    """The result of node_service in preflight, if the node responds. It ends with the step."""

    @property
    def etc_dir(self) -> str:
        """Where the host shows the configuration directory, with all that is mounted in it."""
        return self.fleet.layout.root + self.server_etc_dir

    @property
    def is_couchdb(self) -> bool:
        return self.flavour == "couchdb"

    @property
    def has_peers(self) -> bool:
        return len(self.node["nodes"]) > 1

    @property
    def is_single(self) -> bool:
        """Whether this is CouchDB without peers, which cannot check its users' passwords in maintenance mode."""
        return self.is_couchdb and not self.has_peers

    @property
    def is_open(self) -> bool:
        """Whether the restarted node answers clients before its verification has ended."""
        return self.admitted or self.is_nolb

    @property
    def up_status(self) -> str:
        """The status of /_up in the latest query, or "" if the node did not respond."""
        return str(self.response.get("up", {}).get("status", ""))

    @property
    def replaced_version(self) -> str:
        """The version that next_version replaces: the old one in an upgrade, and the new one in a rollback."""
        change = self.fleet.plan_node
        if self.next_version == change["to"]:
            return str(change["from"])
        return str(change["to"])

    @property
    def checked_version(self) -> str:
        """The version that preflight checks the node for."""
        if self.fleet.is_forward:
            return self.fleet.target_version
        change = self.fleet.recovery["unfinished"] or self.fleet.recovery["last"]
        return change["source"] if change else self.node["running"]

    @property
    def server_names(self) -> list[str]:
        """The names that the node may have in a load balancer."""
        _erlang_prefix, _at, erlang_host = self.node["name"].partition("@")
        names = (self.server, self.host.name, self.endpoint["host"], erlang_host)
        return [name for name in names if name]

    @property
    def api_client(self) -> Host:
        """Runs the modules that query the cluster and the load balancers, on cloudant_db_delegate."""
        return self.host.via(self.delegate)

    @property
    def client_options(self) -> Facts:
        return {"validate_certs": self.validate_certs, "ca_path": self.ca_path or None, "timeout": self.timeout}

    @property
    def login_options(self) -> Facts:
        return {**self.client_options, "username": self.admin_user or None, "password": self.admin_password or None}

    @property
    def api_options(self) -> Facts:
        """The connection options of a module that api_client runs."""
        return {"port": self.fleet.outer_port(self.port), "ssl": self.ssl, **self.login_options}

    @property
    def local_options(self) -> Facts:
        """The connection options of a module that runs on the node."""
        return {**self.local_address, "name": self.node["name"] or None, **self.login_options}

    def query_node(self) -> Result:
        """Return the node's version and state, or the error. The result also becomes the fact response."""
        self.response = self.api_client.attempt(
            "cloudant_node_info",
            host=self.endpoint["host"],
            name=self.configured_name or None,
            gather=["version", "up", "name", "membership", "maintenance", "replication", "javascript"],
            **self.api_options,
        )
        return self.response

    def query_health(self) -> Result:
        """Like query_node, for only the version and /_up. They need no login unless the node has require_valid_user."""
        options = {"host": self.endpoint["host"], "gather": ["version", "up"], **self.api_options}
        self.response = self.api_client.attempt("cloudant_node_info", **options)
        return self.response

    def query_cluster(self, members: list[str] | None = None, databases: bool = True, security: bool = False) -> Result:
        """Return the cluster's state and problems, or the error, and set versions. members are the expected names."""
        options = {
            "nodes": self.node["nodes"],
            "members": members or None,
            "databases": databases,
            "security": security,
        }
        cluster = self.api_client.attempt("cloudant_cluster_info", **options, **self.api_options)
        self.versions = list(cluster.get("versions", ()))
        return cluster

    def compare_security(self) -> SecuritySync:
        """Compare the replicas' _security objects once, without changing any."""
        options = {"nodes": self.node["nodes"], "wait": 0, **self.api_options}
        return self.api_client.dry_run.call(CLOUDANT_SECURITY_SYNC, **options)

    def query_balancer(self, balancer: Facts) -> Result:
        """Return a load balancer's statistics or the error, with the URL in item."""
        url = without_login(balancer["stats_url"])
        page = self.api_client.attempt(
            "haproxy_info",
            url=url,
            username=balancer.get("stats_user"),
            password=balancer.get("stats_password"),
            backend=balancer.get("backend"),
            validate_certs=balancer.get("validate_certs"),
            ca_path=balancer.get("ca_path"),
        )
        return {**page, "item": {"stats_url": url}}

    def query_balancers(self) -> list[Result]:
        return [self.query_balancer(balancer) for balancer in self.balancers]

    def read_config(self, **checks: Any) -> None:
        """Read CouchDB's ini files and vm.args into config, and set the facts that follow from them.

        checks are further options of cloudant_config_info. The step's task needs no_log: at -vvv, SSH shows a module's
        output.
        """
        self.config = self.host.call(CLOUDANT_CONFIG_INFO, etc_dir=self.etc_dir, version=self.node["running"], **checks)
        files = self.config["files"]
        host_path = self.fleet.layout.host_path
        self.local_address = listens_at(files)
        needs = needs_of(files, self.server_etc_dir, host_path)
        needs["read"] += self.config.get("dangling_links", [])
        self.start_needs = needs
        self.log_file = host_path(setting(files, "log", "file") or "")
        data_dirs = [path for path in self.start_needs["write"] if path != self.log_file]
        # The last ini file, in local.d, gets the uuid and the secret.
        self.kept_paths = {"write": [*data_dirs, f"{self.etc_dir}/local.d"]}

    def configure(self, state: str, version: str, **options: Any) -> OwnSettings:
        """Add or remove the settings that CouchDB needs during a change."""
        directories = {"etc_dir": self.etc_dir, "state_dir": self.fleet.state_dir}
        return self.host.call(CLOUDANT_CONFIG, state=state, version=version, **directories, **options)

    @property
    def survey_options(self) -> Result | None:
        """The option clients of node_service. The log of Cloudant Local is not read."""
        return self.fleet.client_options if self.is_couchdb else None

    def service_options(self, backup_dir: str) -> Facts:
        """Return the options of node_service that all its states share."""
        return {
            "backup_dir": backup_dir,
            "product": self.flavour,
            "service": self.service,
            "program": PROGRAM,
            "config": self.etc_dir,
            "url": base_url(self.local_address),
            **self.login_options,
        }

    def observe_service(self, state: str, backup_dir: str, **options: Any) -> Service:
        """Predict, record or compare the settings, ports, access and replications."""
        return self.host.call(NODE_SERVICE, state=state, **self.service_options(backup_dir), **options)

    @property
    def single_node_options(self) -> Facts | None:
        """The option couchdb of node_swap, with which a node without peers completes its baseline before its stop."""
        if not self.is_single:
            return None
        baseline = {**self.baseline_options, "password": None}
        return {"baseline": baseline, "password": self.admin_password or None}

    @property
    def baseline_options(self) -> Facts:
        """The options of cloudant_baseline. Views are checked only on Apache CouchDB."""
        return {
            "state_dir": self.fleet.state_dir,
            "views": self.is_couchdb and self.check_views,
            "home": posixpath.dirname(self.server_etc_dir.rstrip("/")) if self.is_couchdb else None,
            **self.local_options,
        }

    def observe_data(self, state: str) -> None:
        """Record or compare the views and the unreplicated shards. The result becomes the fact baseline."""
        self.baseline = self.host.call(CLOUDANT_BASELINE, state=state, **self.baseline_options)

    def record_data_later(self) -> None:
        """Record them together with the step's next call."""

        def keep(baseline: Baseline) -> None:
            self.baseline = baseline

        self.host.call_later(CLOUDANT_BASELINE, keep, state="recorded", **self.baseline_options)

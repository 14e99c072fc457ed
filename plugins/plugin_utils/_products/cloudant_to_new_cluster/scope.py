# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role cloudant_to_new_cluster. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

from collections.abc import Sequence

from ..._inputs.values import as_list
from ..._node.fleet import ProductScope
from ..._records import Facts, Result
from ..._steps.host import Host
from ..._steps.scope import Fact, Setting, flag, text
from .hosts import client_options, new_server
from .state import sequences


class Migration(ProductScope):
    """The node of the old cluster that stores the state. old and new hold passwords, and must not become facts."""

    prefix = "cloudant_to_new_cluster_"

    databases = Setting(as_list)
    writes_are_off = Setting(flag)
    finish = Setting(flag)
    parallel = Setting(int)
    limit = Setting(int)
    watch = Setting(int)
    sample = Setting(int)
    work_dir = Setting(text)
    nodes = Setting(as_list)
    delegate = Setting(text, "cloudant_db_delegate")
    old = Setting[Facts](dict)  # from vars/main.yml

    batch = Fact[Result]({}, "cloudant_to_new_cluster_scene")  # see batch.plan_batch
    groups = Fact[dict[str, str]]({})  # the inventory groups of the old and the new cluster
    old_info = Fact[Result]({})  # the results of couchdb_info at detection
    new_info = Fact[Result]({})
    jobs = Fact[Result]({})  # the result of couchdb_replication
    comparison = Fact[Result]({})  # the result of couchdb_compare
    target_since = Fact[Result]({})  # that option of couchdb_compare
    data_dirs = Fact[dict[str, str]]({})  # by new node, if its free space is to be measured

    @property
    def new(self) -> Facts:
        """The connection options of the new cluster, as old has those of the old one."""
        return new_server(self.nodes, self.host.hostvars)

    @property
    def api_client(self) -> Host:
        """Runs the modules that query the clusters."""
        return self.host.via(self.delegate)

    @property
    def pair(self) -> Facts:
        """The options source and target of the modules that work on both clusters."""
        return {"source": self.old, "target": self.new}

    @property
    def writes_stopped(self) -> bool:
        """Whether the operator has declared that no client writes to the old cluster. A finish implies that."""
        return self.writes_are_off or bool(self.batch["finish"])

    @property
    def state_file(self) -> str:
        return f"{self.fleet.state_dir}/cloudant_to_new_cluster.json"

    def query(
        self,
        side: str,
        state: Facts,
        details: Sequence[str] = (),
        migrated: Sequence[str] = (),
        digest_key: str | None = None,
    ) -> Result:
        """Return couchdb_info of the "source" or the "target", also if it failed, or {} if the cluster has no hosts.

        Writes are detected since the verifications in state. The other arguments are options of that module.
        """
        server = client_options(self.pair[side])
        if not server["host"]:
            return {}
        since = sequences(state, side)
        return self.api_client.attempt(
            "couchdb_info", **server, details=details, migrated=migrated, since=since, digest_key=digest_key
        )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings and facts of the role cloudant_lb. Its meta/argument_specs.yml describes the settings."""

from __future__ import annotations

from typing import cast

from ..._node.fleet import ProductScope
from ..._records import Facts
from ..._records.packages import PackageInfo
from ..._steps.modules import Module, R
from ..._steps.scope import Fact, Setting, text
from .detection import LbNode, configuration
from .peers import BalancerState


class Balancer(ProductScope):
    """A load balancer: HAProxy, with keepalived if it has peers."""

    prefix = "cloudant_lb_"

    flavour = Setting(text, "cloudant_db_flavour")
    package = Setting(text)
    service = Setting(text)
    program = Setting(text)
    config = Setting(text)
    keepalived_service = Setting(text)
    url = Setting(text)
    virtual_url = Setting(text)
    stats_url = Setting(text)
    stats_user = Setting(text)
    stats_password = Setting(text)
    stats_backend = Setting(text)
    ca_path = Setting(text)
    ready_timeout = Setting(int)
    failover_timeout = Setting(int)
    boot_delay = Setting(int)

    endpoint = Fact[Facts]({})  # cluster and URLs for the peers, because hostvars lacks play variables
    node = Fact(cast(LbNode, {}))
    candidate = Fact[PackageInfo]({})  # the new package, from the controller or the node's repositories
    ready_probe = Fact[Facts]({})  # for the engine's preflight, which lacks the role's defaults
    probes = Fact[list[Facts]]([])  # host and argv of the commands that the tasks delegate to each balancer
    states = Fact[list[BalancerState]]([])  # of this balancer, then of its peers
    alone = Fact(False)  # no peer serves
    mark = Fact[Facts]({})  # the out-of-service record: the balancer's state from before the change
    is_out = Fact(False)  # keepalived is stopped, or about to be
    error = Fact("")  # why the upgrade failed

    @property
    def own_state(self) -> BalancerState:
        return self.states[0]

    @property
    def peer_states(self) -> list[BalancerState]:
        return self.states[1:]

    @property
    def config_files(self) -> list[str]:
        return configuration(self.node, self.config)

    @property
    def service_options(self) -> Facts:
        """The options of node_service that all its states share."""
        return {
            "product": "haproxy",
            "service": self.service,
            "program": self.program,
            "config": self.config,
            "url": self.endpoint["stats_url"] or None,
            "ca_path": self.ca_path or None,
            "timeout": 5,
        }

    def request(self, module: Module[R], url: str, **options: object) -> R:
        """Run an HTTP operation on the controller, and return its result, also if it failed."""
        return self.host.via("localhost").attempt(module, url=url, ca_path=self.ca_path or None, **options)

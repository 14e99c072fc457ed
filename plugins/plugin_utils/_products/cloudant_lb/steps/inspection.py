# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects and checks a balancer and its peers, without changing them."""

from __future__ import annotations

from contextlib import suppress

from ansible.errors import AnsibleUndefinedVariable

from ...._node.inventory import name_for
from ...._node.state import node_state, record_state
from ...._records import Facts, Result
from ...cloudant_db.balancers import without_login
from .. import detection, peers
from ..preflight import resuming_balancers, upgrade_findings
from ..scope import Balancer
from .flavours import VERSION_FILE, flavour, node_info

LIST_ADDRESSES = ["ip", "-o", "addr", "show"]
FIND_KEEPALIVED = ["pgrep", "-x", "keepalived"]


def detect(lb: Balancer) -> None:
    fleet, host = lb.fleet, lb.host
    lb.reset()
    urls = {"url": lb.url, "virtual_url": lb.virtual_url, "stats_url": without_login(lb.stats_url)}
    lb.endpoint = {"cluster": fleet.cluster, **urls}
    keepalived = {"package": "keepalived", "program": "keepalived", "service": lb.keepalived_service}
    info = node_info(lb, others=[keepalived], files=[VERSION_FILE], wait=fleet.swap_timeout)
    running, pid = flavour(lb).version(info), info["node"]["service"]["pid"] or None
    valid = host.call("haproxy_config_info", service=lb.service, program=lb.program, config=lb.config, pid=pid)
    lb.node = node = detection.detected(info["node"], info["others"][0], {}, running, valid)
    lb.candidate = fleet.packages["new"]
    if lb.candidate.get("source") == "repository" and not node["resume"]:
        target = {"name": lb.candidate["name"], "version": fleet.target_version}
        lb.candidate = host.attempt("node_package_info", **target, only_newer=node["version"] == fleet.target_version)
    lb.mark, lb.is_out = node["mark"], node["mark"].get("keepalived", False)
    fleet.unprotected_conffiles = info["node"]["unprotected_conffiles"]
    fleet.recovery = detection.rollback_state(node)
    fleet.node = detection.summary(node, lb.candidate, fleet.cluster, fleet.rank, flavour(lb).product)
    installed = running if lb.flavour == "cloudant" else None
    record_state(fleet, node_state(node, ["haproxy"], running if pid else None, installed))


def find_peers(lb: Balancer) -> None:
    """Not part of detect, because it reads the endpoints that the other hosts set there."""
    name, groups = lb.host.name, lb.variables["groups"]
    groups = {**groups, "cloudant_lb": groups.get(name_for("cloudant_lb", lb.variables), [])}
    names = [name, *peers.peer_names(lb.host.hostvars, name, lb.fleet.cluster, groups)]
    lb.probes = [{"host": one, "argv": argv} for argv in (LIST_ADDRESSES, FIND_KEEPALIVED) for one in names]


def query_balancers(lb: Balancer) -> None:
    """Combine each balancer's statistics with the results of lb.probes, which the preceding task ran as root."""
    names = [probe["host"] for probe in lb.probes if probe["argv"] == LIST_ADDRESSES]
    statistics = [_peer_statistics(lb, lb.host.hostvars[name]) for name in names]
    results = lb.variables["__cloudant_lb_probed"]["results"]
    addresses, keepalived = results[: len(names)], results[len(names) :]
    lb.states = peers.balancers(names, statistics, addresses, keepalived, peers.addresses_of(lb.virtual_url))


def read_statistics(lb: Balancer, url: str, user: str, password: str, backend: str) -> Result:
    options = {"username": user or None, "password": password or None, "backend": backend or None}
    return lb.request("haproxy_info", without_login(url), **options)


def _peer_statistics(lb: Balancer, peer: Facts) -> Result:
    def setting(name: str, default: str) -> str:
        with suppress(KeyError, AnsibleUndefinedVariable):  # it may refer to a play variable, which hostvars lacks
            return str(peer[f"cloudant_lb_stats_{name}"] or "")
        return default

    url = peer["cloudant_lb_endpoint"]["stats_url"] if "cloudant_lb_endpoint" in peer else setting("url", "")
    login = setting("user", lb.stats_user), setting("password", lb.stats_password)
    return read_statistics(lb, url, *login, setting("backend", lb.stats_backend))


def preflight(lb: Balancer) -> None:
    fleet = lb.fleet
    if lb.stats_url:
        query_balancers(lb)
    if fleet.direction == "upgrade":
        _check_upgrade(lb)
    elif fleet.direction == "rollback" and not fleet.recovery["unfinished"]:  # or else the balancer may be down
        fleet.findings = flavour(lb).rollback_findings()
    lb.alone = fleet.has_finding("last-balancer")


def _check_upgrade(lb: Balancer) -> None:
    fleet, node = lb.fleet, lb.node
    urls = {"own": lb.url, "virtual": lb.virtual_url}
    responses = {name: lb.request("http_info", url) if url else {} for name, url in urls.items()}
    settings = {f"cloudant_lb_{name}": value for name, value in lb.endpoint.items()}
    settings |= {"cloudant_lb_config": lb.config, "offer": lb.candidate}
    resuming = resuming_balancers([one["name"] for one in lb.states], lb.host.hostvars)
    fleet.findings = upgrade_findings(node, fleet.target_version, settings, lb.states, responses, resuming)
    if not node["resume"] and not fleet.is_at_target(node["version"]):
        flavour(lb).check_package()

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects and checks a balancer and its peers, without changing them."""

from __future__ import annotations

from ansible.errors import AnsibleUndefinedVariable

from ...._node import live_process
from ...._node.inventory import name_for
from ...._node.packages import describe_target
from ...._node.readiness import PROBE_SECONDS
from ...._node.state import node_state, record_state
from ...._records import Facts, Result
from ...._records.balancer import HttpInfo
from ...._steps.modules import HAPROXY_CONFIG_INFO, HTTP_INFO
from ...cloudant_db.balancers import without_login
from .. import detection, peers
from ..preflight import resuming_balancers, upgrade_findings
from ..scope import Balancer
from .flavours import VERSION_FILE, flavour, node_info
from .plain_restart import check_restart

LIST_ADDRESSES = ["ip", "-o", "addr", "show"]
FIND_KEEPALIVED = ["pgrep", "-x", "keepalived"]


def detect(lb: Balancer) -> None:
    """Inspect HAProxy and keepalived, and set the facts that describe the balancer to the engine and its peers."""
    fleet = lb.fleet
    lb.reset()
    urls = {"url": lb.url, "virtual_url": lb.virtual_url, "stats_url": without_login(lb.stats_url)}
    lb.endpoint = {"cluster": fleet.cluster, **urls}
    if lb.flavour != "cloudant" or fleet.direction == "restart":  # in an upgrade, its installer replaces the swap
        lb.ready_probe = {"url": lb.url, "ca_path": lb.ca_path or None, "timeout": PROBE_SECONDS}

    keepalived = {"package": "keepalived", "program": "keepalived", "service": lb.keepalived_service}
    info = node_info(lb, others=[keepalived], files=[VERSION_FILE], wait=fleet.swap_timeout)
    live_process.watch(fleet, info["node"])
    running = flavour(lb).version(info)
    pid = info["node"]["service"]["pid"] or None
    validation = lb.host.call(HAPROXY_CONFIG_INFO, service=lb.service, program=lb.program, config=lb.config, pid=pid)
    node = detection.detected(info["node"], keepalived=info["others"][0], running=running, valid=validation)
    lb.node = node

    lb.candidate = fleet.packages["new"]
    if not node["resume"]:
        lb.candidate = describe_target(fleet, node["version"])

    lb.mark = node["mark"]
    lb.is_out = node["mark"].get("keepalived", False)
    fleet.unprotected_conffiles = info["node"]["unprotected_conffiles"]
    fleet.recovery = detection.rollback_state(node)
    fleet.node = detection.summary(node, lb.candidate, fleet.cluster, fleet.rank, flavour(lb).product)

    # For node_state, None means that the server does not respond, and that the package's version is the installed one.
    answer = running if pid else None
    installed = running if lb.flavour == "cloudant" else None
    record_state(fleet, node_state(node, ["haproxy"], answer, installed))


def find_peers(lb: Balancer) -> None:
    """Set the fact probes: the commands that later tasks run on this balancer and on each peer.

    This is not part of detect, because it reads the endpoints that the other hosts set there.
    """
    groups = dict(lb.variables["groups"])
    # The balancers' group can have an alias.
    groups["cloudant_lb"] = groups.get(name_for("cloudant_lb", lb.variables), [])
    peer_names = peers.peer_names(lb.host.hostvars, lb.host.name, lb.fleet.cluster, groups)
    names = [lb.host.name, *peer_names]
    address_probes: list[Facts] = [{"host": name, "argv": LIST_ADDRESSES} for name in names]
    keepalived_probes: list[Facts] = [{"host": name, "argv": FIND_KEEPALIVED} for name in names]
    lb.probes = address_probes + keepalived_probes  # query_balancers relies on this order


def query_balancers(lb: Balancer) -> None:
    """Set the fact states, from each balancer's statistics and the probes that the preceding task ran as root."""
    names = [probe["host"] for probe in lb.probes if probe["argv"] == LIST_ADDRESSES]
    statistics = [_peer_statistics(lb, lb.host.hostvars[name]) for name in names]
    results = lb.variables["__cloudant_lb_probed"]["results"]
    addresses = results[: len(names)]
    keepalived = results[len(names) :]
    lb.states = peers.balancers(names, statistics, addresses, keepalived, peers.addresses_of(lb.virtual_url))


def read_statistics(lb: Balancer, url: str, user: str, password: str, backend: str) -> Result:
    """Return the result of haproxy_info, also if it failed."""
    options = {"username": user or None, "password": password or None, "backend": backend or None}
    return lb.host.via("localhost").attempt(
        "haproxy_info", url=without_login(url), ca_path=lb.ca_path or None, **options
    )


def _peer_statistics(lb: Balancer, peer: Facts) -> Result:
    """Return a balancer's statistics, given its variables. Its login and backend default to this balancer's."""
    if "cloudant_lb_endpoint" in peer:
        url = peer["cloudant_lb_endpoint"]["stats_url"]
    else:
        url = _peer_setting(peer, "cloudant_lb_stats_url", default="")
    user = _peer_setting(peer, "cloudant_lb_stats_user", default=lb.stats_user)
    password = _peer_setting(peer, "cloudant_lb_stats_password", default=lb.stats_password)
    backend = _peer_setting(peer, "cloudant_lb_stats_backend", default=lb.stats_backend)
    return read_statistics(lb, url, user, password, backend)


def _peer_setting(peer: Facts, name: str, default: str) -> str:
    try:
        return str(peer[name] or "")
    except (KeyError, AnsibleUndefinedVariable):  # it may refer to a play variable, which hostvars lacks
        return default


def preflight(lb: Balancer) -> None:
    """Set fleet_findings for the run's direction, and note whether the balancer has no serving peer."""
    fleet = lb.fleet
    if lb.stats_url:
        query_balancers(lb)
    if fleet.direction == "upgrade":
        _check_upgrade(lb)
    elif fleet.direction == "restart":
        _check_upgrade(lb)  # of a balancer that has its target, so only its health
        check_restart(lb)
    elif fleet.direction == "rollback" and not fleet.recovery["unfinished"]:  # or else the balancer may be down
        fleet.findings = flavour(lb).rollback_findings()
    lb.alone = fleet.has_finding("last-balancer")


def _check_upgrade(lb: Balancer) -> None:
    fleet = lb.fleet
    node = lb.node
    responses = {"own": _response(lb, lb.url), "virtual": _response(lb, lb.virtual_url)}
    settings = {f"cloudant_lb_{name}": value for name, value in lb.endpoint.items()}
    settings["cloudant_lb_config"] = lb.config
    settings["candidate"] = lb.candidate
    resuming = resuming_balancers([state["name"] for state in lb.states], lb.host.hostvars)
    fleet.findings = upgrade_findings(node, fleet.target_version, settings, lb.states, responses, resuming)
    if not node["resume"] and not fleet.is_at_target(node["version"]):
        flavour(lb).check_package()


def _response(lb: Balancer, url: str) -> HttpInfo:
    """Return the result of http_info, or {} if the URL is not set."""
    if not url:
        return {}
    return lb.request(HTTP_INFO, url)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight findings for a load balancer.

Before an upgrade, the balancer must run its installed version with a valid configuration, respond, and have all its
servers up. With a virtual URL, that must respond too, and exactly one balancer must hold its address. A peer must be
able to take over; otherwise the operator must accept the downtime (last-balancer).

A balancer that an interrupted run left behind may be stopped, so its own state is not checked. These rules judge what
the steps have collected: they do not try a failover, and do not know whether the new version accepts the configuration.

"states" always lists this balancer first, then its peers.
"""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._errors import error_in
from ....module_utils._evidence import not_checked, unknown
from ....module_utils._packages.order import is_newer
from ..._node.changes import is_current
from ..._node.checks import finding, some
from ..._node.installation import of_repositories
from ..._records import Facts, Finding, HostVars
from ..._records.node import Change
from ..._records.packages import PackageInfo, StagedPackage
from ..._versions import same
from .detection import LbNode
from .peers import BalancerState, holder_names, holders, serving, takeover_blocker


def resuming_balancers(names: Sequence[str], hostvars: HostVars) -> list[str]:
    """List the balancers whose interrupted change this run resumes first."""
    nodes = {name: hostvars[name].get("cloudant_lb_node") or {} for name in names}
    return [name for name, node in nodes.items() if node.get("resume") or node.get("mark")]


def upgrade_findings(
    node: LbNode,
    target: str,
    settings: Facts,
    states: Sequence[BalancerState],
    responses: Facts,
    resuming: Sequence[str] = (),
) -> list[Finding]:
    """Return the findings for an upgrade.

    settings holds the role's URLs and cloudant_lb_config by their variable names, and the new package. responses holds
    the responses of this balancer (own) and of the virtual address (virtual). resuming is from resuming_balancers.
    """
    if node["resume"] and not same(node["resume"]["target"], target):
        return [_unfinished(node["resume"])]
    if missing := _missing_setting_findings(settings, states):
        return missing
    if node["resume"]:
        return []
    candidate: PackageInfo = settings["candidate"]
    needs_upgrade = not is_current(node, target, candidate)
    if node["mark"]:  # an interrupted run left it out of service, so only the peers are checked
        if not needs_upgrade:
            return []
        return last_balancer(states, resuming)
    findings = _installation_findings(node, has_virtual_address=bool(settings["cloudant_lb_virtual_url"]))
    if node["service"]["active"]:  # otherwise no URL responds, however it is set
        findings += _endpoint_findings(states, responses, settings)
    if needs_upgrade:
        findings += last_balancer(states, resuming)
        findings += _config_findings(node, settings)
        findings += unloaded_findings(node, states)
    else:
        findings += _revision_findings(node, candidate)
    return findings


def _unfinished(resume: Change) -> Finding:
    return finding(
        "swap-unfinished",
        "error",
        f"An upgrade of this node from {resume['source']} to {resume['target']} is unfinished",
        f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
    )


def _missing_setting_findings(settings: Facts, states: Sequence[BalancerState]) -> list[Finding]:
    required = ["cloudant_lb_url", "cloudant_lb_stats_url"]
    has_peers = len(states) > 1
    if has_peers:
        required.append("cloudant_lb_virtual_url")
    missing = [name for name in required if not settings[name]]
    if not missing:
        return []
    return [finding("settings", "error", f"{', '.join(missing)} is not set", "set it in the inventory")]


def rollback_findings(states: Sequence[BalancerState]) -> list[Finding]:
    """Return the findings for a requested rollback of HAProxy. states is empty without a statistics URL."""
    if not states:
        return [finding("settings", "error", "cloudant_lb_stats_url is not set", "set it in the inventory")]
    return last_balancer(states)


def last_balancer(states: Sequence[BalancerState], resuming: Sequence[str] = ()) -> list[Finding]:
    """Return a blocker if no peer serves or is resuming, and otherwise a warning for each peer that is down."""
    peers = states[1:]
    serving_peers = serving(peers)
    # A resuming peer goes first, so it serves again before this balancer's turn.
    has_resuming_peer = any(peer["name"] in set(resuming) for peer in peers)
    if not serving_peers and not has_resuming_peer:
        cause = "; ".join(f"{peer['name']}: {takeover_blocker(peer)}" for peer in peers)
        return [
            finding(
                "last-balancer",
                "blocker",
                f"No other balancer serves ({cause or 'no other host has this fleet_cluster and a cloudant_lb_stats_url'})",
                "bring another one up; or add last-balancer to fleet_accept, and expect downtime",
                subjects=[],
            )
        ]
    findings = []
    for peer in peers:
        if peer["name"] not in serving_peers:
            message = f"{peer['name']} does not serve: {takeover_blocker(peer)}"
            findings.append(finding("balancer-down", "warning", message, "fix that balancer"))
    return findings


def _installation_findings(node: LbNode, has_virtual_address: bool) -> list[Finding]:
    """Return findings unless the installed version runs, and keepalived too where it is used."""
    service = node["service"]
    package = node["package"]
    keepalived = node["keepalived"]
    findings = []
    if not service["exists"]:
        message = "The service manager knows no such service"
        findings.append(finding("service-unknown", "error", message, "set cloudant_lb_service"))
    elif not service["active"]:
        message = "The balancer is stopped"
        findings.append(finding("service-not-running", "error", message, "start it and check that it serves"))
    if not package["installed"]:
        remedy = "install the package of the running version"
        findings.append(finding("package-none", "error", "No package is installed", remedy))
    elif node["running"] and not same(package["upstream"] or "", node["running"]):
        message = f"The package is {package['version']}, and {node['running']} runs"
        remedy = "restart the service, or install the right package"
        findings.append(finding("package-mismatch", "error", message, remedy))
    if has_virtual_address and keepalived["exists"] and not keepalived["active"]:
        message = "keepalived is stopped, so the balancer cannot take the virtual address"
        remedy = "start it and check which balancer holds the address"
        findings.append(finding("keepalived-not-running", "error", message, remedy))
    if service["active"] and not node["running"]:
        findings.append(not_checked("whether the installed version runs", "the running version could not be read"))
    return findings


def _endpoint_findings(states: Sequence[BalancerState], responses: Facts, settings: Facts) -> list[Finding]:
    """Return the findings about the balancer's statistics, its URL, and the virtual address if there is one."""
    findings = _statistics_findings(states[0])
    if not is_success(responses["own"]):
        findings.append(_no_response("url", settings["cloudant_lb_url"], responses["own"]))
    if settings["cloudant_lb_virtual_url"]:
        if not is_success(responses["virtual"]):
            findings.append(_no_response("virtual-url", settings["cloudant_lb_virtual_url"], responses["virtual"]))
        findings += _holder_findings(states)
    return findings


def _statistics_findings(own: BalancerState) -> list[Finding]:
    """Return findings unless the statistics list servers, and all of them are up."""
    findings = []
    if own["error"]:
        remedy = "correct cloudant_lb_stats_*, or fix the balancer"
        findings.append(finding("statistics", "error", own["error"], remedy))
    elif not own["servers"]:
        question = "whether the servers behind the balancer stay reachable"
        remedy = "widen 'stats scope' or correct cloudant_lb_stats_backend; or add servers-unchecked to fleet_accept"
        findings.append(unknown("servers-unchecked", question, "its statistics list no server", remedy, subjects=[]))
    down = [name for name in own["servers"] if name not in own["up"]]
    if down:
        message = f"Not all servers behind the balancer are up: {some(down)}"
        findings.append(
            finding(
                "servers-down", "blocker", message, "bring them up, or accept that they are left out", subjects=down
            )
        )
    return findings


def _no_response(id_: str, url: str, response: Facts) -> Finding:
    cause = error_in(response).problem
    variable = f"cloudant_lb_{id_.replace('-', '_')}"
    return finding(id_, "error", f"{url} does not return 2xx: {cause}", f"correct {variable}")


def is_success(response: Facts) -> bool:
    """Return whether the status is 2xx."""
    return 200 <= int(response.get("status") or 0) < 300


def _holder_findings(states: Sequence[BalancerState]) -> list[Finding]:
    if len(holders(states)) == 1:
        return []
    message = f"The virtual address is held by {holder_names(states)}"
    return [finding("virtual-address", "error", message, "fix keepalived until exactly one of them holds it")]


def _config_findings(node: LbNode, settings: Facts) -> list[Finding]:
    if not node["config_error"]:
        return []
    message = f"HAProxy does not accept {settings['cloudant_lb_config']}: {node['config_error']}"
    return [finding("config", "error", message, "correct it; the balancer would not restart")]


def unloaded_findings(node: LbNode, states: Sequence[BalancerState]) -> list[Finding]:
    """Return an error if a restart would change ports or servers. It would fail the change, and its rollback too."""
    edited = node.get("edited")
    if not edited or not states or node["mark"]:  # the failover of an interrupted run has its baseline
        return []
    differences = list(edited["ports"])
    if edited["servers"]:
        running = states[0]["servers"]
        # The statistics may show only some backends.
        backends = {name.partition("/")[0] for name in running}
        configured = [name for name in edited["servers"] if name.partition("/")[0] in backends]
        differences += [f"{name} would be added" for name in configured if name not in running]
        differences += [f"{name} would be removed" for name in running if name not in configured]
    if not differences:
        return []
    message = f"HAProxy has not loaded its edited configuration. At its restart, {some(differences)}"
    return [finding("config-unloaded", "error", message, "reload HAProxy and check it, or undo the edit")]


def _revision_findings(node: LbNode, candidate: PackageInfo) -> list[Finding]:
    """Return a warning if the new package is an older revision than the installed one."""
    installed = node["package"].get("version")
    requested = candidate.get("package_version")
    if not requested or not is_newer(installed or "", requested, node["package"].get("manager", "")):
        return []
    message = f"{installed} is installed and {requested} is older, so nothing is changed"
    return [finding("package-revision", "warning", message, "to go back, run dbfleet.upgrade.rollback")]


def of_packages(node: LbNode, candidate: PackageInfo, old: PackageInfo | StagedPackage) -> list[Finding]:
    """Return the findings about HAProxy's new package (candidate) and its rollback package (old)."""
    return [*of_repositories(candidate), *_rollback_package_findings(node, old)]


def _rollback_package_findings(node: LbNode, old: PackageInfo | StagedPackage) -> list[Finding]:
    """Return a blocker unless there is a package of the node's version."""
    if "source" not in old:
        cause = str(old.get("msg") or "no reason was given")
    elif not same(str(old.get("version") or ""), node["version"]):
        cause = f"fleet_rollback_package holds {old.get('version')}, the node runs {node['version']}"
    else:
        return []
    remedy = "give it with fleet_rollback_package; if you accept this, a failed upgrade cannot be undone"
    return [
        finding(
            "rollback-none",
            "blocker",
            f"The package of the running version is unavailable: {cause}",
            remedy,
            subjects=[],
        )
    ]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the engine's playbook asks of its own data: pure functions between the facts of hosts, the plan and the report."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import number as release_number
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import accepted_ids
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import is_over, read_note
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._outcome import comparison, passes_gate
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import PATHS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse

Facts = Mapping[str, Mapping[str, Any]]
"""hostvars: what is known of each host, by its name."""

UNREACHABLE = "The connection was lost while the node was being upgraded; what was begun there goes on by itself."

LOST = "the connection was lost while the node was looked at"

_WRAPPED = re.compile(r"^.*(?:Task failed: (?:Action failed: )?|The filter plugin '[^']*' failed: )", re.DOTALL)
"""What ansible-core 2.19 and newer put before the sentence that says what is wrong."""

_MACHINE = re.compile(r"machine=([0-9a-f-]{36}:\d+:\d+)")
"""When it was started, and its root: see the task that asks for it."""


def reason(result: Mapping[str, Any]) -> str:
    """Return the one sentence of a failed task's result that a person should read."""
    for item in result.get("results", ()):
        if item.get("failed"):
            return reason(item)
    message = _WRAPPED.sub("", str(result.get("msg") or "").strip())
    if message.startswith(("MODULE FAILURE", "non-zero return code")) or not message:
        told = ("module_stderr", "stderr", "exception", "stdout")
        errors = next((text for name in told if (text := str(result.get(name) or "").strip())), "")
        message = errors.splitlines()[-1] if errors else message or "no reason was given"
    return message if message.endswith((".", "!", "?")) else message + "."


def machine(reached: Mapping[str, Any]) -> str:
    """Return which machine a host is, out of what its shell said, which may greet first; empty where that could not be told."""
    found = _MACHINE.search(str(reached.get("stdout") or ""))
    return found[1] if found else ""


def unseen(result: Mapping[str, Any], task: str = "") -> dict[str, str]:
    """Return the finding about a node that could not be looked at; task is named where its result does not say what is wrong."""
    told = result.get("reason")
    return {
        "id": str(told or "detect-failed"),
        "severity": "error",
        "message": reason(result) if told else f"{task}: {reason(result)}",
        "remedy": "Put right what the message names and run again; nothing was changed",
    }


def settings(hosts: Sequence[str], hostvars: Facts) -> dict[str, Any]:
    """Return what is wanted of the run as a whole: canary, wave_limit, pause_after, plan, plan_only, report_dir, cache_dir.

    Raises FleetError where the hosts do not agree (a run has one order, one report and one end), or there is none.
    """
    if not hosts:
        raise FleetError(
            "The run has no nodes: fleet_hosts matches no host of the inventory",
            "one host or more",
            "look at the inventory (-i) and at the pattern in fleet_hosts",
        )
    wishes = {host: _wish(host, hostvars)["run"] for host in hosts}
    return {name: _agreed(name, {host: wish[name] for host, wish in wishes.items()}) for name in wishes[hosts[0]]}


def _wish(host: str, hostvars: Facts) -> Mapping[str, Any]:
    wish: Mapping[str, Any] | None = hostvars[host].get("fleet_wish")
    if not wish:
        raise FleetError(
            f"What is wanted of {host} cannot be read",
            "variables of the host that Ansible can resolve",
            "look above for what is wrong with them",
        )
    return wish


def _agreed(name: str, told: Mapping[str, Any]) -> Any:
    values: dict[str, list[str]] = {}
    for host, value in told.items():
        values.setdefault(repr(value), []).append(host)
    if len(values) > 1:
        found = "; ".join(f"{value} for {_some(names)}" for value, names in values.items())
        raise FleetError(
            f"fleet_{name} is {found}",
            "one value for all hosts of a run",
            f"set fleet_{name} where all of them see it, for example in group_vars/all or with -e",
        )
    return next(iter(told.values()))


def _some(names: Sequence[str]) -> str:
    return ", ".join(names[:3]) + (f" and {len(names) - 3} more" if len(names) > 3 else "")


def moves(path: str) -> bool:
    """Say whether a path moves data into another cluster, whose release is then the target, whatever else is asked for."""
    return any(row.to_product for row in PATHS if row.role == path)


def packages(hosts: Sequence[str], hostvars: Facts, path: str) -> list[dict[str, Any]]:
    """Return the different packages that the hosts ask for: a list of {package, version}, empty for a path that installs nothing.

    version is the release that it must hold, empty for the way back, which depends on what runs on the node. Raises
    FleetError where a host does not say what it wants.
    """
    asked: list[dict[str, Any]] = []
    for host in hosts:
        wish = _wish(host, hostvars)
        if moves(path) and not (wish.get("joins") and wish["package"]):
            continue
        target = "" if moves(path) else str(_wanted(host, wish, "target_version"))
        asked += [{"package": one, "version": target} for one in _kinds(_wanted(host, wish, "package")).values()]
        if wish["rollback_package"]:
            asked += [{"package": one, "version": ""} for one in _kinds(wish["rollback_package"]).values()]
    return [one for number, one in enumerate(asked) if one not in asked[:number]]


def _kinds(package: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the packages that stand side by side for nodes of different kinds, or the one that is for all."""
    return package if set(package) <= {"deb", "rpm"} else {"": package}


SAID = {
    "package": '-e \'{"fleet_package": {"file": "influxdb_1.4.3_amd64.deb"}}\'',
    "target_version": "-e fleet_target_version=1.4.3",
}


def _wanted(host: str, wish: Mapping[str, Any], name: str) -> Any:
    if not wish[name]:
        raise FleetError(
            f"fleet_{name} is not set for {host}",
            "the release to upgrade to, and its package",
            f"pass it, for example {SAID[name]}",
        )
    return wish[name]


def refusal(why: str, direction: str) -> dict[str, Any]:
    """Return the plan of a run that was refused before any node was looked at."""
    return {
        "direction": direction,
        "nodes": [],
        "waves": [],
        "findings": [],
        "verdict": "refused",
        "verdict_reason": why,
    }


def members(name: str, hostvars: Facts, hosts: Sequence[str]) -> list[str]:
    """Return the hosts of the inventory that are in the cluster of one of them, that one first."""
    cluster = _cluster(name, hostvars[name])
    return [name, *(host for host in hosts if host != name and _cluster(host, hostvars[host]) == cluster)]


def _cluster(name: str, facts: Mapping[str, Any]) -> str:
    return str(facts.get("fleet_cluster") or name)


def plan_nodes(hosts: Sequence[str], hostvars: Facts) -> list[dict[str, Any]]:
    """Return the nodes as the planner reads them; a host without facts counts as unreachable, never as fine."""
    return [_plan_node(host, hostvars[host]) for host in hosts]


def _plan_node(host: str, facts: Mapping[str, Any]) -> dict[str, Any]:
    node = facts.get("fleet_node") or {}
    kept = facts.get("fleet_kept") or {}
    findings = list(facts.get("fleet_findings") or [])
    seen = bool(node or findings)
    return {
        # A path that moves data finds the release in the cluster that it moves to.
        "target_version": str(node.get("target_version") or facts["fleet_wish"]["target_version"]),
        "accept": accepted_ids(facts["fleet_wish"]["accept"]),
        "package": node.get("package"),
        "role": facts.get("fleet_role") or "",
        "path": node.get("path") or "",
        "unfinished": kept.get("unfinished"),
        "last": kept.get("last"),
        "rollback_removed": _rollback_removed(facts, node.get("version") or ""),
        "snapshot_bytes": node.get("snapshot_bytes") or 0,
        "moved": bool(node.get("moved")),
        "name": host,
        "machine": facts.get("fleet_machine") or "",
        "cluster": str(node.get("cluster") or _cluster(host, facts)),
        "rank": int(node.get("rank") or 0),
        "product": node.get("product") or "",
        "version": node.get("version") or "",
        "arch": node.get("arch") or "",
        "package_manager": node.get("package_manager") or "",
        "disk": {"state_dir_free": node.get("state_dir_free") or 0, "needed": node.get("disk_needed") or 0},
        "findings": findings,
        "reachable": seen,
        "reason": "" if seen else str(facts.get("fleet_unreachable") or LOST),
    }


def _rollback_removed(facts: Mapping[str, Any], version: str) -> bool:
    """Return whether the cleanup playbook removed the backup of the change that led to this version."""
    removed = read_note(facts.get("fleet_cleanup_record") or {}).get("changes", ())
    return any(change.count("-") == 2 and change.endswith(f"-{release_number(version)}") for change in removed)


def role_of(
    seen: Mapping[str, Any], products: Sequence[Mapping[str, Any]], direction: str = "", groups: Sequence[str] = ()
) -> str:
    """Return the role of a node: of the run or the change that was cut off here, else of the first product that is installed.

    Empty where none is. seen is the result of node_info for all products. What was cut off may have left its product uninstalled, and
    another one of the list beside it.
    """
    state = seen["node"]["state"]
    lock = state["lock"] or {}
    packages = [one["package"] for one in (seen["node"], *seen["others"])]
    installed = [str(one["role"]) for one, package in zip(products, packages, strict=True) if _is_one(one, package)]
    joining = _role_of_join(state.get("join") or {}, direction, groups)
    return str(lock.get("path") or _role_of_change(state) or joining or next(iter(installed), ""))


def _role_of_join(join: Mapping[str, Any], direction: str, groups: Sequence[str]) -> str:
    """A server that joined a cluster rolls back to InfluxDB OSS, unless the inventory now lists it as a cluster node."""
    is_undone = join.get("phase") == "joined" and direction == "rollback" and "influxdb_enterprise" not in groups
    return "influxdb_to_enterprise" if is_undone or (join and not join["finished"]) else ""


def _role_of_change(state: Mapping[str, Any]) -> str:
    """Return the role of a change of the release that is not over, empty where all are. A change is named PATH-FROM-TO."""
    changes = [state.get("swap") or {}, state.get("installation") or {}]
    begun = {str(one["id"]).partition("-")[0] for one in changes if one.get("id") and not is_over(one)}
    return next((path.role for path in PATHS if path.id in begun), "")


def _is_one(product: Mapping[str, Any], package: Mapping[str, Any]) -> bool:
    """Say whether a package that may be installed is of a product, of which releases before a certain one may be meant."""
    end, found = parse(product.get("before") or ""), parse(package.get("upstream") or "")
    return bool(package["installed"]) and (end is None or (found is not None and found.release < end.release))


def packages_of(results: Sequence[Facts], wish: Facts, told: str) -> dict[str, dict[str, Any]]:
    """Return what was read of the packages that a node asked for: {new, old}, each {} where none was read.

    told: what the node answered when it was first spoken to; that names rpm where rpm manages the node's packages. Of one that
    did not say which machine it is, nobody knows which packages are for it.
    """
    if "machine=" not in told:
        return {"new": {}, "old": {}}
    kind = "rpm" if "packages=rpm" in told else "deb"
    return {
        name: _package_of(results, wish[given], kind, given)
        for name, given in (("new", "package"), ("old", "rollback_package"))
    }


def _package_of(results: Sequence[Facts], given: Facts, kind: str, name: str) -> dict[str, Any]:
    kinds = _kinds(given)
    if results and kinds and kind not in kinds and "" not in kinds:
        raise FleetError(
            f"fleet_{name} has no {kind} package, which this node needs",
            "a package for each kind of node: {deb: {file: ...}, rpm: {file: ...}}",
            f"add {kind} to it",
        )
    wanted = kinds.get(kind, kinds.get(""))
    return next((dict(result) for result in results if result["item"]["package"] == wanted), {})


def swap_package(staged: Mapping[str, Any]) -> dict[str, str]:
    """Return what node_swap has to know of a package that node_package proved."""
    return {key: staged[key] for key in ("path", "name", "version", "sha256")}


def way_back(staged: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, str]:
    """Return what the report says about the old release's package."""
    return {"path": staged["path"], "version": staged["version"], "source": "given" if given else staged["source"]}


def detected(node: Mapping[str, Any], findings: Sequence[Mapping[str, Any]]) -> str:
    """Return one line about what was found on a node."""
    what = f"{node.get('product', 'unknown')} {node.get('version') or '?'}"
    grave = [str(finding["id"]) for finding in findings if finding["severity"] in ("error", "blocker")]
    return f"{what}: {', '.join(grave)}" if grave else what


def planned(plan: Mapping[str, Any], hostvars: Facts) -> list[str]:
    """Return the names of the nodes of this run: those to be upgraded, and those to be verified or unlocked only."""
    return [
        node["name"]
        for node in plan["nodes"]
        if node["state"] == "upgrade" or (node["state"] == "nothing" and not _is_verified(hostvars[node["name"]]))
    ]


def _is_verified(facts: Facts) -> bool:
    """Say whether the look at a node was proof enough that it serves the release it has, and a run that died left no lock there."""
    return bool((facts.get("fleet_node") or {}).get("verified")) and not facts["fleet_kept"]["locked"]


def nothing_to_do(plan_node: Mapping[str, Any]) -> dict[str, str]:
    """Return the outcome of a node that has its release already and serves it."""
    return {"status": "nothing", "phase": "verify", "reason": f"{plan_node['reason']}, and it answers."}


def plan_node(plan: Mapping[str, Any], name: str) -> dict[str, Any]:
    """Return the plan's entry of one node."""
    return next(dict(node) for node in plan["nodes"] if node["name"] == name)


def turn(plan: Mapping[str, Any], name: str) -> list[str]:
    """Return the nodes of a node's cluster that change at once with it, itself among them, in the order of the plan."""
    own = plan_node(plan, name)
    same = ("cluster", "state", "wave")
    return [node["name"] for node in plan["nodes"] if all(node[key] == own[key] for key in same)]


def behind(hosts: Sequence[str], hostvars: Facts, step: str) -> list[str]:
    """Return those hosts that did not come as far as a step of a change that they make together."""
    return [host for host in hosts if step not in hostvars[host]["fleet_steps"]]


def without(hosts: Sequence[str], hostvars: Facts, fact: str) -> list[str]:
    """Return the hosts that lack positive evidence: the fact is absent or false."""
    return [host for host in hosts if not hostvars[host].get(fact)]


def locked(hosts: Sequence[str], hostvars: Facts) -> list[str]:
    """Return the hosts whose lock this run holds."""
    return [host for host in hosts if "lock" in (hostvars[host].get("fleet_lock") or {})]


def held(entry: Mapping[str, Any], hostvars: Facts) -> dict[str, str]:
    """Return the outcome of a node of the plan that may not start, for an earlier one did not prove itself done; else nothing."""
    behind = [host for host in entry["after"] if not passes_gate(hostvars[host])]
    why = f"Not started, because {', '.join(behind)} did not prove itself done."
    return {"status": "held", "phase": "gate", "reason": why} if behind else {}


def wave_places(plan: Mapping[str, Any]) -> list[dict[str, str]]:
    """Return for each wave the name of its place in the queue and what it announces."""
    total = len(plan["waves"])
    return [
        {"name": f"wave-{number}", "announcement": f"Wave {number} of {total}: {', '.join(wave)}"}
        for number, wave in enumerate(plan["waves"], 1)
    ]


def queue(plan: Mapping[str, Any]) -> list[str]:
    """Return the hosts of the upgrade play in order: each wave's place, then its nodes."""
    places = wave_places(plan)
    return [host for place, wave in zip(places, plan["waves"], strict=True) for host in (place["name"], *wave)]


def batch_sizes(plan: Mapping[str, Any]) -> list[int]:
    """Return the sizes of the upgrade play's batches: each wave and its place."""
    return [len(wave) + 1 for wave in plan["waves"]]


def to_undo(plan_node: Mapping[str, Any]) -> dict[str, Any]:
    """Return the entry of a node that goes back as that of the upgrade that it undoes, or finishes, which is what a rollback reads."""
    return dict(plan_node) if plan_node["one_way"] else {**plan_node, "from": plan_node["to"], "to": plan_node["from"]}


REPORTED = {
    "outcome": "fleet_outcome",
    "upgrade_fingerprint": "fleet_upgrade_fingerprint",
    "backup": "fleet_backup",
    "rollback_package": "fleet_rollback_staged",
    "config": "fleet_config",
    "swap": "fleet_swap",
    "findings": "fleet_findings",
}
"""Key of the report's node, and the fact that holds it."""


def report_nodes(hosts: Sequence[str], hostvars: Facts, plan: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the nodes as the report reads them: what is known of each, and nothing where nothing is known."""
    in_plan = {node["name"]: node for node in plan.get("nodes", ())}
    return [_report_node(host, hostvars[host], in_plan.get(host, {})) for host in hosts]


def _report_node(host: str, facts: Mapping[str, Any], entry: Mapping[str, Any]) -> dict[str, Any]:
    node: dict[str, Any] = {"name": host}
    node.update({key: entry[key] for key in ("cluster", "wave", "from", "to") if key in entry})
    node.update({key: facts[fact] for key, fact in REPORTED.items() if facts.get(fact)})
    if facts.get("fleet_fingerprint"):
        node["fingerprint"] = comparison(facts)
    if facts.get("fleet_entered") and "outcome" not in node:
        node["outcome"] = {
            "status": "unreachable",
            "phase": facts.get("fleet_phase_entered") or "gate",
            "reason": UNREACHABLE,
        }
    if "outcome" not in node and entry.get("state") == "nothing" and _is_verified(facts):
        node["outcome"] = nothing_to_do(entry)
    node["timeline"] = list((facts.get("ansible_facts") or {}).get("fleet_timeline") or [])
    return node

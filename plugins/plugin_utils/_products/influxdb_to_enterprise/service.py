# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts how the service changes for clients: from the server to the cluster, and on a host that joins or leaves it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.server import settings
from ....module_utils._service import rule
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._toml import MARK, parse, unwrap
from ..._versions import release
from ..influxdb import keys
from ..influxdb.settings import Lookup
from .migration import Migration, databases

SWITCHES = {"auth-enabled": False, "ping-auth-enabled": False, "pprof-auth-enabled": False, "pprof-enabled": True}


def blockers(differences: Sequence[rule.Difference]) -> list[Finding]:
    """Return the rule's findings for wider access and for jobs that stop."""
    found = rule.blockers(one for one in dict.fromkeys(differences) if rule.finding_id(one) != "service-changed")
    return [finding(one["id"], "blocker", one["message"], one["remedy"]) for one in found]


def cluster_findings(move: Migration, existing: Sequence[str], observed: Facts) -> list[Finding]:
    """Compare the server with every data node. existing are the cluster's databases.

    observed has server and data_nodes (results of influxdb_info), user (the cluster's administrator in the inventory) and joins.
    """
    failed = [one for one in (observed["server"], *observed["data_nodes"]) if "service" not in one]
    if failed:
        message = f"The service of the server and the cluster cannot be compared: {failed[0].get('msg')}"
        return [finding("service-unchecked", "blocker", message, "make every data node reachable")]
    old, nodes = observed["server"]["service"], [one["service"] for one in observed["data_nodes"]]
    # One data node with an input is enough, and a server that joins keeps its own.
    inputs = {
        name: state
        for one in (*nodes, *([old] if observed["joins"] else []))
        for name, state in one["jobs"].items()
        if name.endswith(" input")
    }
    found = [one for new in nodes for one in rule.differences(old, {**new, "jobs": new["jobs"] | inputs})]
    found = [one for one in found if one.kind != "jobs" or one.before == rule.RUNS]
    closed = [one for one in found if one.kind in ("anonymous", "tls") and rule.finding_id(one) == "service-changed"]
    changes = [one for one in found if one.kind != "administrators"]
    if _requires_login(old):
        changes += [one for one in found if one.kind == "administrators" and one.name != observed["user"]]
    if _requires_login(nodes[0]) and set(existing) - {INTERNAL, *databases(move)}:
        # The server's administrators gain the cluster's other databases.
        changes += rule.differences({"administrators": nodes[0]["administrators"]}, old)
    if not closed:
        return blockers(changes)
    message = f"The cluster is stricter than the server: {'; '.join(map(rule.describe, dict.fromkeys(closed)))}"
    return [*blockers(changes), finding("cluster-stricter", "warning", message, "adapt the clients before they switch")]


def namesake_findings(namesakes: Facts, identical: Sequence[str], observed: Facts) -> list[Finding]:
    """Return a finding for the users on both sides that are not known to have one password. observed also has shared_login."""
    others = sorted(set(namesakes) - {*identical, observed.get("shared_login")})
    if not others:
        return []
    listed = "; ".join(f"{name} (gains {', '.join(namesakes[name]) or 'nothing'})" for name in others)
    message = (
        f"The cluster has its own users with these names. Their passwords stay, and replace the server's: {listed}"
    )
    remedy = "rename them on one side, or set the same password on both and give it in influxdb_to_enterprise_passwords"
    is_enforced = any(_requires_login(one["service"]) for one in observed["data_nodes"] if "service" in one)
    return [finding("user-exists", "blocker" if is_enforced else "warning", message, remedy)]


def _requires_login(observation: Facts) -> bool:
    return bool(observation["anonymous"][settings.QUERY] == rule.REFUSED)


def exposure(text: str, environment: Mapping[str, str], version: str) -> dict[str, dict[str, str]]:
    """Return the listeners, TLS and anonymous access that a configuration specifies."""
    document = parse(text.removeprefix(MARK), "The configuration")
    effective = Lookup(document, environment, release(version))
    found = {
        f"[http] {key}": str(effective.flag(("http", key), default)).lower()
        for key, default in SWITCHES.items()
        if keys.BY_PLACE["http", key].read_by(effective.release)
    }
    found["bind-address"] = effective.text(("", "bind-address"), keys.backup_address(effective.release))
    found["[http] bind-address"] = effective.text(("http", "bind-address"), ":8086")
    for name in keys.LISTENERS:
        tables = unwrap(document.get(name, []))
        for number, table in enumerate(one for one in tables if isinstance(one, dict) and one.get("enabled")):
            found |= {f"[[{name}]] {number}: {key}": str(table.get(key, "")) for key in ("bind-address", "protocol")}
    port = f"TCP port {found['[http] bind-address'].rpartition(':')[2]}"
    return {
        "listeners": settings.ports(found),
        "tls": {port: rule.ON if effective.flag(("http", "https-enabled"), False) else rule.OFF},
        "anonymous": settings.access(found),
    }


def host_change(before: Facts, after: Facts, metadata: Facts | None = None) -> dict[str, Any]:
    """Return findings for two exposures, and the option announced of node_service. The subscriptions in metadata end.

    The other product can refuse further requests, because it reads other keys. An announcement never covers wider access.
    """
    found = rule.differences(dict(before), dict(after))
    named = [(one.kind, one.name) for one in found] + [("anonymous", name) for name in after["anonymous"]]
    named += [
        ("jobs", f'subscription "{one["name"]}" on "{database["name"]}"."{one["policy"]}"')
        for database in (metadata or {}).get("databases", ())
        for one in database["subscriptions"]
    ]
    return {
        "findings": blockers(found),
        "announced": [{"kind": kind, "name": name} for kind, name in sorted(set(named))],
    }

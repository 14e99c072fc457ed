# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts how the service changes for clients: from the server to the cluster, and on a host that joins or leaves it.

A migration changes the product, so many differences are expected. Of those that the service comparison's rule finds,
only wider access and jobs that stop are blockers. A cluster that is stricter than the server is a warning.

The server and the cluster are compared by what they report. The two states of one host are compared by their
configuration files alone, because one of them does not run yet.
"""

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

ACCESS_SWITCHES = {
    "auth-enabled": False,
    "ping-auth-enabled": False,
    "pprof-auth-enabled": False,
    "pprof-enabled": True,
}
"""The keys of [http] that decide about anonymous access, with their defaults."""


def blockers(differences: Sequence[rule.Difference]) -> list[Finding]:
    """Return the rule's findings for wider access and for jobs that stop."""
    harmful = [difference for difference in dict.fromkeys(differences) if not _is_plain_change(difference)]
    return [
        finding(entry["id"], "blocker", entry["message"], entry["remedy"], subjects=entry["subjects"])
        for entry in rule.blockers(harmful)
    ]


def _is_plain_change(difference: rule.Difference) -> bool:
    """Return whether the rule has no finding of its own for a difference, as it has for wider access."""
    return rule.finding_id(difference) == "service-changed"


def _requires_login(observation: Facts) -> bool:
    return bool(observation["anonymous"][settings.QUERY] == rule.REFUSED)


# From the server to the cluster


def cluster_findings(move: Migration, cluster_databases: Sequence[str], observed: Facts) -> list[Finding]:
    """Compare the server with every data node. observed has these keys:

    server, data_nodes  the results of influxdb_info, failed or not
    user                the cluster's administrator in the inventory
    joins               whether the server becomes a data node
    """
    for result in (observed["server"], *observed["data_nodes"]):
        if "service" not in result:
            message = f"The service of the server and the cluster cannot be compared: {result.get('msg')}"
            return [
                finding("service-unchecked", "blocker", message, "make every data node reachable", subjects=["cluster"])
            ]
    server = observed["server"]["service"]
    data_nodes = [result["service"] for result in observed["data_nodes"]]
    differences = _cluster_differences(server, data_nodes, observed["joins"])

    changes = [difference for difference in differences if difference.kind != "administrators"]
    if _requires_login(server):  # otherwise anyone already has an administrator's access to its data
        for difference in differences:
            if difference.kind == "administrators" and difference.name != observed["user"]:
                changes.append(difference)
    if _requires_login(data_nodes[0]) and _has_other_databases(move, cluster_databases):
        # The server's administrators gain the cluster's other databases.
        changes += rule.differences({"administrators": data_nodes[0]["administrators"]}, server)
    return blockers(changes) + _stricter_findings(differences)


def _has_other_databases(move: Migration, cluster_databases: Sequence[str]) -> bool:
    expected = {INTERNAL, *databases(move)}
    return any(name not in expected for name in cluster_databases)


def _cluster_differences(server: Facts, data_nodes: Sequence[Facts], joins: bool) -> list[rule.Difference]:
    """Return how each data node differs from the server. Of the jobs, only those that run on the server count."""
    # One data node with an input is enough, and a server that joins keeps its own.
    inputs = {}
    for data_node in data_nodes:
        inputs.update(_inputs(data_node))
    if joins:
        inputs.update(_inputs(server))

    differences = []
    for data_node in data_nodes:
        with_all_inputs = {**data_node, "jobs": data_node["jobs"] | inputs}
        for difference in rule.differences(dict(server), with_all_inputs):
            if difference.kind != "jobs" or difference.before == rule.RUNS:
                differences.append(difference)
    return differences


def _inputs(observation: Facts) -> dict[str, str]:
    return {name: state for name, state in observation["jobs"].items() if name.endswith(" input")}


def _stricter_findings(differences: Sequence[rule.Difference]) -> list[Finding]:
    """Return a warning if the cluster requires a login or TLS where the server does not."""
    descriptions = []
    for difference in dict.fromkeys(differences):
        if difference.kind in ("anonymous", "tls") and _is_plain_change(difference):
            descriptions.append(rule.describe(difference))
    if not descriptions:
        return []
    message = f"The cluster is stricter than the server: {'; '.join(descriptions)}"
    return [finding("cluster-stricter", "warning", message, "adapt the clients before they switch")]


def namesake_findings(namesakes: Facts, identical: Sequence[str], observed: Facts) -> list[Finding]:
    """Return a finding for the users on both sides that are not known to have one password.

    namesakes has the privileges that each of them gains. identical are those whose password is the same, and so is that
    of observed["shared_login"]. The finding is a blocker if any data node requires a login.
    """
    names = sorted(set(namesakes) - {*identical, observed.get("shared_login")})
    if not names:
        return []
    descriptions = []
    subjects = list(names)
    for name in names:
        gains = ", ".join(namesakes[name]) or "nothing"
        descriptions.append(f"{name} (gains {gains})")
        subjects += [f"{name}|{gain}" for gain in namesakes[name]]
    message = (
        "The cluster has its own users with these names. Their passwords stay, and replace the server's:"
        f" {'; '.join(descriptions)}"
    )
    remedy = "rename them on one side, or set the same password on both and give it in influxdb_to_enterprise_passwords"
    data_nodes = [result["service"] for result in observed["data_nodes"] if "service" in result]
    is_enforced = any(_requires_login(data_node) for data_node in data_nodes)
    return [finding("user-exists", "blocker" if is_enforced else "warning", message, remedy, subjects=subjects)]


# On a host that joins or leaves the cluster


def exposure(text: str, environment: Mapping[str, str], version: str) -> dict[str, dict[str, str]]:
    """Return the listeners, TLS and anonymous access that a configuration specifies."""
    document = parse(text.removeprefix(MARK), "The configuration")
    lookup = Lookup(document, environment, release(version))

    # The labels are those that settings.ports() and settings.access() read.
    values = {}
    for key, default in ACCESS_SWITCHES.items():
        if keys.BY_PLACE["http", key].read_by(lookup.release):
            values[f"[http] {key}"] = str(lookup.flag(("http", key), default)).lower()
    values["bind-address"] = lookup.text(("", "bind-address"), keys.backup_address(lookup.release))
    http_address = lookup.text(("http", "bind-address"), ":8086")
    values["[http] bind-address"] = http_address
    values.update(_input_settings(document))

    _host, _colon, http_port = http_address.rpartition(":")
    uses_tls = lookup.flag(("http", "https-enabled"), False)
    return {
        "listeners": settings.ports(values),
        "tls": {f"TCP port {http_port}": rule.ON if uses_tls else rule.OFF},
        "anonymous": settings.access(values),
    }


def _input_settings(document: Facts) -> dict[str, str]:
    """Return the address and the protocol of each enabled input, by label."""
    values = {}
    for name in keys.LISTENERS:
        tables = unwrap(document.get(name, []))
        enabled_tables = [table for table in tables if isinstance(table, dict) and table.get("enabled")]
        for number, table in enumerate(enabled_tables):
            for key in ("bind-address", "protocol"):
                values[f"[[{name}]] {number}: {key}"] = str(table.get(key, ""))
    return values


def host_change(before: Facts, after: Facts, metadata: Facts | None = None) -> dict[str, Any]:
    """Return the findings for two results of exposure(), and the option announced of node_service.

    The subscriptions in metadata are announced to end. An announcement never covers wider access.
    """
    differences = rule.differences(dict(before), dict(after))
    announced = {(difference.kind, difference.name) for difference in differences}
    # The other product can refuse further requests, because it reads other keys.
    announced.update(("anonymous", request) for request in after["anonymous"])
    if metadata:
        announced.update(("jobs", label) for label in _subscription_labels(metadata))
    return {
        "findings": blockers(differences),
        "announced": [{"kind": kind, "name": name} for kind, name in sorted(announced)],
    }


def _subscription_labels(metadata: Facts) -> list[str]:
    labels = []
    for database in metadata.get("databases", ()):
        for subscription in database["subscriptions"]:
            labels.append(f'subscription "{subscription["name"]}" on "{database["name"]}"."{subscription["policy"]}"')
    return labels

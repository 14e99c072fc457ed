# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the data nodes of a cluster before a restore, and the restored retention policies afterwards.

influxd-ctl sends the shards to the cluster port of each data node, and the vendor requires anti-entropy to be off
meanwhile. A restore that fails halfway leaves partial databases, so both are checked first. A node that does not show
its setting is unknown, and stops the restore unless the operator accepts that.

Afterwards, one data node must report each policy of the backup with the same duration, shard duration and default.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t
from ..._errors import FleetError, name_list, problem_of
from ..._http.client import HttpClient
from ..api import query
from ..cluster import backup_service
from ..metastore.completeness import nanoseconds

Found = t.Dict[str, t.Any]

ACCEPT_UNCHECKED = "anti-entropy-unchecked"
SETTINGS = re.compile(r"config-(ae|anti.?entropy)$")
"""The section of SHOW DIAGNOSTICS. The first name is that of InfluxDB Cluster; InfluxDB Enterprise documents none."""
TIMEOUT = 30


class DataNode(query.QueryReader):
    """A data node at its cluster address, queried with the standard library. member: from MetaNode.members()."""

    def __init__(self, params, member):
        # type: (Found, Found) -> None
        super(DataNode, self).__init__(TIMEOUT)
        host, _colon, cluster_port = member["address"].rpartition(":")
        self._cluster_endpoint = {"host": host, "port": int(cluster_port)}
        _http_host, _colon, http_port = member["http_address"].rpartition(":")
        self._api = dict(params, host=host.strip("[]"), port=int(http_port), ssl=member["https"], timeout=TIMEOUT)

    def connect_to_cluster_port(self):
        # type: () -> None
        backup_service.connect(self._cluster_endpoint).close()

    def _response(self, params):
        # type: (dict[str, str]) -> t.Iterator[bytes]
        with contextlib.closing(HttpClient(self._api, query.SERVER)) as client:
            reply = client.send("POST", "/query", query.encode_form(params), query.FORM)
        if reply.code in (401, 403):
            raise query.credentials_error(reply.text.strip(), client.url)
        yield to_bytes(reply.text)


def require_cluster_ports(nodes):
    # type: (dict[str, t.Any]) -> None
    """Fail unless this host can connect to the cluster port of each data node. nodes are by address."""
    closed = []
    for address, node in sorted(nodes.items()):
        try:
            node.connect_to_cluster_port()
        except EnvironmentError as error:
            closed.append("{0} ({1})".format(address, error))
    if closed:
        message = "influxd-ctl sends the shards to the data nodes, and this host cannot connect to {0}"
        raise FleetError(
            message.format(name_list(closed)),
            remedy="open that port for this host, and let it resolve these names",
            reason="cluster-port",
        )


def require_no_anti_entropy(nodes, accept):
    # type: (dict[str, t.Any], list[str]) -> list[str]
    """Fail if a data node runs anti-entropy, or does not show that unless this is accepted. Return the warnings."""
    enabled = []
    unknown = []
    for address, node in sorted(nodes.items()):
        try:
            if _runs_anti_entropy(node):
                enabled.append(address)
        except FleetError as error:
            unknown.append("{0} ({1})".format(address, problem_of(error)))
    if enabled:
        raise FleetError(
            "Anti-entropy is enabled on {0}, and must be off during a restore".format(name_list(enabled)),
            remedy="set enabled = false in [anti-entropy] and restart these nodes one by one; enable it again after the restore",
            reason="anti-entropy-enabled",
        )
    if not unknown:
        return []
    message = "Could not check whether anti-entropy is off on {0}".format(name_list(unknown))
    if ACCEPT_UNCHECKED not in accept:
        remedy = "check that enabled is false in [anti-entropy] on each, and accept {0}".format(ACCEPT_UNCHECKED)
        raise FleetError(message, remedy=remedy, reason=ACCEPT_UNCHECKED)
    return [message]


def _runs_anti_entropy(node):
    # type: (t.Any) -> bool
    """Return the setting of the running process. Raises FleetError if the node does not show it."""
    for row in node.query(u"SHOW DIAGNOSTICS"):
        if SETTINGS.match(row["_name"] or "") and row.get("enabled") in (True, False):
            return bool(row["enabled"])
    raise FleetError("SHOW DIAGNOSTICS does not have the setting")


def compare_policies(nodes, database):
    # type: (dict[str, t.Any], Found) -> list[str]
    """Fail unless the cluster has the policies of a database in a backup's metastore. Return the warnings."""
    statement = u"SHOW RETENTION POLICIES ON " + query.quote(database["name"])
    try:
        rows = nodes[min(nodes)].query(statement, database["name"])
    except FleetError as error:
        if error.facts.get("reason") != "credentials":
            raise
        # Without an administrator, the operator has already had to accept that the data nodes cannot be queried.
        return ["Could not check the restored retention policies: {0}".format(problem_of(error))]

    differences = _policy_differences(rows, database)
    if differences:
        message = "The restored retention policies of {0} differ from the backup: {1}"
        raise FleetError(
            message.format(database["name"], name_list(differences)),
            remedy="correct them with ALTER RETENTION POLICY. If points have expired, drop the database and run again",
            reason="metadata-differs",
            changed=True,
        )
    return []


def _policy_differences(rows, database):
    # type: (list[Found], Found) -> list[str]
    """Return how the rows of SHOW RETENTION POLICIES differ from the backup. Further policies are no difference."""
    restored = {to_native(row["name"]): row for row in rows}
    differences = []
    for policy in database["retention_policies"]:
        name = to_native(policy["name"])
        if name not in restored:
            differences.append("{0} is missing".format(name))
            continue
        row = restored[name]
        if nanoseconds(row["duration"]) != policy["duration_ns"]:
            differences.append("{0} has the duration {1}".format(name, row["duration"]))
        if nanoseconds(row["shardGroupDuration"]) != policy["shard_group_duration_ns"]:
            differences.append("{0} has the shard duration {1}".format(name, row["shardGroupDuration"]))
        was_default = policy["name"] == database["default_policy"]
        if row["default"] != was_default:
            differences.append("{0} is {1} default".format(name, "the" if row["default"] else "not the"))
    return differences

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Direct access to the data nodes of a cluster, for what the meta nodes do not know or report late."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError
from ..._http import connection, session
from ..._release import canonical, is_open_cluster
from ..api import query
from ..api.client import connect
from . import backup_service
from .local_reader import LocalReader

try:
    from typing import Any, Dict, List, Optional, Set  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

HTTP_PORT = 8086
NO_USERS = "create admin user first"
"""How a server with authentication refuses every query while it knows no user."""
ENDPOINT = dict(connection.ADDRESS, address={"type": "str", "required": True}, ssl={"type": "bool"})
ARGUMENTS = {
    "data_nodes": {"type": "list", "elements": "dict", "default": [], "options": ENDPOINT},
    "data_password": {"type": "str", "no_log": True},
}  # type: Found


class DataNodes(object):
    """The data nodes, by cluster address (host:8088). members: the result of MetaNode.members()."""

    def __init__(self, params, members):
        # type: (Found, List[Found]) -> None
        self._params = params
        self._members = {member["address"].lower(): member for member in members if member["kind"] == "data"}
        self._named = {node["address"].lower(): node for node in params.get("data_nodes") or ()}

    def reader(self, address):
        # type: (str) -> LocalReader
        if address.lower() not in self._members:
            raise FleetError("{0} is not a data node of the cluster".format(address), reason="server")
        return LocalReader(connect(self._target(address)), self._members[address.lower()]["id"])

    def url(self, address):
        # type: (str) -> str
        return connection.base_url(self._target(address))

    def version(self, address):
        # type: (str) -> Optional[str]
        """Return the version that a node itself reports, or None if it does not respond."""
        try:
            return canonical(self._get(address, "/ping").headers.get("X-Influxdb-Version", "")) or None
        except FleetError:
            return None

    def databases(self, address):
        # type: (str) -> Optional[List[str]]
        """Return the databases that a node knows, or None if it has users and shows them only to another login."""
        return query.repeated(lambda: self._databases(address))  # between mixed versions, some queries fail at random

    def _databases(self, address):
        # type: (str) -> Optional[List[str]]
        response = self._get(address, "/query?q=SHOW+USERS%3BSHOW+DATABASES")
        if response.status_code in (401, 403):
            if NO_USERS in response.text:
                return []
            return None
        if response.status_code != 200 or not response.content.strip():
            raise FleetError(
                "{0} returned status {1} and no result".format(self.url(address), response.status_code), reason="server"
            )
        # SHOW DATABASES alone would succeed for a user who is no administrator, and leave out databases.
        tables = query.parse_series([response.content], "SHOW DATABASES")
        return [row["name"] for row in query.rows_of(tables) if row["_name"] == "databases"]

    def license_expiry(self):
        # type: () -> Optional[str]
        """Return the earliest expiry. InfluxDB Cluster has no license, and a node that is down has its own problem."""
        expiries = []  # type: List[str]
        for address, member in self._members.items():
            if not member["version"] or is_open_cluster(member["version"]):
                continue
            try:
                rows = self.statistics(address, "entitlements")
            except FleetError:
                continue
            expiries += [row["values"]["licenseExpiry"] for row in rows if row["values"].get("licenseExpiry")]
        return min(expiries) if expiries else None

    def without_files(self, address, shards):
        # type: (str, List[Found]) -> Optional[Set[int]]
        """Return the ids of the shards that a node serves from deleted files, or None if its cluster port cannot be queried.

        InfluxDB Enterprise documents no such request, and gets none.
        """
        if not is_open_cluster(self._members[address.lower()]["version"] or self.version(address) or ""):
            return set()
        return backup_service.BackupService(self._cluster_port(address)).without_files(shards)

    def listens(self, address):
        # type: (str) -> bool
        """Return whether this host can connect to a node's cluster port."""
        try:
            backup_service.connect(self._cluster_port(address)).close()
        except EnvironmentError:
            return False
        return True

    def with_sizes(self, shards, optional=""):
        # type: (List[Found], str) -> List[Found]
        """Fill in size and error from the owners' statistics where the meta nodes report neither. The state stays unknown (None).

        optional: an owner that counts as down whatever its error.
        """
        sizes = {}  # type: Dict[str, Dict[int, int]]
        for shard in shards:
            for owner in shard["owners"]:
                if owner["size"] is not None:
                    continue
                address = owner["address"]
                if address not in sizes:
                    sizes[address] = self._sizes(address, address == optional)
                owner["size"] = sizes[address].get(shard["id"]) or 0
                if shard["id"] not in sizes[address] and not owner["error"]:
                    owner["error"] = "not found"
        return shards

    def _sizes(self, address, is_optional):
        # type: (str, bool) -> Dict[int, int]
        """A node that is down has no shards, which is also how later meta nodes report it."""
        try:
            return {
                int(row["tags"]["id"]): row["values"].get("diskBytes", 0) for row in self.statistics(address, "shard")
            }
        except FleetError as error:
            if error.facts["reason"] != "unreachable" and not is_optional:
                raise
            return {}

    def statistics(self, address, name):
        # type: (str, str) -> List[Found]
        """Return tags and values of one kind of statistics. Unlike SHOW STATS, this works before a node has joined and has users."""
        response = self._get(address, "/debug/vars")
        if response.status_code != 200:
            reason = "credentials" if response.status_code in (401, 403) else "server"
            raise FleetError("{0} returned status {1}".format(response.url, response.status_code), reason=reason)
        with connection.parsing(address, "GET /debug/vars", "InfluxDB statistics", "check data_nodes"):
            rows = [row for row in response.json().values() if isinstance(row, dict) and "name" in row]
            if not rows:
                raise ValueError("no statistics")
            return [row for row in rows if row["name"] == name]

    def _get(self, address, path):
        # type: (str, str) -> Any
        target = self._target(address)
        url = connection.base_url(target)
        auth = (to_bytes(target["username"]), to_bytes(target["password"] or "")) if target["username"] else None
        with session.new_session() as http, session.request_errors(url, "a data node"):
            return http.get(
                url + path,
                auth=auth,
                verify=session.verification(target),
                timeout=target["timeout"],
                allow_redirects=False,
            )

    def _cluster_port(self, address):
        # type: (str) -> Found
        return dict(self._target(address), port=int(address.rpartition(":")[2]))

    def _target(self, address):
        # type: (str) -> Found
        """Return connection parameters: from data_nodes, else from the metadata. A new node is assumed to use the members' scheme."""
        member = self._members.get(address.lower())
        schemes = [one["https"] for one in ([member] if member else self._members.values())]
        target = dict(
            self._params,
            host=address.rpartition(":")[0],
            port=int(member["http_address"].rpartition(":")[2]) if member else HTTP_PORT,
            ssl=any(schemes) if schemes else self._params["ssl"],
            password=self._params.get("data_password") or self._params["password"],
        )
        target.update((key, value) for key, value in self._named.get(address.lower(), {}).items() if value is not None)
        return target

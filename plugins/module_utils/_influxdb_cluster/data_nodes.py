# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Direct access to the data nodes of a cluster, for what the meta nodes do not know or report late."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_bytes

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection, session

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

HTTP_PORT = 8086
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

    def statistics(self, address, name):
        # type: (str, str) -> List[Found]
        """Return tags and values of one kind of statistics. Unlike SHOW STATS, this works before a node has joined and has users."""
        response = self._get(address, "/debug/vars")
        if response.status_code != 200:
            reason = "credentials" if response.status_code in (401, 403) else "server"
            raise FleetError("{0} returned status {1}".format(response.url, response.status_code), reason=reason)
        with connection.understood(address, "GET /debug/vars", "InfluxDB statistics", "check data_nodes"):
            rows = [row for row in response.json().values() if isinstance(row, dict) and "name" in row]
            if not rows:
                raise ValueError("no statistics")
            return [row for row in rows if row["name"] == name]

    def _get(self, address, path):
        # type: (str, str) -> Any
        target = self._target(address)
        url = connection.base_url(target)
        auth = (to_bytes(target["username"]), to_bytes(target["password"] or "")) if target["username"] else None
        with session.new_session() as http, session.explained(url, "a data node"):
            return http.get(url + path, auth=auth, verify=session.verification(target), timeout=target["timeout"], allow_redirects=False)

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

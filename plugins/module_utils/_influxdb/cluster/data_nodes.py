# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Direct access to the data nodes of a cluster, for what the meta nodes do not know or report late."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ... import _annotations as t
from ..._errors import FleetError
from ..._http import connection, session
from ..._release import canonical, is_open_cluster
from ..._stdlib import quote_plus
from ..api import live, query
from . import backup_service
from .local_reader import LocalReader
from .transport import open_session, query_client

Member = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]

HTTP_PORT = 8086
SERVER = "a data node"
PROBE_TIMEOUT = 5
"""Seconds for a request that a module can do without."""
LOGIN_REFUSED = (401, 403)
NO_USERS = "create admin user first"
"""How a server with authentication refuses every query while it knows no user."""
ENDPOINT = dict(connection.ADDRESS, address={"type": "str", "required": True}, ssl={"type": "bool"})
ARGUMENTS = {
    "data_nodes": {"type": "list", "elements": "dict", "default": [], "options": ENDPOINT},
    "data_password": {"type": "str", "no_log": True},
}  # type: dict[str, t.Any]


class DataNodes(object):
    """The data nodes, by cluster address (host:8088). members: the result of MetaNode.members()."""

    def __init__(self, params, members):
        # type: (Params, list[Member]) -> None
        self._params = params
        self._members = {member["address"].lower(): member for member in members if member["kind"] == "data"}
        self._endpoints = {node["address"].lower(): node for node in params.get("data_nodes") or ()}
        self._http_ports = {}  # type: dict[str, int]

    def identify(self, address):
        # type: (str) -> t.Optional[dict[str, t.Any]]
        """Return the address that a node gives itself and the meta nodes that it has joined, or None if it does not say.

        Later requests use the HTTP port that it reports. InfluxDB Cluster serves this on the cluster port
        (coordinator/handler.go), whose use of TLS no other setting shows.
        """
        target = _anonymous_probe(self._cluster_port(address))
        for ssl in (False, True):
            try:
                status = json.loads(to_text(_get(dict(target, ssl=ssl), "/status").content))
                own_address = status["tcpAddr"]
                meta_addresses = []
                if status["nodeStatus"] == "joined":
                    meta_addresses = status["metaAddrs"]
                self._http_ports[address.lower()] = _port_of(status["httpAddr"])
            except (FleetError, ValueError, KeyError, TypeError):
                continue
            return {"address": own_address, "meta_addresses": meta_addresses}
        return None

    def is_http_api(self, address):
        # type: (str) -> bool
        """Return whether InfluxDB's HTTP API responds at what should be a cluster address."""
        target = _anonymous_probe(self._cluster_port(address))
        for ssl in (False, True):
            try:
                response = _get(dict(target, ssl=ssl), "/ping")
            except FleetError:
                continue
            if response.status_code == 204 and response.headers.get("X-Influxdb-Version"):
                return True
        return False

    def add_alias(self, address, alias):
        # type: (str, str) -> None
        """Reach a member as its alias is reached, unless data_nodes lists the member."""
        host, _colon, _port = alias.rpartition(":")
        self._endpoints.setdefault(address.lower(), self._endpoints.get(alias.lower(), {"host": host}))

    def requires_login(self, address):
        # type: (str) -> t.Optional[bool]
        """Return whether a node refuses queries without a login, or None if it does not respond."""
        try:
            response = _get(_anonymous_probe(self._target(address)), "/query?q=SHOW+DATABASES")
        except FleetError:
            return None
        return response.status_code in LOGIN_REFUSED

    def reader(self, address):
        # type: (str) -> LocalReader
        """Return a reader for the values that a member stores itself."""
        if address.lower() not in self._members:
            raise FleetError("{0} is not a data node of the cluster".format(address), reason="server")
        return LocalReader(query_client(self._target(address)), self._members[address.lower()]["id"])

    def url(self, address):
        # type: (str) -> str
        """Return the URL of a node's HTTP API."""
        return connection.base_url(self._target(address))

    def version(self, address):
        # type: (str) -> t.Optional[str]
        """Return the version that a node itself reports, or None if it does not respond."""
        try:
            response = self._get(address, "/ping")
            return canonical(response.headers.get("X-Influxdb-Version", "")) or None
        except FleetError:
            return None

    def databases(self, address):
        # type: (str) -> t.Optional[list[str]]
        """Return the databases that a node knows, or None if it has users and shows them only to another login."""
        # Between mixed versions, some queries fail at random.
        return query.repeated(lambda: self._query_databases(address))

    def _query_databases(self, address):
        # type: (str) -> t.Optional[list[str]]
        # SHOW DATABASES alone would succeed for a user who is no administrator, and leave out databases.
        text = "SHOW USERS;SHOW DATABASES"
        live.admit(text)
        response = self._get(address, "/query?q=" + quote_plus(text))
        if response.status_code in LOGIN_REFUSED:
            if to_bytes(NO_USERS) in response.content:
                return []
            return None
        if response.status_code != 200 or not response.content.strip():
            message = "{0} returned status {1} and no result".format(self.url(address), response.status_code)
            raise FleetError(message, reason="server")
        tables = query.parse_series([response.content], "SHOW DATABASES")
        return [row["name"] for row in query.rows_of(tables) if row["_name"] == "databases"]

    def license_expiry(self):
        # type: () -> t.Optional[str]
        """Return the earliest expiry that a node reports, or None."""
        expiries = []  # type: list[str]
        for address, member in self._members.items():
            # A node that is down has its own problem, and InfluxDB Cluster has no license.
            if not member["version"] or is_open_cluster(member["version"]):
                continue
            try:
                rows = self.statistics(address, "entitlements")
            except FleetError:
                continue
            expiries += [row["values"]["licenseExpiry"] for row in rows if row["values"].get("licenseExpiry")]
        return min(expiries) if expiries else None

    def without_files(self, address, shards):
        # type: (str, list[Shard]) -> t.Optional[set[int]]
        """Return the ids of the shards that a node serves from deleted files, or None if it cannot be asked."""
        version = self._members[address.lower()]["version"]
        if not version:
            version = self.version(address)
        if not is_open_cluster(version or ""):
            # InfluxDB Enterprise documents no such request, and gets none.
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
        # type: (list[Shard], str) -> list[Shard]
        """Fill in size and error from the owners' statistics where the meta nodes report no size. Return the shards.

        They are changed in place. The state stays unknown (None).
        optional: the address of an owner that counts as down whatever its error.
        """
        sizes_by_node = {}  # type: dict[str, dict[int, int]]
        for shard in shards:
            for owner in shard["owners"]:
                if owner["size"] is not None:
                    continue
                address = owner["address"]
                if address not in sizes_by_node:
                    sizes_by_node[address] = self._shard_sizes(address, is_optional=address == optional)
                sizes = sizes_by_node[address]
                owner["size"] = sizes.get(shard["id"]) or 0
                if shard["id"] not in sizes and not owner["error"]:
                    owner["error"] = "not found"
        return shards

    def _shard_sizes(self, address, is_optional):
        # type: (str, bool) -> dict[int, int]
        """Return the bytes of a node's shards by id."""
        try:
            rows = self.statistics(address, "shard")
        except FleetError as error:
            if error.facts["reason"] != "unreachable" and not is_optional:
                raise
            # A node that is down has no shards, which is also how later meta nodes report it.
            return {}
        return {int(row["tags"]["id"]): row["values"].get("diskBytes", 0) for row in rows}

    def statistics(self, address, name):
        # type: (str, str) -> list[dict[str, t.Any]]
        """Return tags and values of one kind of statistics."""
        # Unlike SHOW STATS, this works before a node has joined and has users.
        response = self._get(address, "/debug/vars")
        if response.status_code != 200:
            reason = "credentials" if response.status_code in LOGIN_REFUSED else "server"
            message = "{0}/debug/vars returned status {1}".format(self.url(address), response.status_code)
            raise FleetError(message, reason=reason)
        with connection.parsing(address, "GET /debug/vars", "InfluxDB statistics", "check data_nodes"):
            variables = json.loads(to_text(response.content))
            rows = [row for row in variables.values() if isinstance(row, dict) and "name" in row]
            if not rows:
                raise ValueError("no statistics")
            return [row for row in rows if row["name"] == name]

    def _get(self, address, path):
        # type: (str, str) -> t.Any
        """Send a GET request to a node's HTTP API, and return the response whatever its status."""
        return _get(self._target(address), path)

    def _cluster_port(self, address):
        # type: (str) -> Params
        """Return the connection parameters for a node's cluster port."""
        return dict(self._target(address), port=_port_of(address))

    def _target(self, address):
        # type: (str) -> Params
        """Return the connection parameters for a node's HTTP API: from the option data_nodes, else the metadata."""
        member = self._members.get(address.lower())
        port = self._http_ports.get(address.lower(), HTTP_PORT)
        if member:
            port = _port_of(member["http_address"])
            ssl = member["https"]
        elif self._members:
            # A new node is assumed to use the members' scheme.
            ssl = any(other["https"] for other in self._members.values())
        else:
            ssl = self._params["ssl"]
        host, _colon, _port = address.rpartition(":")
        password = self._params.get("data_password") or self._params["password"]
        target = dict(self._params, host=host, port=port, ssl=ssl, password=password)

        endpoint = self._endpoints.get(address.lower(), {})
        for option, value in endpoint.items():
            if value is not None:
                target[option] = value
        return target


def _anonymous_probe(target):
    # type: (Params) -> Params
    return dict(target, username=None, timeout=min(target["timeout"], PROBE_TIMEOUT))


def _get(target, path):
    # type: (Params, str) -> t.Any
    url = connection.base_url(target)
    with contextlib.closing(open_session(target, SERVER)) as http, session.request_errors(url, SERVER):
        if target["username"]:
            http.auth = (to_bytes(target["username"]), to_bytes(target["password"] or ""))
        verify = session.verification(target)
        return http.request("GET", url + path, verify=verify, timeout=target["timeout"], allow_redirects=False)


def _port_of(address):
    # type: (str) -> int
    _host, _colon, port = address.rpartition(":")
    return int(port)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""HTTP client for a meta node of InfluxDB Enterprise or InfluxDB Cluster."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import hashlib
import hmac
import json
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection
from ..._http import session as http_session
from ..._http.client import StdlibSession
from ..._release import canonical
from .transport import open_session

HTTP_PORT = 8091
SERVER = "a meta node of InfluxDB Enterprise or InfluxDB Cluster"
TOKEN_LIFE = 60
"""Token lifetime in seconds, as in influxd-ctl."""
LOCAL_TIMEOUT = 60
"""Seconds. A meta node queries every data node before it lists the shards."""
NO_TIME = "0001-01-01T00:00:00Z"
"""What Go writes for a time that is not set."""


def spec(**options):
    # type: (t.Any) -> dict[str, t.Any]
    """Return the arguments of AnsibleModule for a module that queries the meta nodes; options are its own."""
    common = dict(connection.arguments(HTTP_PORT), shared_secret={"type": "str", "no_log": True})
    # meta_nodes replaces it.
    del common["host"]
    nodes = dict(connection.SERVERS, default=[{"host": "localhost"}])
    return {
        "argument_spec": dict(common, meta_nodes=nodes, **options),
        "mutually_exclusive": [["password", "shared_secret"]],
        "required_by": {"password": ["username"], "shared_secret": ["username"]},
    }


class MetaNode(object):
    """A client of one meta node. session is a requests session."""

    _version = None  # type: t.Optional[str]
    """The version header of the latest response."""

    def __init__(self, params, session=None, clock=time.time):
        # type: (dict[str, t.Any], t.Any, t.Any) -> None
        self.url = connection.base_url(params)
        self._params = params
        self._clock = clock
        self._session = session or open_session(params, SERVER)
        self._session.verify = http_session.verification(params)
        if params["username"] and not params["shared_secret"]:
            # As bytes, because requests would send text as Latin-1.
            self._session.auth = (to_bytes(params["username"]), to_bytes(params["password"] or ""))

    def status(self):
        # type: () -> dict[str, t.Any]
        """Return the node's version, and the Raft addresses of itself, its leader (or None) and its peers."""
        with self._parsing("/status"):
            status = self._get("/status")
            return {
                "raft_address": status["raftAddr"],
                "leader": status["leader"] or None,
                "peers": sorted(status["peers"] or []),
                "version": _version(self._version),
            }

    def identify(self):
        # type: () -> dict[str, t.Any]
        """Return the address that the node gives itself, and the Raft address of its leader or ""."""
        with self._parsing("/status"):
            status = self._get("/status")
            return {"address": status["httpAddr"], "leader": status["leader"]}

    def members(self):
        # type: () -> list[dict[str, t.Any]]
        """Return meta and data nodes by id. Without a quorum the list is empty, so query the leader."""
        with self._parsing("/show-cluster"):
            listing = self._get("/show-cluster")
            members = []
            for row in listing["meta"] or []:
                members.append(_member("meta", row, address=row["addr"], http_address=row["addr"]))
            for row in listing["data"] or []:
                members.append(_member("data", row, address=row["tcpAddr"], http_address=row["httpAddr"]))
            return sorted(members, key=lambda member: member["id"] or 0)

    def shards(self):
        # type: () -> list[dict[str, t.Any]]
        """Return all shards by id, with the state of each replica."""
        with self._parsing("/show-shards"):
            rows = self._get("/show-shards?verbose=true") or []
            shards = [_shard(row) for row in rows]
            return sorted(shards, key=lambda shard: shard["id"])

    def _get(self, path):
        # type: (str) -> t.Any
        return json.loads(self._send("GET", path, None))

    def _send(self, method, path, form):
        # type: (str, str, t.Optional[dict[str, str]]) -> str
        """Return the body of a successful response."""
        code, text = self._exchange(method, path, form)
        if code not in (200, 204):
            raise self._http_error(method + " " + path, code, text)
        return text

    def _exchange(self, method, path, form):
        # type: (str, str, t.Optional[dict[str, str]]) -> tuple[int, str]
        """Return the status and body of the response."""
        with http_session.request_errors(self.url, SERVER):
            response = self._session.request(
                method,
                self.url + path,
                data=form,
                headers=self._token(),
                timeout=self._params["timeout"],
                allow_redirects=False,
            )
        self._version = response.headers.get("X-Influxdb-Version")
        return response.status_code, to_text(response.content, errors="surrogate_or_replace")

    def _token(self):
        # type: () -> dict[str, str]
        """Return the JWT header if a shared secret is set."""
        if not self._params["shared_secret"]:
            return {}
        expires = self._clock() + TOKEN_LIFE
        return {"Authorization": "Bearer " + token(self._params["username"], self._params["shared_secret"], expires)}

    def _http_error(self, request, code, text):
        # type: (str, int, str) -> FleetError
        message = "{0} returned {1} for {2}: {3}".format(self.url, code, request, connection.error_text(text))
        if code in (401, 403):
            remedy = "set username, and password or shared_secret (the meta nodes' shared-secret, not their internal-shared-secret)"
            return FleetError(message, "valid credentials", remedy, reason="credentials")
        return FleetError(message, "a successful response", "see the log of the meta node", reason="server")

    def _parsing(self, path):
        # type: (str) -> t.Any
        """Return a context in which a response of the wrong shape raises FleetError."""
        remedy = "check that host and port are those of a meta node, not of a data node"
        return connection.parsing(self.url, "GET " + path, "JSON of a meta node", remedy)


def local_meta_node(params):
    # type: (dict[str, t.Any]) -> MetaNode
    """Return a read-only client without credentials that needs only the standard library."""
    params = dict(params, ca_path=None, username=None, shared_secret=None, timeout=LOCAL_TIMEOUT)
    return MetaNode(params, StdlibSession(params, SERVER))


def token(user, secret, expires):
    # type: (str, str, float) -> str
    """Return a JSON Web Token signed with the shared secret (HS256). expires: seconds since 1970."""
    header = {"alg": "HS256", "typ": "JWT"}
    claims = {"username": to_text(user), "exp": int(expires)}
    signed = _token_part(header) + b"." + _token_part(claims)
    signature = hmac.new(to_bytes(secret), signed, hashlib.sha256).digest()
    return to_native(signed + b"." + _base64url(signature))


def _token_part(fields):
    # type: (dict[str, t.Any]) -> bytes
    return _base64url(to_bytes(json.dumps(fields, sort_keys=True)))


def _base64url(data):
    # type: (bytes) -> bytes
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def _member(kind, row, address, http_address):
    # type: (str, dict[str, t.Any], str, str) -> dict[str, t.Any]
    """Convert a row of /show-cluster. address: what influxd-ctl calls the member."""
    # Early versions of InfluxDB Enterprise document no id for meta nodes.
    has_id = kind == "data" or "id" in row
    return {
        "id": int(row["id"]) if has_id else None,
        "kind": kind,
        "address": address,
        "http_address": http_address,
        "https": row.get("httpScheme") == "https",
        "tcp_address": row["tcpAddr"],
        # The version comes by gossip, and is blank for a while after a start.
        "version": _version(row.get("version")),
    }


def _shard(row):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Convert a row of /show-shards."""
    return {
        "id": int(row["id"]),
        "database": row["database"],
        "retention_policy": row["retention-policy"],
        "replicas": row["replica-n"],
        "group": int(row["shard-group-id"]),
        "start": row["start-time"],
        "end": row["end-time"],
        "expires": _time(row.get("expire-time")),
        "truncated": _time(row.get("truncated-at")),
        "owners": _owners(row.get("owners") or []),
    }


def _owners(rows):
    # type: (list[dict[str, t.Any]]) -> list[dict[str, t.Any]]
    """Convert the owners of a shard, and sort them by id."""
    owners = [_owner(row) for row in rows]
    return sorted(owners, key=lambda owner: owner["id"])


def _owner(row):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Convert one owner. Early versions of InfluxDB Enterprise report only id and address; the rest is None then."""
    return {
        "id": int(row["id"]),
        "address": row["tcpAddr"],
        "state": row.get("state") or None,
        "modified": _time(row.get("last-modified")),
        "size": row.get("size"),
        "error": _error(row.get("err")),
    }


def _error(reported):
    # type: (t.Any) -> t.Optional[str]
    """Return an owner's error as text, or None if it has none."""
    if reported is None or reported == "":
        return None
    if isinstance(reported, type(u"")):
        return reported
    # Go writes most error values as {}.
    return "an error without a message ({0})".format(json.dumps(reported, sort_keys=True))


def _version(text):
    # type: (t.Optional[str]) -> t.Optional[str]
    """Return a reported version in its usual spelling, or None if it is blank or unknown."""
    if not text or text == "unknown":
        return None
    return canonical(text)


def _time(text):
    # type: (t.Optional[str]) -> t.Optional[str]
    """Return a reported time, or None if it is not set."""
    if not text or text == NO_TIME:
        return None
    return text

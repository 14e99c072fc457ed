# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates users in InfluxDB Cluster with the password hashes of a standalone server.

POST /execute is the internal call with which its data nodes change metadata. It is sent only if every version that the
members report is one of InfluxDB Cluster, so InfluxDB Enterprise never gets it.

A user that the cluster has already is left as it is, whatever its hash. A new one counts as created only once the
cluster lists it with the server's hash. Whether a user is an administrator is copied, but its grants are not.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import os
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host.paths import os_path
from ..._http import connection
from ..._http.client import HttpClient
from ..._version_rules.influxdb_clustered import CLUSTER_VERSION_PATTERN
from ..formats import meta_file as metastore
from ..formats import protobuf
from .leader import find_leader
from .meta import SERVER, MetaNode

# From services/meta/internal/meta.proto: the fields of Command, a command type, and the fields of CreateUserCommand.
TYPE_FIELD = 1
CREATE_USER_FIELD = 113
CREATE_USER = 13
NAME_FIELD = 1
HASH_FIELD = 2
ADMIN_FIELD = 3

OPEN_VERSION = re.compile(CLUSTER_VERSION_PATTERN)
"""Matches a version of InfluxDB Cluster. In one of InfluxDB Enterprise, both numbers have the same minor version."""


class UserApi(MetaNode):
    """A meta node client that needs only the standard library, so that the hashes never pass the controller."""

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        # MetaNode's own constructor would make a session of requests.
        self.url = connection.base_url(params)
        self._params = params
        self._clock = time.time

    def _exchange(self, method, path, form):
        # type: (str, str, t.Any) -> tuple[int, str]
        with contextlib.closing(HttpClient(self._params, SERVER)) as http:
            reply = http.send(method, path, form, self._token())
        return reply.code, reply.text

    def takes_hashes(self):
        # type: () -> bool
        """Return whether this is an InfluxDB Cluster that lists its users."""
        versions = [member["version"] for member in self.members() if member["version"]]
        if not versions or not all(OPEN_VERSION.match(version) for version in versions):
            return False
        code, _text = self._exchange("GET", "/user", None)
        return code != 404

    def users(self):
        # type: () -> dict[str, bytes]
        """Return the password hash of each user."""
        with self._parsing("/user"):
            listed = json.loads(self._send("GET", "/user", None)).get("users") or ()
            return {to_native(user["name"]): to_bytes(user.get("hash", "")) for user in listed}

    def create(self, name, hashed, is_admin):
        # type: (str, str, bool) -> None
        """Request a new user. The response is ignored, so the caller must read the users again."""
        user = protobuf.encode(NAME_FIELD, to_bytes(name))
        user += protobuf.encode(HASH_FIELD, to_bytes(hashed))
        user += protobuf.encode(ADMIN_FIELD, int(is_admin))
        command = protobuf.encode(TYPE_FIELD, CREATE_USER) + protobuf.encode(CREATE_USER_FIELD, user)
        self._exchange("POST", "/execute", command)


def copy_users(params, check_mode, connect=UserApi):
    # type: (dict[str, t.Any], bool, t.Any) -> dict[str, t.Any]
    """Return the result of influxdb_cluster_users."""
    content = metastore.content_of(os.path.join(os_path(params["meta_dir"]), "meta.db"))
    stored = {user["name"]: user for user in metastore.parse_metastore(content)["users"]}
    wanted = set(stored if params["users"] is None else params["users"])
    unknown = sorted(wanted.difference(stored))
    if unknown:
        message = "The server has no user {0}".format(name_list(unknown))
        raise FleetError(message, remedy="correct users", reason="source")

    leader = find_leader(params, connect).client
    if not leader.takes_hashes():
        return {"changed": False, "supported": False, "created": [], "identical": []}

    existing = leader.users()
    hashes = metastore.password_hashes(content)
    missing = sorted(wanted.difference(existing))
    identical = sorted(name for name in stored if existing.get(name) == to_bytes(hashes[name]))
    if not check_mode:
        try:
            for name in missing:
                leader.create(name, hashes[name], stored[name]["admin"])
            created = leader.users()
        except FleetError as error:
            error.facts["changed"] = bool(missing)
            raise
        failed = [name for name in missing if created.get(name) != to_bytes(hashes[name])]
        if failed:
            message = "{0} did not create {1} with the server's password hash".format(leader.url, name_list(failed))
            remedy = "see its log, drop any such user there, and run again"
            raise FleetError(message, remedy=remedy, reason="server", changed=created != existing)
    return {"changed": bool(missing), "supported": True, "created": missing, "identical": identical}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates users in InfluxDB Cluster with the password hashes of a standalone server.

POST /execute is the internal call with which its data nodes change metadata. InfluxDB Enterprise is never sent it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import os
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..._errors import FleetError, name_list
from ..._host.paths import os_path
from ..._http import connection
from ..._http.client import HttpClient
from ..formats import meta_file as metastore
from .cluster import find_leader
from .meta import SERVER, MetaNode

try:
    from typing import Any, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

CREATE_USER, CREATE_USER_EXTENSION = 13, 113
"""From services/meta/internal/meta.proto."""
OPEN_VERSION = re.compile(r"1\.8\.\d+-c1\.[0-7]\.")
"""In a version of InfluxDB Enterprise, both numbers have the same minor version."""


class UserApi(MetaNode):
    """A meta node client that needs only the standard library, so that the hashes never pass through the controller."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self.url, self._params, self._clock = connection.base_url(params), params, time.time

    def _exchange(self, method, path, form):
        # type: (str, str, Any) -> Tuple[int, str]
        with contextlib.closing(HttpClient(self._params, SERVER)) as http:
            reply = http.send(method, path, form, self._token())
        return reply.code, reply.text

    def takes_hashes(self):
        # type: () -> bool
        versions = [member["version"] for member in self.members() if member["version"]]
        return (
            bool(versions)
            and all(OPEN_VERSION.match(one) for one in versions)
            and self._exchange("GET", "/user", None)[0] != 404
        )

    def users(self):
        # type: () -> Dict[str, bytes]
        """Return the password hash of each user."""
        with self._understood("/user"):
            listed = json.loads(self._send("GET", "/user", None)).get("users") or ()
            return {to_native(user["name"]): to_bytes(user.get("hash", "")) for user in listed}

    def create(self, name, hashed, is_admin):
        # type: (str, str, bool) -> None
        user = (
            metastore.encode(1, to_bytes(name))
            + metastore.encode(2, to_bytes(hashed))
            + metastore.encode(3, int(is_admin))
        )
        self._exchange(
            "POST", "/execute", metastore.encode(1, CREATE_USER) + metastore.encode(CREATE_USER_EXTENSION, user)
        )


def copy_users(params, check_mode, connect=UserApi):
    # type: (Dict[str, Any], bool, Any) -> Dict[str, Any]
    """Return the result of influxdb_cluster_users."""
    content = metastore.content_of(os.path.join(os_path(params["meta_dir"]), "meta.db"))
    stored = {user["name"]: user for user in metastore.parse_metastore(content)["users"]}
    wanted = set(stored if params["users"] is None else params["users"])
    if wanted - set(stored):
        raise FleetError(
            "The server has no user {0}".format(name_list(sorted(wanted - set(stored)))),
            remedy="correct users",
            reason="source",
        )
    leader = find_leader(params, connect)[0]
    if not leader.takes_hashes():
        return {"changed": False, "supported": False, "created": [], "identical": []}
    existing, hashes = leader.users(), metastore.password_hashes(content)
    missing = sorted(wanted.difference(existing))
    identical = sorted(name for name in stored if existing.get(name) == to_bytes(hashes[name]))
    if not check_mode:
        for name in missing:
            leader.create(name, hashes[name], stored[name]["admin"])
        created = leader.users()
        failed = [name for name in missing if created.get(name) != to_bytes(hashes[name])]
        if failed:
            message = "{0} did not create {1} with the server's password hash".format(leader.url, name_list(failed))
            raise FleetError(message, remedy="see its log, drop any such user there, and run again", reason="server")
    return {"changed": bool(missing), "supported": True, "created": missing, "identical": identical}

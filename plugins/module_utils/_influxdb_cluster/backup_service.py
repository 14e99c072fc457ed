# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a data node whether it can back up a shard, which shows that the shard's files are on its disk.

A running server keeps serving deleted files, and reports their size. A backup starts with a hard link to each file, and fails without one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import socket

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection, routing

try:
    from typing import Any, Dict, List, Optional, Set  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVICE, SHARD_BACKUP, DATABASE_INFO = 3, 0, 3
"""The first byte on the cluster port selects the service, and the second the request, as for influxd backup."""
NO_FILE = "2200-01-01T00:00:00Z"
"""A backup of the files modified since then is an empty archive."""
CONNECT_TIMEOUT = 5


class BackupService(object):
    """target: the connection parameters of a data node, with its cluster port."""

    def __init__(self, target):
        # type: (Found) -> None
        self._target = target

    def without_files(self, shards):
        # type: (List[Found]) -> Optional[Set[int]]
        """Return the ids of the shards that the node serves without their files, or None if it cannot be asked.

        The cluster port has its own TLS setting, which no API shows. Neither request holds a secret.
        """
        for tls in (self._target["ssl"], not self._target["ssl"]):
            try:
                listed = {path for name in {shard["database"] for shard in shards} for path in self._paths(name, tls)}
                if all(u"{database}/{retention_policy}/{id}".format(**shard) in listed for shard in shards):
                    return {shard["id"] for shard in shards if not self._backs_up(shard, tls)}
            except (EnvironmentError, ValueError):
                continue
        return None

    def _paths(self, database, tls):
        # type: (str, bool) -> List[str]
        return json.loads(to_text(self._request(DATABASE_INFO, tls, BackupDatabase=database))).get("Paths") or []

    def _backs_up(self, shard, tls):
        # type: (Found, bool) -> bool
        """The server closes the connection on an error. One attempt can fail while it wakes an idle shard."""
        return any(self._request(SHARD_BACKUP, tls, ShardID=shard["id"], Since=NO_FILE) for _attempt in range(2))

    def _request(self, kind, tls, **fields):
        # type: (int, bool, Any) -> bytes
        host = self._target["host"].strip("[]")
        with contextlib.closing(connect(self._target)) as plain:
            context = connection.tls_context(self._target["validate_certs"], self._target["ca_path"]) if tls else None
            with contextlib.closing(context.wrap_socket(plain, server_hostname=host) if context else plain) as channel:
                channel.settimeout(self._target["timeout"])
                channel.sendall(bytes(bytearray([SERVICE, kind])) + to_bytes(json.dumps(dict(fields, Type=kind))) + b"\n")
                return b"".join(iter(lambda: channel.recv(65536), b""))


def connect(target):
    # type: (Found) -> Any
    """Return a socket, through SSH if the controller needs that."""
    host, port = target["host"].strip("[]"), target["port"]
    return routing.connect(host, port, CONNECT_TIMEOUT) if routing.current() else socket.create_connection((host, port), CONNECT_TIMEOUT)

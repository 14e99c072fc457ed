# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service on a data node's cluster port that backs up and restores shards, for influxd backup and influxd restore.

A running server keeps serving deleted files, and reports their size. A backup starts with a hard link to each file, and fails without one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import socket
import struct
import tarfile

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ..._http import connection, routing

try:
    from typing import Any, Dict, Generator, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVICE, SHARD_BACKUP, DATABASE_INFO, SHARD_RESTORE = 3, 0, 3, 7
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
                listed = {path for name in {shard["database"] for shard in shards} for path in self.paths(name, tls)}
                if all(u"{database}/{retention_policy}/{id}".format(**shard) in listed for shard in shards):
                    return {shard["id"] for shard in shards if not self._backs_up(shard, tls)}
            except (EnvironmentError, ValueError):
                continue
        return None

    def paths(self, database, tls):
        # type: (str, bool) -> List[str]
        return json.loads(to_text(self.listing(database, tls))).get("Paths") or []

    def listing(self, database, tls):
        # type: (str, bool) -> bytes
        """The response is empty if the database does not exist."""
        return self._request(DATABASE_INFO, tls, BackupDatabase=database)

    def _backs_up(self, shard, tls):
        # type: (Found, bool) -> bool
        """The server closes the connection on an error. One attempt can fail while it wakes an idle shard."""
        return any(self._request(SHARD_BACKUP, tls, ShardID=shard["id"], Since=NO_FILE) for _attempt in range(2))

    def files(self, shard, tls):
        # type: (int, bool) -> Generator[Tuple[str, Any], None, None]
        """Yield the name and a stream for each file of a shard. The server first writes its cache to a file."""
        with self._channel(SHARD_BACKUP, tls, _message(SHARD_BACKUP, ShardID=shard)) as channel:
            stream = channel.makefile("rb")
            with contextlib.closing(stream), tarfile.open(fileobj=stream, mode="r|", bufsize=1 << 18) as archive:
                for member in archive:
                    if member.isfile():
                        yield member.name.rpartition("/")[2], archive.extractfile(member)

    @contextlib.contextmanager
    def restoring(self, shard, tls):
        # type: (int, bool) -> Iterator[Any]
        """Yield a socket for a tar archive. The server reports no outcome: it closes the connection once the shard is open again."""
        with self._channel(SHARD_RESTORE, tls, struct.pack(">Q", shard)) as channel:
            yield channel
            channel.recv(1)

    def _request(self, kind, tls, **fields):
        # type: (int, bool, Any) -> bytes
        with self._channel(kind, tls, _message(kind, **fields)) as channel:
            return b"".join(iter(lambda: channel.recv(65536), b""))

    @contextlib.contextmanager
    def _channel(self, kind, tls, message):
        # type: (int, bool, bytes) -> Iterator[Any]
        host = self._target["host"].strip("[]")
        with contextlib.closing(connect(self._target)) as plain:
            context = connection.tls_context(self._target["validate_certs"], self._target["ca_path"]) if tls else None
            if tls and not context:
                raise ValueError("this Python has no TLS contexts")
            with contextlib.closing(context.wrap_socket(plain, server_hostname=host) if context else plain) as channel:
                channel.settimeout(self._target["timeout"])
                channel.sendall(bytes(bytearray([SERVICE, kind])) + message)
                yield channel


def _message(kind, **fields):
    # type: (int, Any) -> bytes
    return to_bytes(json.dumps(dict(fields, Type=kind))) + b"\n"


def connect(target):
    # type: (Found) -> Any
    """Return a socket, through SSH if the controller needs that."""
    host, port = target["host"].strip("[]"), target["port"]
    return (
        routing.connect(host, port, CONNECT_TIMEOUT)
        if routing.current()
        else socket.create_connection((host, port), CONNECT_TIMEOUT)
    )

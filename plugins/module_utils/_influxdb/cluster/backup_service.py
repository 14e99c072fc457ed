# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client of the service on a data node's cluster port that influxd backup and influxd restore use.

It also reveals deleted files. A running server keeps serving those, and reports their size. But a backup starts with a
hard link to each file, and fails without one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import socket
import struct
import tarfile

from ansible.module_utils.common.text.converters import to_bytes, to_text

from ... import _annotations as t  # noqa: F401
from ..._http import connection, routing

# The first byte on the cluster port selects the service, and the second the request, as for influxd backup.
SERVICE = 3
SHARD_BACKUP = 0
DATABASE_INFO = 3
SHARD_RESTORE = 7

NO_FILE = "2200-01-01T00:00:00Z"
"""A backup of the files modified since then is an empty archive."""
BACKUP_ATTEMPTS = 2
"""One attempt can fail while the server wakes an idle shard."""
CONNECT_TIMEOUT = 5
RECEIVE_BYTES = 65536
ARCHIVE_BUFFER_BYTES = 1 << 18


class BackupService(object):
    """target: the connection parameters of a data node, with its cluster port."""

    def __init__(self, target):
        # type: (dict[str, t.Any]) -> None
        self._target = target

    def without_files(self, shards):
        # type: (list[dict[str, t.Any]]) -> t.Optional[set[int]]
        """Return the ids of the shards that the node serves without their files.

        Return None if the node cannot be asked, or does not list all of these shards.
        """
        # The cluster port has its own TLS setting, which no API shows. Neither request holds a secret.
        for tls in (self._target["ssl"], not self._target["ssl"]):
            try:
                if self._lists_all(shards, tls):
                    return {shard["id"] for shard in shards if not self._can_back_up(shard, tls)}
            except (EnvironmentError, ValueError):
                continue
        return None

    def paths(self, database, tls):
        # type: (str, bool) -> list[str]
        """Return the node's shards of a database, each as DATABASE/POLICY/ID."""
        return json.loads(to_text(self.listing(database, tls))).get("Paths") or []

    def listing(self, database, tls):
        # type: (str, bool) -> bytes
        """Return the unparsed list of a database's shards. It is empty if the database does not exist."""
        return self._request(DATABASE_INFO, tls, BackupDatabase=database)

    def _lists_all(self, shards, tls):
        # type: (list[dict[str, t.Any]], bool) -> bool
        listed = set()
        for database in {shard["database"] for shard in shards}:
            listed.update(self.paths(database, tls))
        return all(u"{database}/{retention_policy}/{id}".format(**shard) in listed for shard in shards)

    def _can_back_up(self, shard, tls):
        # type: (dict[str, t.Any], bool) -> bool
        for _attempt in range(BACKUP_ATTEMPTS):
            # On an error, the server closes the connection without sending anything.
            archive = self._request(SHARD_BACKUP, tls, ShardID=shard["id"], Since=NO_FILE)
            if archive:
                return True
        return False

    def files(self, shard, tls):
        # type: (int, bool) -> t.Generator[tuple[str, t.Any], None, None]
        """Yield the name and a stream for each file of a shard. The server first writes its cache to a file."""
        with self._channel(SHARD_BACKUP, tls, _message(SHARD_BACKUP, ShardID=shard)) as channel:
            with contextlib.closing(channel.makefile("rb")) as stream:
                with tarfile.open(fileobj=stream, mode="r|", bufsize=ARCHIVE_BUFFER_BYTES) as archive:
                    for member in archive:
                        if member.isfile():
                            _directory, _slash, name = member.name.rpartition("/")
                            yield name, archive.extractfile(member)

    @contextlib.contextmanager
    def restoring(self, shard, tls):
        # type: (int, bool) -> t.Iterator[t.Any]
        """Yield a socket that takes a tar archive of a shard's files, and then wait for the restore to end."""
        with self._channel(SHARD_RESTORE, tls, struct.pack(">Q", shard)) as channel:
            yield channel
            # The server reports no outcome: it closes the connection once the shard is open again.
            channel.recv(1)

    def _request(self, kind, tls, **fields):
        # type: (int, bool, t.Any) -> bytes
        """Send a request, and return all that the server sends before it closes the connection."""
        chunks = []  # type: list[bytes]
        with self._channel(kind, tls, _message(kind, **fields)) as channel:
            while True:
                chunk = channel.recv(RECEIVE_BYTES)
                if not chunk:
                    return b"".join(chunks)
                chunks.append(chunk)

    @contextlib.contextmanager
    def _channel(self, kind, tls, message):
        # type: (int, bool, bytes) -> t.Iterator[t.Any]
        """Yield a socket on which a request has been sent."""
        with contextlib.closing(connect(self._target)) as plain:
            channel = self._start_tls(plain) if tls else plain
            with contextlib.closing(channel):
                channel.settimeout(self._target["timeout"])
                channel.sendall(bytes(bytearray([SERVICE, kind])) + message)
                yield channel

    def _start_tls(self, plain):
        # type: (t.Any) -> t.Any
        context = connection.tls_context(self._target["validate_certs"], self._target["ca_path"])
        if not context:
            raise ValueError("this Python has no TLS contexts")
        return context.wrap_socket(plain, server_hostname=self._target["host"].strip("[]"))


def _message(kind, **fields):
    # type: (int, t.Any) -> bytes
    return to_bytes(json.dumps(dict(fields, Type=kind))) + b"\n"


def connect(target):
    # type: (dict[str, t.Any]) -> t.Any
    """Return a socket, which on the controller leads through SSH."""
    host = target["host"].strip("[]")
    if routing.current():
        # Whether the cluster port has TLS is not known in advance.
        return routing.connect(host, target["port"], CONNECT_TIMEOUT, needs_privacy=True)
    return socket.create_connection((host, target["port"]), CONNECT_TIMEOUT)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends TSM files to the owners of the target's shards, and reads them back.

Both go through the backup service of each data node: its cluster port, or the backup_port of a single server. If any
node's service cannot be used, no files are sent at all, and Replicas.obstacle says why. Data that HTTPS would protect
is never sent without TLS. A connection that breaks later raises a FleetError with the reason "unreachable".
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import os
import tarfile
import time
import zlib

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.store import native
from ..._release import is_open_cluster
from ..._version_rules.influxdb import ONLINE_RESTORE
from ..api.metadata import read_shards, version_tuple
from ..api.timestamps import parse_time
from ..cluster.backup_service import BackupService
from ..formats import pieces
from ..formats.tsm_file import CHUNK
from .extents import extent
from .nodes import Nodes, write_path  # noqa: F401 (read by type comments)
from .source import Place, Span  # noqa: F401 (read by type comments)

Shard = collections.namedtuple("Shard", ["id", "path", "owners"])
"""path: DATABASE/POLICY/ID. owners: the ids of data nodes."""
Endpoint = collections.namedtuple("Endpoint", ["address", "service", "uses_tls"])
"""The BackupService of a data node."""

SINGLE_SERVER = 0
"""Stands for the id of a server that is no data node."""
FAILURES = (EnvironmentError, ValueError, tarfile.TarError)
CREATION_SECONDS = 10
CREATION_PAUSE = 0.02
END_OF_ARCHIVE = b"\0" * 2 * tarfile.BLOCKSIZE


class Replicas(object):
    """obstacle: why the target takes no files; empty if it does."""

    def __init__(self, params, nodes, database, count_bytes, has_database=True):
        # type: (dict[str, t.Any], Nodes, str, t.Callable[[int], None], bool) -> None
        """count_bytes is called for all that is sent or read. Without the database, only the connection is tested."""
        self._has_database = has_database
        self._nodes = nodes
        self._count_bytes = count_bytes
        self._endpoints = {}  # type: dict[int, Endpoint]
        self.obstacle = ""
        try:
            for node_id, (host, port) in self._addresses(params).items():
                self._endpoints[node_id] = self._connect(dict(params, host=host, port=int(port)), database)
        except FleetError as error:
            self.obstacle = problem_of(error)

    def _addresses(self, params):
        # type: (dict[str, t.Any]) -> dict[int, tuple[str, t.Any]]
        """Return the host and port of each node's backup service, by node id."""
        version = self._nodes.diagnostics().get("Version", "")
        if is_open_cluster(version):
            data_nodes = [row for row in self._nodes.query("SHOW SERVERS") if row["_name"] == "data_nodes"]
            addresses = {}
            for row in native(data_nodes):
                host, _colon, port = row["tcp_addr"].rpartition(":")
                addresses[row["id"]] = (host, port)
            return addresses
        is_single_server = len(params["data_nodes"]) == 1
        if params["backup_port"] and is_single_server and ONLINE_RESTORE.applies_to(version_tuple(version)):
            return {SINGLE_SERVER: (params["data_nodes"][0]["host"], params["backup_port"])}
        raise FleetError("The target is neither InfluxDB Cluster nor one server from 1.5 on with backup_port")

    def _connect(self, target, database):
        # type: (dict[str, t.Any], str) -> Endpoint
        """Find out whether a node's backup service responds, and whether it uses TLS."""
        address = "{host}:{port}".format(**target)
        # The cluster port has its own TLS setting. If the API uses HTTPS, only TLS will do.
        tls_choices = [True] if target["ssl"] else [False, True]
        problems = []
        for uses_tls in tls_choices:
            try:
                if self._has_database:
                    BackupService(target).paths(database, uses_tls)
                else:
                    BackupService(target).listing(database, uses_tls)
            except FAILURES as error:
                problems.append(error)
                continue
            # A restore is silent while it indexes the series.
            timeout = target["timeout"] + target["patience"]
            return Endpoint(address, BackupService(dict(target, timeout=timeout)), uses_tls)
        with_tls = " with TLS" if target["ssl"] else ""
        raise FleetError("{0} cannot be used{1}: {2}".format(address, with_tls, problems[0]))

    def shards(self, span):
        # type: (Span) -> t.Optional[list[Shard]]
        """Return the target's shards for a span, in the order of the cluster's hash; [] if there are none yet.

        Return None if the span cannot get files: there is an obstacle, its shards are not one shard group with
        exactly its bounds, or a shard has no owner or an unknown one.
        """
        if self.obstacle:
            return None
        shards = []
        groups = set()
        for row in native(read_shards(self._nodes)):
            bounds = extent(parse_time(row["start"]), parse_time(row["end"]), row["id"])
            if Place(row["database"], row["policy"]) != span.place:
                continue
            if bounds.first > span.last or bounds.last < span.first:
                continue
            owners = self._owners(row)
            groups.add(row["group"])
            if bounds.first != span.first or bounds.last != span.last or len(groups) > 1:
                return None
            if not owners or any(owner not in self._endpoints for owner in owners):
                return None
            shards.append(Shard(row["id"], "{database}/{policy}/{id}".format(**row), owners))
        return shards

    def _owners(self, row):
        # type: (dict[str, t.Any]) -> list[int]
        """Return the owners in a row of SHOW SHARDS."""
        if SINGLE_SERVER in self._endpoints:
            return [SINGLE_SERVER]
        return [int(owner) for owner in row["owners"].split(",") if owner]

    def create(self, span):
        # type: (Span) -> t.Optional[list[Shard]]
        """Make each owner create its shard for a span, and return the shards. None if one does not in time."""
        self._write_rejected(span, b"dbfleet,time=0")
        deadline = time.time() + CREATION_SECONDS
        while time.time() < deadline:
            shards = self.shards(span)
            if shards is None:
                return None
            absent = [position for position, shard in enumerate(shards) if not self._exists(span, shard)]
            if shards and not absent:
                return shards
            for position in absent:
                self._write_rejected(span, _rejected_series_for(position, len(shards)))
            time.sleep(CREATION_PAUSE)
        return None

    def _write_rejected(self, span, series):
        # type: (Span, bytes) -> None
        """Write a point whose tag key is time. Its owners create their shard, and then reject the point."""
        self._nodes.send("POST", write_path(span.place, "all"), b"%s v=1 %d" % (series, span.last))

    def _exists(self, span, shard):
        # type: (Span, Shard) -> bool
        """Return whether every owner has created a shard."""
        for owner in shard.owners:
            with self._using(owner) as endpoint:
                paths = endpoint.service.paths(span.place.database, endpoint.uses_tls)
                if not any(to_native(path) == shard.path for path in paths):
                    return False
        return True

    def has_only(self, shard, owner, is_own):
        # type: (Shard, int, t.Callable[[str], bool]) -> bool
        """Return whether is_own holds for the name of each file of a replica. False if it cannot be backed up."""
        with self._files(shard, owner) as files:
            try:
                return all(is_own(name) for name, _stream in files)
            except tarfile.ReadError:
                return False

    def has_exactly(self, shard, owner, expected):
        # type: (Shard, int, dict[str, list[int]]) -> bool
        """Read a replica back, and return whether it has just the expected files, with their size and CRC-32."""
        checksums = {}
        with self._files(shard, owner) as files:
            try:
                for name, stream in files:
                    if name not in expected:
                        return False
                    checksums[name] = self._copy(_chunks_of(stream), [])
            except tarfile.ReadError:  # a replica that cannot be backed up lacks a file
                return False
        return checksums == expected

    def send(self, shard, named_pieces):
        # type: (Shard, list[tuple[str, pieces.Piece]]) -> dict[str, list[int]]
        """Restore pieces on all owners at once. Return the size and CRC-32 of each, by name."""
        return self._open_and_send(shard, named_pieces, shard.owners, [])

    def _open_and_send(self, shard, named_pieces, owners, channels):
        # type: (Shard, list[tuple[str, pieces.Piece]], list[int], list[tuple[int, t.Any]]) -> dict[str, list[int]]
        """Begin a restore on each of the owners, then send. channels: owner and socket of those that have begun."""
        if not owners:
            return self._send_archive(shard, named_pieces, channels)
        # The recursion nests one with statement per owner. Python 2.7 has no ExitStack.
        owner = owners[0]
        with self._using(owner) as endpoint, endpoint.service.restoring(shard.id, endpoint.uses_tls) as channel:
            return self._open_and_send(shard, named_pieces, owners[1:], channels + [(owner, channel)])

    def _send_archive(self, shard, named_pieces, channels):
        # type: (Shard, list[tuple[str, pieces.Piece]], list[tuple[int, t.Any]]) -> dict[str, list[int]]
        """Stream the pieces as a tar archive, and return their checksums."""
        checksums = {}
        for name, piece in named_pieces:
            member = tarfile.TarInfo(os.path.join(shard.path, name))
            member.size = piece.size()
            header = member.tobuf(tarfile.GNU_FORMAT, "utf-8")
            padding = b"\0" * (-member.size % tarfile.BLOCKSIZE)
            self._copy([header], channels)
            checksums[name] = self._copy(piece.content(), channels)
            self._copy([padding], channels)
        self._copy([END_OF_ARCHIVE], channels)
        return checksums

    def _copy(self, chunks, channels):
        # type: (t.Iterable[bytes], list[tuple[int, t.Any]]) -> list[int]
        """Send chunks to each channel, if there are any, and return their size and CRC-32."""
        size = 0
        crc = 0
        for chunk in chunks:
            size += len(chunk)
            crc = zlib.crc32(chunk, crc)
            if chunk:
                for owner, channel in channels:
                    with self._using(owner):
                        channel.sendall(chunk)
            self._count_bytes(len(chunk) * max(1, len(channels)))
        return [size, crc & 0xFFFFFFFF]  # Python 2.7 returns a signed CRC

    @contextlib.contextmanager
    def _files(self, shard, owner):
        # type: (Shard, int) -> t.Iterator[t.Any]
        """Back up a replica. The block gets the name and the stream of each file."""
        with self._using(owner) as endpoint:
            with contextlib.closing(endpoint.service.files(shard.id, endpoint.uses_tls)) as files:
                yield files

    @contextlib.contextmanager
    def _using(self, owner):
        # type: (int) -> t.Iterator[Endpoint]
        """Give a block an owner's endpoint, and report a failure in the block as one of that connection."""
        endpoint = self._endpoints[owner]
        try:
            yield endpoint
        except FAILURES as error:
            raise FleetError(
                "The connection to {0} for shard files failed: {1}".format(endpoint.address, error),
                remedy="check that node's log and free disk space, and run again to resume",
                reason="unreachable",
            )


def _rejected_series_for(position, shard_count):
    # type: (int, int) -> bytes
    """Return a series with the tag key time that the cluster's hash assigns to this shard of a shard group."""
    number = 0
    while True:
        series = b"dbfleet,time=%d" % number
        if pieces.fnv(series) % shard_count == position:
            return series
        number += 1


def _chunks_of(stream):
    # type: (t.Any) -> t.Iterator[bytes]
    while True:
        chunk = stream.read(CHUNK)
        if not chunk:
            return
        yield chunk

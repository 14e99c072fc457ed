# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends TSM files to the owners of the target's shards, and reads them back."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import itertools
import os
import tarfile
import time
import zlib

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError, problem_of
from ..._host.store import native
from ..._release import is_open_cluster
from ..api.metadata import read_shards, version_tuple
from ..api.timestamps import parse_time
from ..cluster.backup_service import BackupService
from ..formats import pieces
from ..formats.tsm_file import CHUNK
from .nodes import write_path
from .source import Place, extent

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Shard = collections.namedtuple("Shard", ["id", "path", "owners"])
"""path: DATABASE/POLICY/ID. owners: the ids of data nodes; a single server is 0."""

FAILURES = (EnvironmentError, ValueError, tarfile.TarError)
RESTORES_SINCE = [1, 5]
CREATION_SECONDS = 10


class Replicas(object):
    """obstacle: why the target takes no files; empty if it does. step(bytes) is called for all that is sent or read."""

    def __init__(self, params, nodes, database, step, has_database=True):
        # type: (Dict[str, Any], Any, str, Callable[[int], None], bool) -> None
        """Without the database, only the connection can be tested."""
        self._has_database = has_database
        self._nodes = nodes
        self._step = step
        self._services = {}  # type: Dict[int, Tuple[str, BackupService, bool]]
        try:
            for number, (host, port) in self._addresses(params).items():
                self._connect(number, dict(params, host=host, port=int(port)), database)
            self.obstacle = ""
        except FleetError as error:
            self.obstacle = problem_of(error)

    def _addresses(self, params):
        # type: (Dict[str, Any]) -> Dict[int, Any]
        version = self._nodes.diagnostics().get("Version", "")
        if is_open_cluster(version):
            rows = native([row for row in self._nodes.query("SHOW SERVERS") if row["_name"] == "data_nodes"])
            return {row["id"]: row["tcp_addr"].rpartition(":")[::2] for row in rows}
        if (
            params["backup_port"]
            and len(params["data_nodes"]) == 1
            and (version_tuple(version) or [0]) >= RESTORES_SINCE
        ):
            return {0: (params["data_nodes"][0]["host"], params["backup_port"])}
        raise FleetError("The target is neither InfluxDB Cluster nor one server from 1.5 on with backup_port")

    def _connect(self, number, target, database):
        # type: (int, Dict[str, Any], str) -> None
        """The cluster port has its own TLS setting. Data that HTTPS would protect is never sent without TLS."""
        address, problems = "{host}:{port}".format(**target), []
        for tls in [True] if target["ssl"] else [False, True]:
            try:
                (BackupService(target).paths if self._has_database else BackupService(target).listing)(database, tls)
            except FAILURES as error:
                problems.append(error)
                continue
            # A restore is silent while it indexes the series.
            self._services[number] = (
                address,
                BackupService(dict(target, timeout=target["timeout"] + target["patience"])),
                tls,
            )
            return
        raise FleetError(
            "{0} cannot be used{1}: {2}".format(address, " with TLS" if target["ssl"] else "", problems[0])
        )

    def shards(self, span):
        # type: (Any) -> Optional[List[Shard]]
        """Return the shards with a span's bounds, in the order of the cluster's hash. None if others overlap it, or with an obstacle."""
        if self.obstacle:
            return None
        found, groups = [], set()
        for one in native(read_shards(self._nodes)):
            first, last, _number = extent(parse_time(one["start"]), parse_time(one["end"]), one["id"])
            if Place(one["database"], one["policy"]) == span.place and first <= span.last and last >= span.first:
                owners = [0] if 0 in self._services else [int(owner) for owner in one["owners"].split(",") if owner]
                groups.add(one["group"])
                if (
                    (first, last) != (span.first, span.last)
                    or len(groups) > 1
                    or not owners
                    or set(owners) - set(self._services)
                ):
                    return None
                found.append(Shard(one["id"], "{database}/{policy}/{id}".format(**one), owners))
        return found

    def create(self, span):
        # type: (Any) -> Optional[List[Shard]]
        """Make each owner create its shard, with points that it then rejects for their tag key. None if one does not."""
        self._write_rejected(span, b"dbfleet,time=0")
        deadline = time.time() + CREATION_SECONDS
        while time.time() < deadline:
            shards = self.shards(span)
            if shards is None:
                break
            absent = [position for position, shard in enumerate(shards) if not self._exists(span, shard)]
            if shards and not absent:
                return shards
            for position in absent:
                candidates = (b"dbfleet,time=%d" % number for number in itertools.count())
                self._write_rejected(span, next(one for one in candidates if pieces.fnv(one) % len(shards) == position))
            time.sleep(0.02)
        return None

    def _write_rejected(self, span, series):
        # type: (Any, bytes) -> None
        self._nodes.send("POST", write_path(span.place, "all"), b"%s v=1 %d" % (series, span.last))

    def _exists(self, span, shard):
        # type: (Any, Shard) -> bool
        for owner in shard.owners:
            with self._using(owner) as (service, tls):
                if shard.path not in map(to_native, service.paths(span.place.database, tls)):
                    return False
        return True

    def has_only(self, shard, owner, is_own):
        # type: (Shard, int, Callable[[str], bool]) -> bool
        """Return whether a replica has no other files than some."""
        with self._files(shard, owner) as files:
            try:
                return all(is_own(name) for name, _stream in files)
            except tarfile.ReadError:
                return False

    def has_exactly(self, shard, owner, expected):
        # type: (Shard, int, Dict[str, List[int]]) -> bool
        """Read a replica back, and compare its files with their expected size and CRC-32. One that cannot be backed up lacks a file."""
        found = {}
        with self._files(shard, owner) as files:
            try:
                for name, stream in files:
                    if name not in expected:
                        return False
                    found[name] = self._checksum(iter(lambda stream=stream: stream.read(CHUNK), b""), [])  # type: ignore[misc]
            except tarfile.ReadError:
                return False
        return found == expected

    def send(self, shard, named):
        # type: (Shard, List[Tuple[str, pieces.Piece]]) -> Dict[str, List[int]]
        """Restore pieces on all owners at once. Return the size and CRC-32 of each."""
        return self._send(shard, named, shard.owners, [])

    def _send(self, shard, named, owners, outputs):
        # type: (Shard, List[Tuple[str, pieces.Piece]], List[int], List[Any]) -> Dict[str, List[int]]
        if owners:
            _address, service, tls = self._services[owners[0]]
            with self._using(owners[0]), service.restoring(shard.id, tls) as channel:
                return self._send(shard, named, owners[1:], outputs + [(owners[0], channel)])
        checksums = {}
        for name, piece in named:
            member = tarfile.TarInfo(os.path.join(shard.path, name))
            member.size = piece.size()
            self._checksum([member.tobuf(tarfile.GNU_FORMAT, "utf-8")], outputs)
            checksums[name] = self._checksum(piece.content(), outputs)
            self._checksum([b"\0" * (-member.size % tarfile.BLOCKSIZE)], outputs)
        self._checksum([b"\0" * 2 * tarfile.BLOCKSIZE], outputs)
        return checksums

    def _checksum(self, chunks, outputs):
        # type: (Any, List[Any]) -> List[int]
        """Return the size and CRC-32 of some chunks, and send them to each output."""
        size = crc = 0
        for chunk in chunks:
            size, crc = size + len(chunk), zlib.crc32(chunk, crc)
            for owner, channel in outputs if chunk else ():
                with self._using(owner):
                    channel.sendall(chunk)
            self._step(len(chunk) * max(1, len(outputs)))
        return [size, crc & 0xFFFFFFFF]

    @contextlib.contextmanager
    def _files(self, shard, owner):
        # type: (Shard, int) -> Iterator[Any]
        _address, service, tls = self._services[owner]
        with self._using(owner), contextlib.closing(service.files(shard.id, tls)) as files:
            yield files

    @contextlib.contextmanager
    def _using(self, owner):
        # type: (int) -> Iterator[Tuple[BackupService, bool]]
        address, service, tls = self._services[owner]
        try:
            yield service, tls
        except FAILURES as error:
            raise FleetError(
                "The connection to {0} for shard files failed: {1}".format(address, error),
                remedy="check that node's log and free disk space, and run again to resume",
                reason="unreachable",
            )

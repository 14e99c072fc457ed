# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads InfluxDB's .tar.gz archives, on the controller and on nodes.

Binaries are in TOP/usr/bin, in TOP (static builds) or at the root. They are selected by base name, and no member's path is ever
used as a destination.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import os
import posixpath
import re
import shutil
import struct
import tarfile
import zlib

from ... import _limits, _release
from ..._errors import FleetError

try:
    from typing import Any, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SUFFIX = ".tar.gz"
TOOLS = {"influxd": ("influx", "influx_inspect", "influx_stress", "influx_tsm"), "influxd-meta": ("influxd-ctl",)}
"""The tools that are replaced with each server. No file belongs to both, so two nodes can share a directory."""
BINARIES = tuple(TOOLS) + sum(TOOLS.values(), ())
CONFIGURATIONS = ("influxdb.conf", "influxdb-meta.conf")
ELF = b"\x7fELF"

_MACHINES = {3: "i386", 21: "ppc64el", 22: "s390x", 40: "armhf", 62: "amd64", 183: "arm64"}
_LINKED_VERSION = re.compile(br"main\.version=v?([0-9][\w.~+-]{1,60})[^\w.~+-]")
_TOP = re.compile(r"influxdb(?:-[a-z]+)?[-_]v?([0-9][^/]*)/")
_CHUNK = 1 << 20
_DAMAGED = (tarfile.TarError, EOFError, IOError, zlib.error, struct.error, TypeError, ValueError, RuntimeError)
"""Python 2.7's gzip raises TypeError on truncation; a long chain of extended headers ends in RuntimeError."""
_REMEDY = "download the Linux release archive again and compare its checksum"


def package_name(version, server):
    # type: (str, str) -> str
    """Return the product's package name for a server binary of this version."""
    if _release.is_open_cluster(version):
        return "influxdb-cluster"
    if _release.number(version) == _release.canonical(version):
        return "influxdb"
    return "influxdb-meta" if server == "influxd-meta" else "influxdb-data"


def architecture(head):
    # type: (bytes) -> str
    """Return the architecture from the first 20 bytes of an executable, or "" if it is not ELF."""
    if len(head) < 20 or not head.startswith(ELF):
        return ""
    machine = struct.unpack(">H" if head[5:6] == b"\x02" else "<H", head[18:20])[0]
    return _MACHINES.get(machine, "elf{0}".format(machine))


def describe(path):
    # type: (str) -> Dict[str, Any]
    """Validate a whole archive. Return name, version, arch, binaries (size by name) and configurations (text by name)."""
    found = {"binaries": {}, "configurations": {}}  # type: Dict[str, Any]
    servers = {}
    for name, member, stream in entries(path):
        if name in CONFIGURATIONS:
            _limits.CONFIGURATION.check("{0} in {1}".format(name, path), member.size)
            found["configurations"][name] = stream.read().decode("utf-8", "replace")
            continue
        found["binaries"][name] = member.size
        if name in TOOLS:
            servers[name] = _identify(path, member, stream)
    if not servers:
        raise FleetError("{0} contains neither influxd nor influxd-meta".format(path), remedy=_REMEDY)
    if len(set(servers.values())) > 1:
        raise FleetError(
            "influxd and influxd-meta in {0} differ in version or architecture".format(path), remedy=_REMEDY
        )
    version, arch = servers[min(servers)]
    return dict(found, name=package_name(version, min(servers)), version=version, arch=arch)


def extract(path, destinations):
    # type: (str, Dict[str, str]) -> List[str]
    """Write binaries to new files that only the owner can use. destinations maps names to paths; returns the names found."""
    written = []
    for name, _member, stream in entries(path):
        if name in destinations:
            with os.fdopen(os.open(destinations[name], os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o700), "wb") as target:
                shutil.copyfileobj(stream, target, _CHUNK)
            written.append(name)
    return written


def entries(path):
    # type: (str) -> Iterator[Tuple[str, tarfile.TarInfo, Any]]
    """Yield base name, header and content of each binary and configuration file. Every member is validated."""
    _limits.PACKAGE.check(path, os.path.getsize(path))
    seen = set()
    with gzip.open(path, "rb") as compressed:
        source = _Reader(path, compressed, _limits.METADATA)
        try:
            with tarfile.open(fileobj=source, mode="r|") as archive:  # type: ignore[call-overload]
                for count, member in enumerate(archive, 1):
                    _validate(path, member, count)
                    source.uncounted += member.size + 2 * tarfile.BLOCKSIZE
                    name = posixpath.basename(member.name)
                    if name in BINARIES + CONFIGURATIONS and member.isfile():
                        if name in seen:
                            raise FleetError("{0} contains {1} more than once".format(path, name), remedy=_REMEDY)
                        seen.add(name)
                        yield name, member, _Reader(path, archive.extractfile(member), _limits.UNPACKED)
        except _DAMAGED as error:
            raise _damaged(path, error)
        while source.read(_CHUNK):  # gzip verifies its checksum at the end
            pass


class _Reader(object):
    """Reports read errors as damage, and limits the bytes read beyond `uncounted`: tarfile keeps extended headers in memory."""

    def __init__(self, path, stream, limit):
        # type: (str, Any, _limits.Limit) -> None
        self._path = path
        self._stream = stream
        self._limit = limit
        self.uncounted = 0

    def read(self, size=None):
        # type: (Optional[int]) -> bytes
        try:
            data = self._stream.read(size)
        except _DAMAGED as error:
            raise _damaged(self._path, error)
        self.uncounted -= len(data)
        self._limit.check(self._path, -self.uncounted)
        return bytes(data)


def _damaged(path, error):
    # type: (str, Exception) -> FleetError
    return FleetError("{0} is damaged, truncated or not a .tar.gz archive ({1})".format(path, error), remedy=_REMEDY)


def _validate(path, member, count):
    # type: (str, tarfile.TarInfo, int) -> None
    _limits.FILES.check(path, count)
    _limits.UNPACKED.check(path, member.offset_data + member.size)
    link = posixpath.join(posixpath.dirname(member.name), member.linkname) if member.issym() else member.linkname
    if any(name.startswith("/") or ".." in name.split("/") for name in (member.name, posixpath.normpath(link))):
        raise FleetError(
            "The member {0!r} of {1} points outside the archive".format(member.name[:200], path), remedy=_REMEDY
        )
    if member.isdev() or member.issparse() or member.size < 0:
        raise FleetError("The member {0!r} of {1} is a special file".format(member.name[:200], path), remedy=_REMEDY)


def _identify(path, member, stream):
    # type: (str, tarfile.TarInfo, Any) -> Tuple[str, str]
    """Return version and architecture of a server binary without running it."""
    arch = architecture(stream.read(20))
    if not arch:
        raise FleetError("{0} in {1} is not a Linux executable".format(member.name, path), remedy=_REMEDY)
    top = _TOP.match(posixpath.normpath(member.name))
    for version in (_linked_version(stream), top.group(1) if top else ""):
        if _release.FORM.match(version):
            return _release.canonical(version), arch
    raise FleetError(
        "The version of {0} cannot be determined".format(path), remedy="pack the files in a directory influxdb-VERSION"
    )


def _linked_version(stream):
    # type: (Any) -> str
    """Return the version from the linker flags, which Go 1.18 and later record in a binary."""
    window = b""
    for chunk in iter(lambda: stream.read(_CHUNK), b""):
        window = window[-100:] + chunk
        match = _LINKED_VERSION.search(window)
        if match:
            return str(match.group(1).decode("ascii"))
    return ""

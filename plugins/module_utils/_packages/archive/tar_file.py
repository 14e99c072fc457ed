# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads InfluxDB's .tar.gz archives, on the controller and on nodes.

Binaries are in TOP/usr/bin, in TOP (static builds) or at the root. They are selected by base name, and no member's path
is ever used as a destination. Every read goes through the whole archive, and raises FleetError for damage, a special
file, a member that points outside, a selected name that occurs twice, or a size or count beyond the limits.

Nothing is executed. A server's version comes from the linker flags in its binary, or else from the name of TOP.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import gzip
import os
import posixpath
import re
import shutil
import struct
import tarfile
import zlib

from ... import _annotations as t  # noqa: F401
from ... import _limits, _release
from ..._errors import FleetError

SUFFIX = ".tar.gz"
TOOLS = {"influxd": ("influx", "influx_inspect", "influx_stress", "influx_tsm"), "influxd-meta": ("influxd-ctl",)}
"""The tools that are replaced with each server. No file belongs to both, so two nodes can share a directory."""
BINARIES = tuple(TOOLS) + TOOLS["influxd"] + TOOLS["influxd-meta"]
CONFIGURATIONS = ("influxdb.conf", "influxdb-meta.conf")
CHUNK = 1 << 20

ELF = b"\x7fELF"
ELF_HEAD_BYTES = 20
"""The start of an ELF header, up to the end of its machine field."""
_ELF_BYTE_ORDER = slice(5, 6)
_ELF_BIG_ENDIAN = b"\x02"
_ELF_MACHINE = slice(18, 20)

_MACHINES = {3: "i386", 21: "ppc64el", 22: "s390x", 40: "armhf", 62: "amd64", 183: "arm64"}
_LINKED_VERSION = re.compile(br"main\.version=v?([0-9][\w.~+-]{1,60})[^\w.~+-]")
_TOP = re.compile(r"influxdb(?:-[a-z]+)?[-_]v?([0-9][^/]*)/")
_OVERLAP = 100
"""Bytes of one chunk that are searched again with the next, more than a match of _LINKED_VERSION has."""
_QUOTED_NAME_LENGTH = 200
_DAMAGED = (tarfile.TarError, EOFError, IOError, zlib.error, struct.error, TypeError, ValueError, RuntimeError)
"""Python 2.7's gzip raises TypeError on truncation; a long chain of extended headers ends in RuntimeError."""
_REMEDY = "download the Linux release archive again and compare its checksum"

Entry = collections.namedtuple("Entry", ["name", "member", "content"])
"""A binary or configuration file. name: its base name; member: its TarInfo; content: a stream."""

_Build = collections.namedtuple("_Build", ["version", "arch"])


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
    if len(head) < ELF_HEAD_BYTES or not head.startswith(ELF):
        return ""
    layout = ">H" if head[_ELF_BYTE_ORDER] == _ELF_BIG_ENDIAN else "<H"
    (machine,) = struct.unpack(layout, head[_ELF_MACHINE])
    return _MACHINES.get(machine, "elf{0}".format(machine))


def describe(path):
    # type: (str) -> dict[str, t.Any]
    """Validate an archive. Return name, version, arch, binaries (size by name) and configurations (text by name)."""
    binaries = {}
    configurations = {}
    builds = {}
    for entry in entries(path):
        if entry.name in CONFIGURATIONS:
            _limits.CONFIGURATION.check("{0} in {1}".format(entry.name, path), entry.member.size)
            configurations[entry.name] = entry.content.read().decode("utf-8", "replace")
            continue
        binaries[entry.name] = entry.member.size
        is_server = entry.name in TOOLS
        if is_server:
            builds[entry.name] = _identify(path, entry)

    if not builds:
        raise FleetError("{0} contains neither influxd nor influxd-meta".format(path), remedy=_REMEDY)
    if len(set(builds.values())) > 1:
        raise FleetError(
            "influxd and influxd-meta in {0} differ in version or architecture".format(path), remedy=_REMEDY
        )
    server = "influxd" if "influxd" in builds else "influxd-meta"
    build = builds[server]
    return {
        "binaries": binaries,
        "configurations": configurations,
        "name": package_name(build.version, server),
        "version": build.version,
        "arch": build.arch,
    }


def extract(path, destinations):
    # type: (str, dict[str, str]) -> list[str]
    """Write binaries to new files that only the owner can use, and return the names that the archive has.

    destinations maps names to paths.
    """
    written = []
    for entry in entries(path):
        if entry.name in destinations:
            descriptor = os.open(destinations[entry.name], os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o700)
            with os.fdopen(descriptor, "wb") as target:
                shutil.copyfileobj(entry.content, target, CHUNK)
            written.append(entry.name)
    return written


def entries(path):
    # type: (str) -> t.Iterator[Entry]
    """Yield each binary and configuration file. Every member is validated."""
    _limits.PACKAGE.check(path, os.path.getsize(path))
    seen = set()
    with gzip.open(path, "rb") as compressed:
        # tarfile keeps extended headers in memory, so what is read beyond the members themselves is limited.
        source = _Reader(path, compressed, _limits.METADATA)
        try:
            with tarfile.open(fileobj=source, mode="r|") as archive:  # type: ignore[call-overload]
                for count, member in enumerate(archive, 1):
                    _validate(path, member, count)
                    source.allowance += member.size + 2 * tarfile.BLOCKSIZE  # with its header and padding
                    name = posixpath.basename(member.name)
                    if name not in BINARIES + CONFIGURATIONS or not member.isfile():
                        continue
                    if name in seen:
                        raise FleetError("{0} contains {1} more than once".format(path, name), remedy=_REMEDY)
                    seen.add(name)
                    yield Entry(name, member, _Reader(path, archive.extractfile(member), _limits.UNPACKED))
        except _DAMAGED as error:
            raise _damaged(path, error)
        while source.read(CHUNK):  # gzip verifies its checksum at the end
            pass


class _Reader(object):
    """A stream that reports read errors as damage, and limits the bytes that are read beyond its allowance."""

    def __init__(self, path, stream, limit):
        # type: (str, t.Any, _limits.Limit) -> None
        self._path = path
        self._stream = stream
        self._limit = limit
        self.allowance = 0

    def read(self, size=None):
        # type: (t.Optional[int]) -> bytes
        try:
            data = self._stream.read(size)
        except _DAMAGED as error:
            raise _damaged(self._path, error)
        self.allowance -= len(data)
        self._limit.check(self._path, -self.allowance)
        return bytes(data)


def _damaged(path, error):
    # type: (str, Exception) -> FleetError
    return FleetError("{0} is damaged, truncated or not a .tar.gz archive ({1})".format(path, error), remedy=_REMEDY)


def _validate(path, member, count):
    # type: (str, tarfile.TarInfo, int) -> None
    """Refuse a member that exceeds a limit, points outside the archive or is a special file. count: its position."""
    _limits.FILES.check(path, count)
    _limits.UNPACKED.check(path, member.offset_data + member.size)
    quoted_name = member.name[:_QUOTED_NAME_LENGTH]
    link_target = member.linkname
    if member.issym():  # relative to the member, whereas that of a hard link is relative to the archive
        link_target = posixpath.join(posixpath.dirname(member.name), link_target)
    if _points_outside(member.name) or _points_outside(posixpath.normpath(link_target)):
        raise FleetError("The member {0!r} of {1} points outside the archive".format(quoted_name, path), remedy=_REMEDY)
    if member.isdev() or member.issparse() or member.size < 0:
        raise FleetError("The member {0!r} of {1} is a special file".format(quoted_name, path), remedy=_REMEDY)


def _points_outside(name):
    # type: (str) -> bool
    return name.startswith("/") or ".." in name.split("/")


def _identify(path, server):
    # type: (str, Entry) -> _Build
    """Return version and architecture of a server binary without running it."""
    arch = architecture(server.content.read(ELF_HEAD_BYTES))
    if not arch:
        raise FleetError("{0} in {1} is not a Linux executable".format(server.member.name, path), remedy=_REMEDY)
    linked_version = _linked_version(server.content)
    if _release.FORM.match(linked_version):
        return _Build(_release.canonical(linked_version), arch)
    top = _TOP.match(posixpath.normpath(server.member.name))
    if top and _release.FORM.match(top.group(1)):
        return _Build(_release.canonical(top.group(1)), arch)
    raise FleetError(
        "The version of {0} cannot be determined".format(path), remedy="pack the files in a directory influxdb-VERSION"
    )


def _linked_version(stream):
    # type: (t.Any) -> str
    """Return the version from the linker flags, which Go 1.18 and later record in a binary, or ""."""
    window = b""
    chunk = stream.read(CHUNK)
    while chunk:
        window = window[-_OVERLAP:] + chunk
        match = _LINKED_VERSION.search(window)
        if match:
            return str(match.group(1).decode("ascii"))
        chunk = stream.read(CHUNK)
    return ""

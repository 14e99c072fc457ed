# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a Debian package: an ar archive of debian-binary, control.tar.* and data.tar.* (deb(5))."""

from __future__ import annotations

import gzip
import io
import lzma
import posixpath
import tarfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import IO, Any, BinaryIO

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.rebuild import RELATIONS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import canonical
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._package.model import Package, damaged

MAGIC = b"!<arch>\n"
_AR_HEADER = 60
_AR_HEADER_END = b"`\n"
_CHUNK = 1 << 20
# A tar archive ends with two blocks of zeros; tarfile takes an archive without them for complete.
_TAR_END = bytes(1024)


def read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Return what a package says of itself; digest and size are the file's."""
    members = _members(path, file, size)
    fields, listed = _control(path, file, members)
    sizes, conffiles = {}, {}
    for name, entry, stream in _walk(file, members, path, "data.tar"):
        if not entry.isdir():
            sizes[name] = entry.size
        if name in listed and stream:  # a link has no text of its own
            conffiles[name] = stream.read().decode("utf-8", "replace")
    said = fields.get("Installed-Size", "")  # KiB
    return Package(
        path=path,
        sha256=digest,
        size=size,
        manager="dpkg",
        name=_field(path, fields, "Package"),
        package_version=_field(path, fields, "Version"),
        version=canonical(_field(path, fields, "Version")),
        arch=_field(path, fields, "Architecture"),
        installed_size=int(said) * 1024 if said.isdecimal() else sum(sizes.values()),
        relations={field: fields[field] for field in RELATIONS if field in fields},
        files=tuple(sizes),
        conffiles=conffiles,
    )


# The ar archive.


@dataclass(frozen=True)
class _Member:
    name: str
    offset: int
    size: int


def _members(path: str, file: BinaryIO, size: int) -> list[_Member]:
    offset = len(MAGIC)
    members = []
    while offset < size:
        member = _member(path, file, offset, size)
        members.append(member)
        offset = member.offset + member.size + member.size % 2
    if not members or members[0].name != "debian-binary":
        raise FleetError(
            f"{path} is an ar archive, but not a Debian package", "a .deb package", "Give the package file"
        )
    return members


def _member(path: str, file: BinaryIO, offset: int, size: int) -> _Member:
    file.seek(offset)
    header = file.read(_AR_HEADER)
    length = header[48:58].strip()
    if len(header) < _AR_HEADER or header[58:] != _AR_HEADER_END or not length.isdigit():
        raise damaged(path, f"there is no header of a part at byte {offset}")
    member = _Member(header[:16].decode("ascii", "replace").strip().rstrip("/"), offset + _AR_HEADER, int(length))
    there = size - member.offset
    if member.size > there:
        raise damaged(path, f"its part {member.name} has {member.size} bytes, of which {there} are there")
    return member


class _Slice(io.RawIOBase):
    """A part of a file, as a file."""

    def __init__(self, file: BinaryIO, offset: int, size: int) -> None:
        super().__init__()
        file.seek(offset)
        self._file = file
        self._left = size

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        data = self._file.read(min(len(buffer), self._left))
        buffer[: len(data)] = data
        self._left -= len(data)
        return len(data)


# The tar archives inside.


_UNPACK: dict[str, Callable[[io.BufferedReader], io.BufferedIOBase]] = {
    "": lambda stream: stream,
    ".gz": lambda stream: gzip.GzipFile(fileobj=stream),
    ".xz": lzma.LZMAFile,
    ".lzma": lzma.LZMAFile,
}


class _Watched(io.BufferedIOBase):
    """A stream that remembers how it ended."""

    def __init__(self, stream: io.BufferedIOBase) -> None:
        super().__init__()
        self._stream = stream
        self._tail = b""

    def read(self, size: int | None = -1, /) -> bytes:
        data = self._stream.read(size)
        self._tail = (self._tail + data)[-len(_TAR_END) :]
        return data

    def drain(self) -> bytes:
        """Read what is left, which makes the unpacker compare its checksum, and return the last bytes."""
        while self.read(_CHUNK):
            pass
        return self._tail


def _walk(
    file: BinaryIO, members: list[_Member], path: str, what: str
) -> Iterator[tuple[str, tarfile.TarInfo, IO[bytes] | None]]:
    """Yield every entry of one of the tar archives, and then make sure that the archive ended as it should.

    A stream cannot be skipped: what the caller leaves unread of an entry is read here, so a cut inside of it is found.
    """
    member = next((one for one in members if posixpath.splitext(one.name)[0] == what or one.name == what), None)
    if member is None:
        raise damaged(path, f"it has no part {what}")
    stream = _Watched(_unpacked(path, file, member, member.name[len(what) :]))
    with tarfile.open(fileobj=stream, mode="r|") as archive:
        for entry in archive:
            content = archive.extractfile(entry) if entry.isreg() else None
            yield posixpath.normpath("/" + entry.name), entry, content
    if stream.drain() != _TAR_END:
        raise damaged(path, f"the archive {member.name} has no end")


def _unpacked(path: str, file: BinaryIO, member: _Member, suffix: str) -> io.BufferedIOBase:
    unpack = _UNPACK.get(suffix)
    if unpack is None:
        raise FleetError(
            f"{path} is compressed in a way that cannot be read here: {member.name}",
            "a package that is compressed with gzip or xz",
            "Give another build of the package, or pack it anew (dpkg-deb -R and dpkg-deb -Zxz -b)",
        )
    return unpack(io.BufferedReader(_Slice(file, member.offset, member.size)))


def _control(path: str, file: BinaryIO, members: list[_Member]) -> tuple[dict[str, str], list[str]]:
    """Return the fields of the control file and the paths of the configuration files."""
    texts = {"/control": "", "/conffiles": ""}
    for name, _entry, stream in _walk(file, members, path, "control.tar"):
        if name in texts and stream:
            texts[name] = stream.read().decode("utf-8", "replace")
    lines = (line.split(":", 1) for line in texts["/control"].splitlines() if ":" in line and not line[0].isspace())
    return {key: value.strip() for key, value in lines}, texts["/conffiles"].split("\n")


def _field(path: str, fields: dict[str, str], name: str) -> str:
    if not fields.get(name):
        raise damaged(path, f"its control file has no field {name}")
    return fields[name]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a Debian package: an ar archive of debian-binary, control.tar.* and data.tar.* (deb(5))."""

from __future__ import annotations

import io
import posixpath
import tarfile
from collections.abc import Container, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any, BinaryIO, NamedTuple

from ...module_utils._errors import FleetError
from ...module_utils._packages import description
from .compression import Payload
from .model import Package, damaged

MAGIC = b"!<arch>\n"
# The header of an ar member, and its fields.
_AR_HEADER = 60
_AR_NAME = slice(0, 16)
_AR_SIZE = slice(48, 58)
_AR_END = slice(58, 60)
_AR_HEADER_END = b"`\n"

_MAX_MEMBERS = 100
_METHODS = {"": "none", ".gz": "gzip", ".bz2": "bzip2", ".xz": "xz", ".lzma": "lzma", ".zst": "zstd"}
# A tar archive ends with two blocks of zeros; tarfile takes an archive without them for complete.
_TAR_END = bytes(1024)


def read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Return the package's metadata; digest and size are the file's."""
    members = _members(path, file, size)
    control_member = _archive(path, members, "control.tar")
    data_member = _archive(path, members, "data.tar")
    control = _read_control(path, file, control_member)
    try:
        fields = description.of_deb(control, partial(_read_payload, path, file, data_member))
    except ValueError as error:
        raise damaged(path, str(error)) from error
    member_names = f"{control_member.name} {data_member.name}"
    return Package(path=path, sha256=digest, size=size, deb_members=member_names, **fields)


# The ar archive.


@dataclass(frozen=True)
class _Member:
    name: str
    offset: int  # of its content
    size: int


def _members(path: str, file: BinaryIO, size: int) -> list[_Member]:
    """List the members. The first must be debian-binary."""
    offset = len(MAGIC)
    members = []
    while offset < size:
        member = _member(path, file, offset, size)
        members.append(member)
        if len(members) > _MAX_MEMBERS:
            raise damaged(path, f"it has more than {_MAX_MEMBERS} members")
        padding = member.size % 2  # every header starts at an even offset
        offset = member.offset + member.size + padding
    if not members or members[0].name != "debian-binary":
        raise FleetError(
            f"{path} is an ar archive, but not a Debian package", "a .deb package", "Give the package file"
        )
    return members


def _member(path: str, file: BinaryIO, offset: int, size: int) -> _Member:
    """Read the header at an offset, and check that the file holds the whole member."""
    file.seek(offset)
    header = file.read(_AR_HEADER)
    length = header[_AR_SIZE].strip()
    if len(header) < _AR_HEADER or header[_AR_END] != _AR_HEADER_END or not length.isdigit():
        raise damaged(path, f"there is no member header at byte {offset}")
    name = header[_AR_NAME].decode("ascii", "replace").strip().rstrip("/")
    member = _Member(name, offset + _AR_HEADER, int(length))
    present = size - member.offset
    if member.size > present:
        raise damaged(path, f"{member.name} has only {present} of {member.size} bytes")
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


class _Entry(NamedTuple):
    """A file, link or directory in a tar archive."""

    name: str  # absolute
    header: tarfile.TarInfo
    text: str | None  # None unless it is a wanted regular file


def _archive(path: str, members: list[_Member], stem: str) -> _Member:
    """Return the first member with this name, with or without the suffix of a compression."""
    for member in members:
        without_suffix, _suffix = posixpath.splitext(member.name)
        if stem in (without_suffix, member.name):
            return member
    raise damaged(path, f"it has no member {stem}")


def _walk(path: str, file: BinaryIO, member: _Member, wanted: Container[str]) -> Iterator[_Entry]:
    """Yield every entry of an archive, with the text of the wanted files, and verify the end of the archive."""
    _stem, _tar, suffix = member.name.partition(".tar")
    compressed = io.BufferedReader(_Slice(file, member.offset, member.size))
    payload = Payload(path, compressed, _METHODS.get(suffix, suffix))
    with tarfile.open(fileobj=payload, mode="r|") as archive:
        for header in archive:
            name = posixpath.normpath("/" + header.name)
            is_wanted = name in wanted
            payload.announce(name, header.size, is_configuration=is_wanted)
            content = archive.extractfile(header) if is_wanted and header.isreg() else None
            text = content.read().decode("utf-8", "replace") if content else None
            yield _Entry(name, header, text)
    if payload.drain() != _TAR_END:
        raise damaged(path, f"the archive {member.name} has no end")


def _read_payload(
    path: str, file: BinaryIO, member: _Member, wanted: Container[str]
) -> tuple[dict[str, int], dict[str, str]]:
    """Return the size of every file in an archive and the text of the wanted ones, both by path."""
    sizes = {}
    texts = {}
    for entry in _walk(path, file, member, wanted):
        if not entry.header.isdir():
            sizes[entry.name] = entry.header.size
        if entry.text is not None:
            texts[entry.name] = entry.text
    return sizes, texts


def _read_control(path: str, file: BinaryIO, member: _Member) -> dict[str, str]:
    wanted = [f"/{name}" for name in description.CONTROL_FILES]
    _sizes, texts = _read_payload(path, file, member, wanted)
    return {name: texts.get(f"/{name}", "") for name in description.CONTROL_FILES}

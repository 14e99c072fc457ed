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
from typing import Any, BinaryIO

from ...module_utils._errors import FleetError
from ...module_utils._packages.deb.rebuild import RELATIONS
from ...module_utils._release import canonical
from .compression import Payload
from .model import DEFAULTS, Package, damaged

MAGIC = b"!<arch>\n"
_AR_HEADER = 60
_AR_HEADER_END = b"`\n"
_MAX_MEMBERS = 100
_METHODS = {"": "none", ".gz": "gzip", ".bz2": "bzip2", ".xz": "xz", ".lzma": "lzma", ".zst": "zstd"}
# A tar archive ends with two blocks of zeros; tarfile takes an archive without them for complete.
_TAR_END = bytes(1024)


def read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Return the package's metadata; digest and size are the file's."""
    members = _members(path, file, size)
    control, data = (_archive(path, members, stem) for stem in ("control.tar", "data.tar"))
    fields, listed, scripts = _control(path, file, control)
    sizes, conffiles = {}, {}
    for name, entry, text in _walk(path, file, data, listed | {DEFAULTS}):
        if not entry.isdir():
            sizes[name] = entry.size
        if text is not None:
            conffiles[name] = text
    declared = fields.get("Installed-Size", "")  # KiB
    return Package(
        path=path,
        sha256=digest,
        size=size,
        manager="dpkg",
        name=_field(path, fields, "Package"),
        package_version=_field(path, fields, "Version"),
        version=canonical(_field(path, fields, "Version")),
        arch=_field(path, fields, "Architecture"),
        installed_size=int(declared) * 1024 if declared.isdecimal() else sum(sizes.values()),
        relations={field: fields[field] for field in RELATIONS if field in fields},
        files=tuple(sizes),
        conffiles={name: text for name, text in conffiles.items() if name in listed},
        defaults=conffiles.get(DEFAULTS, ""),
        scripts=scripts if DEFAULTS in conffiles else [],
        deb_members=f"{control.name} {data.name}",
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
        if len(members) > _MAX_MEMBERS:
            raise damaged(path, f"it has more than {_MAX_MEMBERS} members")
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
        raise damaged(path, f"there is no member header at byte {offset}")
    member = _Member(header[:16].decode("ascii", "replace").strip().rstrip("/"), offset + _AR_HEADER, int(length))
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


def _archive(path: str, members: list[_Member], stem: str) -> _Member:
    member = next((one for one in members if stem in (posixpath.splitext(one.name)[0], one.name)), None)
    if member is None:
        raise damaged(path, f"it has no member {stem}")
    return member


def _walk(
    path: str, file: BinaryIO, member: _Member, wanted: Container[str]
) -> Iterator[tuple[str, tarfile.TarInfo, str | None]]:
    """Yield the name and header of every entry, with the text of wanted regular files, and verify the end of the archive."""
    suffix = member.name.partition(".tar")[2]
    payload = Payload(path, io.BufferedReader(_Slice(file, member.offset, member.size)), _METHODS.get(suffix, suffix))
    with tarfile.open(fileobj=payload, mode="r|") as archive:
        for entry in archive:
            name = posixpath.normpath("/" + entry.name)
            payload.announce(name, entry.size, name in wanted)
            content = archive.extractfile(entry) if entry.isreg() and name in wanted else None
            yield name, entry, content.read().decode("utf-8", "replace") if content else None
    if payload.drain() != _TAR_END:
        raise damaged(path, f"the archive {member.name} has no end")


def _control(path: str, file: BinaryIO, member: _Member) -> tuple[dict[str, str], set[str], list[str]]:
    """Return the fields of the control file, the paths of the configuration files, and the scripts that configure."""
    texts = {"/control": "", "/conffiles": "", "/config": "", "/postinst": ""}
    texts.update({name: text for name, _entry, text in _walk(path, file, member, texts) if text})
    lines = (line.split(":", 1) for line in texts["/control"].splitlines() if ":" in line and not line[0].isspace())
    fields = {key: value.strip() for key, value in lines}
    return fields, set(texts["/conffiles"].split("\n")), [texts["/config"], texts["/postinst"]]


def _field(path: str, fields: dict[str, str], name: str) -> str:
    if not fields.get(name):
        raise damaged(path, f"its control file has no field {name}")
    return fields[name]

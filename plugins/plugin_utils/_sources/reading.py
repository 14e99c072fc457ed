# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a package file on the controller, where there may be neither dpkg nor rpm.

Every file is read to its end, so that truncation or damage is found here and not on the first node. Of an
installer, only the name and the first bytes can be checked. Any other file's format is recognized by its first bytes.
"""

from __future__ import annotations

import gzip
import hashlib
import lzma
import os
import stat
import tarfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import BinaryIO, NamedTuple

from ...module_utils import _limits
from ...module_utils._errors import FleetError
from . import archive, debian, redhat
from .installer import SUFFIX, read_installer
from .metadata_cache import load, store
from .model import DOWNLOAD_AGAIN, Package, damaged

_CHUNK = 1 << 20
_HEAD_BYTES = 512
_BOM_AND_SPACE = b"\xef\xbb\xbf \t\r\n"
_EXPECTED = "a .deb or .rpm package, or a .tar.gz archive"
_DAMAGED = (tarfile.TarError, EOFError, lzma.LZMAError, zlib.error, gzip.BadGzipFile)
_READERS = {debian.MAGIC: debian.read, redhat.MAGIC: redhat.read, archive.MAGIC: archive.read}

# What users may have downloaded instead of a package, by its first bytes.
_OTHER_KINDS = {
    b"\xfd7zXZ": "an xz file",
    b"PK\x03\x04": "a zip file",
    b"\x7fELF": "an executable",
    b"#!": "a script",
    b"<": "a web page, perhaps an error or a login page",
    b"{": "a JSON document, perhaps an error message",
}


class _Hashed(NamedTuple):
    digest: str
    size: int


def read_package(path: str, cache_dir: str | None = None) -> Package:
    """Read a package file to its end, unless cache_dir has the metadata for its digest."""
    with _opened(path) as file:
        digest, size = _hash(file)
        cached = load(cache_dir, digest) if cache_dir else None
        if cached:
            return replace(cached, path=path)
        package = _read(path, file, digest, size)
    if cache_dir:
        store(cache_dir, package)
    return package


def _read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    file.seek(0)
    if path.endswith(SUFFIX):
        return _installer(path, file, digest, size)
    head = file.read(_HEAD_BYTES)
    for magic, read in _READERS.items():
        if head.startswith(magic):
            file.seek(0)
            return read(path, file, digest, size)
    raise _not_a_package(path, head)


def _installer(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Describe an installer. Its installed size is estimated as twice the file size."""
    name = read_installer(path, file.read(4))
    return Package(
        path=path,
        sha256=digest,
        size=size,
        manager="installer",
        name="cloudant",
        package_version=f"{name.version}-{name.build}",
        version=name.version,
        arch=name.arch,
        installed_size=2 * size,
        relations={},
        files=(),
        conffiles={},
        system=name.system,
    )


def digest_of(path: str, algorithm: str = "sha256") -> str:
    """Return the hexadecimal digest of a file."""
    with _opened(path) as file:
        return _hash(file, algorithm).digest


@contextmanager
def _opened(path: str) -> Iterator[BinaryIO]:
    """Open a package; read errors become FleetError."""
    try:
        status = os.stat(path)
        if not stat.S_ISREG(status.st_mode):
            raise OSError("Not a regular file")
        _limits.PACKAGE.check(path, status.st_size)
        with open(path, "rb") as file:
            yield file
    except _DAMAGED as error:
        raise damaged(path, f"unpacking failed ({error})") from error
    except OSError as error:
        raise FleetError(
            f"{path} cannot be read: {error.strerror or error}",
            "a package file on the controller",
            "Check the path and its permissions",
        ) from error


def _hash(file: BinaryIO, algorithm: str = "sha256") -> _Hashed:
    """Read a file to its end, and return its hexadecimal digest and its size."""
    digest = hashlib.new(algorithm)
    size = 0
    while chunk := file.read(_CHUNK):
        digest.update(chunk)
        size += len(chunk)
    return _Hashed(digest.hexdigest(), size)


def _not_a_package(path: str, head: bytes) -> FleetError:
    if not head:
        return FleetError(f"{path} is empty", _EXPECTED, DOWNLOAD_AGAIN)
    return FleetError(
        f"{path} is not a package: it is {_kind_of(head)}",
        _EXPECTED,
        "Check where it came from and fetch the package itself",
    )


def _kind_of(head: bytes) -> str:
    start = head.lstrip(_BOM_AND_SPACE)
    for magic, kind in _OTHER_KINDS.items():
        if start.startswith(magic):
            return kind
    return "a file of unknown type"

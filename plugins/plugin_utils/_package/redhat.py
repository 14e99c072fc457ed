# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read an rpm package: two headers and a packed cpio archive, which the headers know the digests of."""

from __future__ import annotations

import bz2
import gzip
import hashlib
import lzma
from collections.abc import Callable, Mapping
from typing import Any, BinaryIO

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import canonical
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._package.model import Package, damaged

try:
    import zstandard
except ImportError:
    HAS_ZSTANDARD = False
else:
    HAS_ZSTANDARD = True

MAGIC = rpm_file.LEAD
_MD5 = rpm_file.SIGNATURE["MD5"][0]
_UNPACK: Mapping[str, Callable[[Any], Any]] = {
    "gzip": lambda stream: gzip.GzipFile(fileobj=stream),
    "xz": lzma.LZMAFile,
    "lzma": lzma.LZMAFile,
    "bzip2": bz2.BZ2File,
}


def read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Return what a package says of itself; digest and size are the file's."""
    try:
        signature, header, content = rpm_file.read_headers(file)
        about = rpm_file.About(header)
        archive = file.tell()
        _compare(path, signature, header, content, file)
        file.seek(archive)
        stream = _unpacked(path, file, header.get("PAYLOADCOMPRESSOR", "gzip"))
        conffiles = {
            entry.path: entry.content.read().decode("utf-8", "replace")
            for entry in rpm_file.entries(stream)
            if entry.path in about.conffiles
        }
    except (ValueError, KeyError) as error:
        raise damaged(path, str(error)) from error
    return Package(
        path=path,
        sha256=digest,
        size=size,
        manager="rpm",
        name=about.name,
        package_version=about.version,
        version=canonical(about.version),
        arch=about.arch,
        installed_size=about.installed_size,
        relations=about.relations,
        files=tuple(about.files),
        conffiles=conffiles,
    )


def _compare(
    path: str, signature: Mapping[int, Any], header: Mapping[str, Any], content: bytes, file: BinaryIO
) -> None:
    """Compare the digests that the package has of its archive. Which ones there are depends on the rpm that made it."""
    md5, sha256 = hashlib.md5(content, usedforsecurity=False), hashlib.sha256()
    for data in iter(lambda: file.read(rpm_file.CHUNK), b""):
        md5.update(data)
        sha256.update(data)
    known = [(signature.get(_MD5), md5.digest()), (header.get("PAYLOADDIGEST", [None])[0], sha256.hexdigest())]
    if any(said and said != found for said, found in known):
        raise damaged(path, "its archive has another digest than its header says")


def _unpacked(path: str, file: BinaryIO, how: str) -> Any:
    if how == "zstd" and HAS_ZSTANDARD:
        return zstandard.ZstdDecompressor().stream_reader(file)
    if how in _UNPACK:
        return _UNPACK[how](file)
    raise FleetError(
        f"{path} is compressed with {how}, which cannot be read here",
        "a package that is compressed with gzip, xz or bzip2, or the Python package zstandard for zstd",
        "Install zstandard beside ansible-core on the controller, or give another build of the package",
    )

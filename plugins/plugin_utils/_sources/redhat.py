# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read an rpm package: two headers and a compressed cpio archive."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from typing import Any, BinaryIO

from ...module_utils._packages.rpm import rpm_file
from ...module_utils._release import canonical
from .compression import Payload
from .model import DEFAULTS, Package, damaged

MAGIC = rpm_file.LEAD
_MD5 = rpm_file.SIGNATURE["MD5"][0]


def read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Return the package's metadata; digest and size are the file's."""
    try:
        signature, header, content = rpm_file.read_headers(file)
        about = rpm_file.Metadata(header)
        archive = file.tell()
        _verify_payload(path, signature, header, content, file)
        file.seek(archive)
        conffiles = _conffiles(
            Payload(path, file, header.get("PAYLOADCOMPRESSOR", "gzip")), {*about.conffiles, DEFAULTS}
        )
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
        conffiles={name: text for name, text in conffiles.items() if name in about.conffiles},
        rpm_traits=rpm_file.traits(signature, header),
        defaults=conffiles.get(DEFAULTS, ""),
    )


def _verify_payload(
    path: str, signature: Mapping[int, Any], header: Mapping[str, Any], content: bytes, file: BinaryIO
) -> None:
    """Verify the payload against the digests in the headers, which vary with the rpm version."""
    md5, sha256 = hashlib.md5(content, usedforsecurity=False), hashlib.sha256()
    for data in iter(lambda: file.read(rpm_file.CHUNK), b""):
        md5.update(data)
        sha256.update(data)
    known = [(signature.get(_MD5), md5.digest()), (header.get("PAYLOADDIGEST", [None])[0], sha256.hexdigest())]
    if any(declared and declared != found for declared, found in known):
        raise damaged(path, "the payload does not match the digest in the header")


def _conffiles(payload: Payload, paths: set[str]) -> dict[str, str]:
    """Read the whole archive and return the text of its configuration files."""
    texts = {}
    for entry in rpm_file.entries(payload):
        payload.announce(entry.path, entry.content.left, entry.path in paths)
        if entry.path in paths:
            texts[entry.path] = entry.content.read().decode("utf-8", "replace")
    return texts

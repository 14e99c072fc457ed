# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read an rpm package: two headers and a compressed cpio archive."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from functools import partial
from typing import Any, BinaryIO

from ...module_utils._packages import description
from ...module_utils._packages.rpm import rpm_file
from .compression import Payload
from .model import Package, damaged

MAGIC = rpm_file.LEAD
_MD5_TAG = rpm_file.SIGNATURE["MD5"][0]


def read(path: str, file: BinaryIO, digest: str, size: int) -> Package:
    """Return the package's metadata; digest and size are the file's."""
    try:
        signature, header, header_bytes = rpm_file.read_headers(file)
        metadata = rpm_file.Metadata(header)
        payload_offset = file.tell()
        _verify_payload(path, signature, header, header_bytes, file)
        file.seek(payload_offset)
        payload = Payload(path, file, header.get("PAYLOADCOMPRESSOR", "gzip"))
        fields = description.of_rpm(metadata, rpm_file.traits(signature, header), partial(_read_texts, payload))
    except (ValueError, KeyError) as error:
        raise damaged(path, str(error)) from error
    return Package(path=path, sha256=digest, size=size, **fields)


def _verify_payload(
    path: str, signature: Mapping[int, Any], header: Mapping[str, Any], header_bytes: bytes, file: BinaryIO
) -> None:
    """Read the payload, and verify it against those digests that the headers have. They vary with the rpm version."""
    # The MD5 covers the main header and the payload, the SHA-256 only the payload.
    md5 = hashlib.md5(header_bytes, usedforsecurity=False)
    sha256 = hashlib.sha256()
    while chunk := file.read(rpm_file.CHUNK):
        md5.update(chunk)
        sha256.update(chunk)

    declared_md5 = signature.get(_MD5_TAG)
    declared_sha256 = header["PAYLOADDIGEST"][0] if "PAYLOADDIGEST" in header else None
    md5_differs = declared_md5 and declared_md5 != md5.digest()
    sha256_differs = declared_sha256 and declared_sha256 != sha256.hexdigest()
    if md5_differs or sha256_differs:
        raise damaged(path, "the payload does not match the digest in the header")


def _read_texts(payload: Payload, paths: set[str]) -> dict[str, str]:
    """Read the whole archive, and return the text of the files with these paths."""
    texts = {}
    for entry in rpm_file.entries(payload):
        payload.announce(entry.path, entry.content.left, is_configuration=entry.path in paths)
        if entry.path in paths:
            texts[entry.path] = entry.content.read().decode("utf-8", "replace")
    return texts

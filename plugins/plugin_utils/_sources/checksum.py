# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and verifies checksums in the forms that ansible.builtin.get_url accepts."""

from __future__ import annotations

import codecs
import hashlib
import posixpath
import re
from collections.abc import Callable
from typing import NamedTuple

from ...module_utils._errors import FleetError

ALGORITHMS = ("md5", "sha1", "sha224", "sha256", "sha384", "sha512")
_GNU_LINE = re.compile(r"(?P<digest>[0-9a-fA-F]+)(?:\s+\*?(?P<name>.+))?")
_BSD_LINE = re.compile(r"[\w-]+ ?\((?P<name>.+)\) ?= (?P<digest>[0-9a-fA-F]+)")
_REMEDY = "Copy the checksum from the vendor's download page"


class Checksum(NamedTuple):
    """An expected digest, in lower case."""

    algorithm: str
    digest: str

    def verify(self, name: str, found: str) -> None:
        """Raise FleetError unless found is the expected digest."""
        if found != self.digest:
            raise FleetError(
                f"{name} has the {self.algorithm.upper().replace('SHA', 'SHA-')} {found}",
                self.digest,
                "Compare the checksum with the vendor's. If it is correct, download the package again",
            )


def parse_checksum(text: str, file_name: str, read_url: Callable[[str], bytes]) -> Checksum:
    """Parse ALGORITHM:DIGEST, ALGORITHM:URL or a bare SHA-256. file_name selects the line of a checksum file."""
    prefix, value = text.split(":", 1) if ":" in text else ("sha256", text)
    algorithm, value = prefix.strip().lower().replace("-", ""), value.strip()
    if algorithm not in ALGORITHMS:
        expected = f"ALGORITHM:DIGEST or ALGORITHM:URL, with one of {', '.join(ALGORITHMS)}"
        raise FleetError(f"The checksum algorithm {prefix!r} is not supported", expected, _REMEDY)
    length = 2 * hashlib.new(algorithm).digest_size
    if "://" in value:
        value = _listed_digest(read_url(value), file_name, length)
    line = _GNU_LINE.fullmatch(value)
    if not line or len(line["digest"]) != length:
        raise FleetError(f"{value!r} is not a valid {algorithm} checksum", f"{length} hexadecimal digits", _REMEDY)
    return Checksum(algorithm, line["digest"].lower())


def _listed_digest(content: bytes, file_name: str, length: int) -> str:
    encoding = "utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"
    lines = map(str.strip, content.decode(encoding, "replace").splitlines())
    digests = {
        entry["digest"].lower()
        for entry in (_GNU_LINE.fullmatch(line) or _BSD_LINE.fullmatch(line) for line in lines)
        if entry and len(entry["digest"]) == length and posixpath.basename(entry["name"] or file_name) == file_name
    }
    if len(digests) != 1:
        raise FleetError(f"The checksum file has {len(digests)} entries for {file_name}", "exactly one", _REMEDY)
    return digests.pop()

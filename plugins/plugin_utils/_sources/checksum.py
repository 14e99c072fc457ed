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
# The lines of a checksum file: "DIGEST  NAME" or only "DIGEST", and "ALGORITHM (NAME) = DIGEST".
_GNU_LINE = re.compile(r"(?P<digest>[0-9a-fA-F]+)(?:\s+\*?(?P<name>.+))?")
_BSD_LINE = re.compile(r"[\w-]+ ?\((?P<name>.+)\) ?= (?P<digest>[0-9a-fA-F]+)")
_REMEDY = "Copy the checksum from the vendor's download page"


class Checksum(NamedTuple):
    """An expected digest, in lower case."""

    algorithm: str
    digest: str

    def verify(self, name: str, actual: str) -> None:
        """Raise FleetError unless actual is the expected digest."""
        if actual != self.digest:
            label = self.algorithm.upper().replace("SHA", "SHA-")
            raise FleetError(
                f"{name} has the {label} {actual}",
                self.digest,
                "Compare the checksum with the vendor's. If it is correct, download the package again",
            )


def parse_checksum(text: str, file_name: str, read_url: Callable[[str], bytes]) -> Checksum:
    """Parse ALGORITHM:DIGEST, ALGORITHM:URL or a bare SHA-256. file_name selects the line of a checksum file."""
    if ":" in text:
        prefix, value = text.split(":", 1)
    else:
        prefix = "sha256"
        value = text
    algorithm = prefix.strip().lower().replace("-", "")
    if algorithm not in ALGORITHMS:
        expected = f"ALGORITHM:DIGEST or ALGORITHM:URL, with one of {', '.join(ALGORITHMS)}"
        raise FleetError(f"The checksum algorithm {prefix!r} is not supported", expected, _REMEDY)

    digits = 2 * hashlib.new(algorithm).digest_size
    value = value.strip()
    if "://" in value:
        value = _listed_digest(read_url(value), file_name, digits)
    line = _GNU_LINE.fullmatch(value)
    if not line or len(line["digest"]) != digits:
        raise FleetError(f"{value!r} is not a valid {algorithm} checksum", f"{digits} hexadecimal digits", _REMEDY)
    return Checksum(algorithm, line["digest"].lower())


def _listed_digest(content: bytes, file_name: str, digits: int) -> str:
    """Return the only digest of that length which a checksum file has for a file."""
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = content.decode("utf-16" if is_utf16 else "utf-8-sig", "replace")
    digests = set()
    for line in text.splitlines():
        entry = _GNU_LINE.fullmatch(line.strip()) or _BSD_LINE.fullmatch(line.strip())
        if not entry or len(entry["digest"]) != digits:
            continue
        # A digest without a name counts for any file.
        listed_name = entry["name"] or file_name
        if posixpath.basename(listed_name) == file_name:
            digests.add(entry["digest"].lower())
    if len(digests) != 1:
        raise FleetError(f"The checksum file has {len(digests)} entries for {file_name}", "exactly one", _REMEDY)
    return digests.pop()

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies a package's detached OpenPGP signature with gpgv, which trusts only the given key and needs no keyring of the user."""

from __future__ import annotations

import base64
import re
import subprocess
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from ...module_utils._errors import FleetError

_ARMOR = re.compile(rb"-----BEGIN PGP PUBLIC KEY BLOCK-----.*?\r?\n[ \t]*\r?\n([A-Za-z0-9+/\s]*=*)", re.DOTALL)
_PROBLEMS = {
    "BADSIG": "the package or the signature was changed",
    "NO_PUBKEY": "it was made with another key",
    "EXPKEYSIG": "it was made after its key had expired",
    "REVKEYSIG": "its key was revoked",
    "EXPSIG": "it has expired",
    "NODATA": "the file is not an OpenPGP signature",
}


class Signer(NamedTuple):
    fingerprint: str = ""
    expired: str = ""  # a message, if the key has expired since it signed


def verify(path: str, signature: bytes, key: bytes) -> Signer:
    """Return the key that signed a file. key holds public keys, binary or ASCII-armored."""
    with tempfile.TemporaryDirectory(prefix="dbfleet-") as home:
        Path(home, "key.gpg").write_bytes(b"".join(map(_decoded, _ARMOR.findall(key))) or key)
        Path(home, "signature").write_bytes(signature)
        argv = [
            "gpgv",
            "--homedir",
            home,
            "--status-fd",
            "1",
            "--keyring",
            f"{home}/key.gpg",
            "--",
            f"{home}/signature",
            path,
        ]
        try:
            result = subprocess.run(argv, capture_output=True, text=True, errors="replace", check=False)
        except FileNotFoundError:
            raise FleetError("Verifying a signature needs gpgv on the controller", remedy="Install GnuPG") from None
    status = {words[1]: words[2:] for words in map(str.split, result.stdout.splitlines()) if len(words) > 1}
    expired = _expired_since(path, result.stdout)
    problems = [text for name, text in _PROBLEMS.items() if name in status and not (name == "EXPKEYSIG" and expired)]
    remedy = "Check signature and signing_key against the vendor's, and download the package again"
    if stale := status.get("NO_PUBKEY") or status.get("EXPKEYSIG"):
        remedy = (
            f"Set signing_key to the vendor's current key file, in which the key or subkey {stale[0]} must be valid"
        )
    if result.returncode or problems or "VALIDSIG" not in status:
        raise FleetError(
            f"The signature of {path} is not valid: {problems[0] if problems else ' '.join(result.stderr.split())}",
            remedy=remedy,
        )
    return Signer(status["VALIDSIG"][-1], expired)


def _expired_since(path: str, status: str) -> str:
    """Return a message if each expired key was valid when it signed. The last KEYEXPIRED before SIG_ID is the signer's."""
    message = ""
    for one in (part for part in status.split("[GNUPG:] NEWSIG") if "[GNUPG:] EXPKEYSIG" in part):
        ends = re.findall(r"(?m)^\S+ KEYEXPIRED (\d+)", one.partition("[GNUPG:] SIG_ID")[0])
        valid = re.search(r"(?m)^\S+ VALIDSIG (\S+) (\S+) (\d+)", one)
        if not (ends and valid and int(valid[3]) < int(ends[-1])):
            return ""
        day = time.strftime("%Y-%m-%d", time.gmtime(int(ends[-1])))
        message = f"{path} has a correct signature of {valid[2]}, but its key {valid[1]} expired on {day}"
    return message


def _decoded(body: bytes) -> bytes:
    return base64.b64decode(body.partition(b"=")[0] + b"==")

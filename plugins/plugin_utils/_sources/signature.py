# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies a package's detached OpenPGP signature with gpgv.

Only the given key is trusted: gpgv runs in an empty home directory, and needs no keyring of the user. A signature
passes if gpgv succeeds, reports a valid signature, and reports none of _PROBLEMS. One exception: a key that has expired
since it signed passes with a message, and the caller decides.

No key server is asked, so a revocation is seen only if the given key file contains it. The time of signing is what the
signature itself states.
"""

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
# gpgv's status keywords that refuse a signature. The first that occurs in this table is reported.
_PROBLEMS = {
    "BADSIG": "the package or the signature was changed",
    "NO_PUBKEY": "it was made with another key",
    "EXPKEYSIG": "it was made after its key had expired",
    "REVKEYSIG": "its key was revoked",
    "EXPSIG": "it has expired",
    "NODATA": "the file is not an OpenPGP signature",
}
_KEY_EXPIRED = re.compile(r"(?m)^\S+ KEYEXPIRED (\d+)")
_VALID_SIGNATURE = re.compile(r"(?m)^\S+ VALIDSIG (?P<fingerprint>\S+) (?P<day>\S+) (?P<timestamp>\d+)")


class Signer(NamedTuple):
    """The key that signed a package. Both fields are empty if no signature was checked."""

    fingerprint: str = ""
    expired: str = ""  # a message, if the key has expired since it signed


def verify(path: str, signature: bytes, key: bytes) -> Signer:
    """Return the key that signed a file. key holds public keys, binary or ASCII-armored."""
    result = _run_gpgv(path, signature, key)
    status = _parse_status(result.stdout)
    expiry_message = _expiry_after_signing(path, result.stdout)
    problems = [keyword for keyword in _PROBLEMS if keyword in status]
    if expiry_message and "EXPKEYSIG" in problems:
        problems.remove("EXPKEYSIG")

    if result.returncode or problems or "VALIDSIG" not in status:
        cause = _PROBLEMS[problems[0]] if problems else " ".join(result.stderr.split())
        raise FleetError(f"The signature of {path} is not valid: {cause}", remedy=_remedy(status))
    # The last argument is the fingerprint of the primary key, even if a subkey signed.
    return Signer(status["VALIDSIG"][-1], expiry_message)


def _run_gpgv(path: str, signature: bytes, key: bytes) -> subprocess.CompletedProcess[str]:
    """Run gpgv with only this key. Its status lines are the standard output."""
    with tempfile.TemporaryDirectory(prefix="dbfleet-") as home:
        key_file = f"{home}/key.gpg"
        signature_file = f"{home}/signature"
        Path(key_file).write_bytes(_binary_keys(key))
        Path(signature_file).write_bytes(signature)
        argv = ["gpgv", "--homedir", home, "--status-fd", "1", "--keyring", key_file, "--", signature_file, path]
        try:
            return subprocess.run(argv, capture_output=True, text=True, errors="replace", check=False)
        except FileNotFoundError:
            raise FleetError("Verifying a signature needs gpgv on the controller", remedy="Install GnuPG") from None


def _binary_keys(key: bytes) -> bytes:
    """Decode the ASCII-armored blocks of a key file. A file without any is returned as it is."""
    decoded = b""
    for body in _ARMOR.findall(key):
        # The match can end in the "=" that starts the armor's checksum. Surplus padding does no harm.
        unpadded, _equals, _rest = body.partition(b"=")
        decoded += base64.b64decode(unpadded + b"==")
    return decoded or key


def _parse_status(output: str) -> dict[str, list[str]]:
    """Return the arguments of the lines "[GNUPG:] KEYWORD ARGUMENTS" by keyword. The last line of a keyword wins."""
    status = {}
    for line in output.splitlines():
        words = line.split()
        if len(words) > 1:
            _prefix, keyword, *arguments = words
            status[keyword] = arguments
    return status


def _remedy(status: dict[str, list[str]]) -> str:
    unusable_key = status.get("NO_PUBKEY") or status.get("EXPKEYSIG")
    if not unusable_key:
        return "Check signature and signing_key against the vendor's, and download the package again"
    key_id = unusable_key[0]
    return f"Set signing_key to the vendor's current key file, in which the key or subkey {key_id} must be valid"


def _expiry_after_signing(path: str, output: str) -> str:
    """Return a message if there are signatures of expired keys, and each key was valid when it signed; otherwise ""."""
    message = ""
    for lines_of_signature in output.split("[GNUPG:] NEWSIG"):
        if "[GNUPG:] EXPKEYSIG" not in lines_of_signature:
            continue
        before_sig_id, _sig_id, _rest = lines_of_signature.partition("[GNUPG:] SIG_ID")
        expiries = _KEY_EXPIRED.findall(before_sig_id)
        valid = _VALID_SIGNATURE.search(lines_of_signature)
        if not expiries or not valid:
            return ""
        # The last KEYEXPIRED before SIG_ID is the signer's.
        expired_at = int(expiries[-1])
        if int(valid["timestamp"]) >= expired_at:
            return ""
        expiry_day = time.strftime("%Y-%m-%d", time.gmtime(expired_at))
        message = (
            f"{path} has a correct signature of {valid['day']}, "
            f"but its key {valid['fingerprint']} expired on {expiry_day}"
        )
    return message

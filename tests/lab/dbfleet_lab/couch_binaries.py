# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download real CouchDB builds from conda-forge into the lab's cache."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

from dbfleet_lab import conda
from dbfleet_lab.cache import Cache, digest, staged

OLD, NEW = "3.2.2", "3.3.1"
BUILDS = {OLD: "h0e767db_3", NEW: "hff322b5_2"}
# The other libraries (libstdc++, OpenSSL 3, zlib, ncurses) come from the operating system.
LIBRARIES = ("libmozjs-91.so", "libicuuc.so.??", "libicui18n.so.??", "libicudata.so.??")
UNUSED = ("www", "docs", "src", "include", "couch_js", "*.o", "*.d", "*.a", "*.cmd", "*.appup", "yielding_c_fun")


def fetch(cache: Cache, version: str) -> Path:
    """Return the directory of a version: `couchdb/` is the release tree, `lib/` belongs on LD_LIBRARY_PATH."""
    final = cache.part("engines") / "couchdb" / digest([Path(__file__)])
    with cache.lock("couchdb"):
        if not final.exists():
            with staged(final) as target, tempfile.TemporaryDirectory() as scratch:
                _download(Path(scratch), target)
    return final / version


def _download(scratch: Path, target: Path) -> None:
    conda.install({f"couchdb =={version} {build}": scratch / version for version, build in BUILDS.items()})
    for version in BUILDS:
        prefix = scratch / version
        shutil.copytree(prefix / "lib/couchdb", target / version / "couchdb", ignore=shutil.ignore_patterns(*UNUSED))
        for module in (target / version).rglob("*.beam"):
            module.write_bytes(_without_debug_info(module.read_bytes()))
        (target / version / "lib").mkdir()
        for pattern in LIBRARIES:
            (library,) = (prefix / "lib").glob(pattern)
            shutil.copy(library, target / version / "lib")


def _without_debug_info(module: bytes) -> bytes:
    """Drop the debug chunk of a BEAM file. It is most of a package's size, and so of the time to install it."""
    if not module.startswith(b"FOR1"):
        return module
    body, start = b"BEAM", 12
    while start < len(module):
        size = int.from_bytes(module[start + 4 : start + 8], "big")
        end = start + 8 + size + -size % 4
        if module[start : start + 4] != b"Dbgi":
            body += module[start:end]
        start = end
    return b"FOR1" + len(body).to_bytes(4, "big") + body

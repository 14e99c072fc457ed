# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Caches package metadata by digest, because unpacking a package takes half a second."""

from __future__ import annotations

import hashlib
from contextlib import suppress
from dataclasses import asdict
from functools import cache
from pathlib import Path

from ...module_utils import _release
from ...module_utils._host.store import read_json, write_json
from ...module_utils._packages import description
from ...module_utils._packages.archive import tar_file
from ...module_utils._packages.rpm import rpm_file
from . import archive, debian, installer, model, redhat

_READERS = (_release, description, rpm_file, tar_file, archive, debian, installer, model, redhat)


def load(cache_dir: str, digest: str) -> model.Package | None:
    """Return the cached metadata for a SHA-256, or None."""
    stored = read_json(str(_entry(cache_dir, digest)))
    if not stored:
        return None
    stored["files"] = tuple(stored["files"])  # JSON has made it a list
    return model.Package(**stored)


def store(cache_dir: str, package: model.Package) -> None:
    """Cache the metadata. An unwritable cache is not an error."""
    entry = _entry(cache_dir, package.sha256)
    with suppress(OSError):
        entry.parent.mkdir(parents=True, exist_ok=True)
        write_json(str(entry), asdict(package))


def _entry(cache_dir: str, digest: str) -> Path:
    """Return the path of the cache entry."""
    return Path(cache_dir, digest, f"read-{_readers()}.json")


@cache
def _readers() -> str:
    """Return a digest of the readers' source, so that a change to them invalidates the cache."""
    sources = [Path(str(module.__file__)).read_bytes() for module in _READERS]
    return hashlib.sha256(b"".join(sources)).hexdigest()[:12]

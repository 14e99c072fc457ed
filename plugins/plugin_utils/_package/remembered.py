# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What was read of a package, for the runs to come: unpacking one takes half a second, and nothing in it changes under its digest."""

from __future__ import annotations

import hashlib
from contextlib import suppress
from dataclasses import asdict
from functools import cache
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _release
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import rebuild as deb_rebuild
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._package import debian, installer, model, redhat

_READERS = (_release, deb_rebuild, rpm_file, debian, installer, model, redhat)


def remembered(cache_dir: str, digest: str) -> model.Package | None:
    """Return what was read of the package with this SHA-256; None where that is not known, or not from these readers."""
    known = read_json(str(_note(cache_dir, digest)))
    return model.Package(**{**known, "files": tuple(known["files"])}) if known else None


def remember(cache_dir: str, package: model.Package) -> None:
    """Keep what was read, if that can be: without it, it is read again."""
    note = _note(cache_dir, package.sha256)
    with suppress(OSError):
        note.parent.mkdir(parents=True, exist_ok=True)
        write_json(str(note), asdict(package))


def _note(cache_dir: str, digest: str) -> Path:
    """Return the file beside the package itself, if that was downloaded."""
    return Path(cache_dir, digest, f"read-{_readers()}.json")


@cache
def _readers() -> str:
    """Return what changes with the code that reads packages: others may find more in them, or understand it in another way."""
    sources = [Path(str(module.__file__)).read_bytes() for module in _READERS]
    return hashlib.sha256(b"".join(sources)).hexdigest()[:12]

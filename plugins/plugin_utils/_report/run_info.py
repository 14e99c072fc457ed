# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds the controller's details to the record of a run."""

from __future__ import annotations

import contextlib
import getpass
import json
import platform
import re
from pathlib import Path

from .._records import Facts

_GALAXY_VERSION = re.compile(r"^version:\s*[\"']?([^\s\"']+)", re.MULTILINE)

RUN_ID = re.compile(r"\d{8}T\d{6}Z-\d+")


def with_defaults(run: Facts, now: float, root: Path) -> Facts:
    """Fill in a missing end time, host, user and collection version. root is the collection's directory."""
    defaults = {"ended": now, "controller": platform.node(), "user": _user(), "collection_version": _version(root)}
    completed = dict(run)
    for key, default in defaults.items():
        if run.get(key) in (None, ""):
            completed[key] = default
    return completed


def _user() -> str | None:
    try:
        return getpass.getuser()
    except (KeyError, OSError, ImportError):  # a user id without a name, as in many containers
        return None


def _version(root: Path) -> str | None:
    """Return the collection's version: an installed one has MANIFEST.json, a checkout galaxy.yml."""
    with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
        manifest = json.loads((root / "MANIFEST.json").read_text(encoding="utf-8"))
        return str(manifest["collection_info"]["version"])
    with contextlib.suppress(OSError):
        match = _GALAXY_VERSION.search((root / "galaxy.yml").read_text(encoding="utf-8"))
        if match:
            return match.group(1)
    return None

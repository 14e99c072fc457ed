# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates fleet_backup_dir and fleet_backup_name."""

from __future__ import annotations

import posixpath

from ...module_utils._errors import FleetError


def backup_directory(value: object) -> str:
    """Return fleet_backup_dir without redundant slashes, or "" if it is not set."""
    if value is None or value == "":
        return ""
    path = str(value)
    if not path.startswith("/") or ".." in path.split("/") or not path.isprintable():
        raise FleetError(f"fleet_backup_dir is {path!r}", "an absolute path on the node, without '..'")
    return posixpath.normpath("/" + path.lstrip("/"))


def backup_name(value: object) -> str:
    """Return fleet_backup_name, or "" for the newest backup."""
    name = "" if value is None else str(value).strip()
    if "/" in name or name.startswith(".") or not name.isprintable():
        raise FleetError(f"fleet_backup_name is {name!r}", "the last part of a backup's path, which is a run's id")
    return name

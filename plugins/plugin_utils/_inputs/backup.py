# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates the settings of full backups and restores."""

from __future__ import annotations

import posixpath

from ...module_utils._errors import FleetError

KEEP_RESTORED = "restored"
KEEP_NEWER = "newer"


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


def backup_host(value: object) -> str:
    """Return fleet_backup_host, or "" for the host's own backups."""
    name = "" if value is None else value
    if not isinstance(name, (str, int)) or isinstance(name, bool) or not str(name).isprintable():
        raise FleetError(f"fleet_backup_host is {value!r}", "one inventory name")
    return str(name).strip()


def restore_keep(value: object) -> str:
    """Return fleet_restore_keep, or "" if the operator has not decided."""
    choice = "" if value is None else str(value).strip()
    if choice not in ("", KEEP_RESTORED, KEEP_NEWER):
        raise FleetError(f"fleet_restore_keep is {choice!r}", f"{KEEP_RESTORED}, {KEEP_NEWER}, or no value")
    return choice

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a cleanup."""

from __future__ import annotations

from typing import TypedDict

from . import Facts, ModuleResult


class CleanupEntry(TypedDict, total=False):
    kind: str
    path: str
    bytes: int
    freed_bytes: int  # without what hard links share with live data
    reason: str  # why it is kept


class CleanupResult(ModuleResult, total=False):
    """The result of node_cleanup. In check mode, or with blockers, it describes what would be removed."""

    removed: list[CleanupEntry]
    kept: list[CleanupEntry]
    bytes: int
    freed_bytes: int
    rollback_removed: list[str]  # the ids of the changes that can no longer be rolled back
    upgrades: list[Facts]  # with rollback_removed: each product's last change, unless it was rolled back
    undo_removed: list[str]  # the backups whose restores can no longer be undone
    undo_kept: list[str]
    couchdb: Facts  # its installed version, and those of its rollbacks
    former_formats_error: str
    blockers: list[str]
    reason: str

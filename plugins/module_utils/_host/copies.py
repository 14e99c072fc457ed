# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Atomic, checksummed backups of files and directories.

keep() copies regular files, with owner and mode, into a directory that appears only once it is complete and has been
read back. Its manifest has the SHA-256 of each copy, so verify() finds later damage. The digests are those of the
copies: a file that changes while it is copied goes unnoticed. Links and empty directories are not kept.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import shutil
import stat

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .files import digest_of, remove_file
from .store import read_json, replace

MANIFEST = "copies.json"
"""Its presence marks a complete backup."""

CLEANED = "cleaned.json"
"""Marks a backup that cleanup has begun to remove. What remains of it cannot be used for a rollback."""


def regular_files(path, follow=False):
    # type: (str, bool) -> list[str]
    """Return the regular files at or below path, in order. Sockets, pipes and links are not data.

    With follow, path itself may be a link.
    """
    if os.path.islink(path) and not follow:
        return []
    if os.path.isfile(path):
        return [path]
    files = []  # type: list[str]
    if os.path.isdir(path):
        for name in sorted(os.listdir(path)):
            files += regular_files(os.path.join(path, name))
    return files


def read(dest):
    # type: (str) -> dict[str, t.Any]
    """Return a backup's manifest, or {} if the backup is incomplete."""
    return read_json(os.path.join(dest, MANIFEST))


def verify(dest):
    # type: (str) -> dict[str, t.Any]
    """Verify every file of a backup and return its manifest.

    Raises FleetError for the first missing or modified file.
    """
    manifest = read(dest)
    for entry in manifest["files"]:
        copy = os.path.join(dest, entry["copy"])
        if not os.path.isfile(copy) or digest_of(copy) != entry["sha256"]:
            remedy = "move {0} aside and run again: a new copy is taken while the node still runs the old version"
            raise FleetError(
                "The backup {0} of {1} is missing or damaged".format(copy, entry["path"]),
                "sha256 " + entry["sha256"],
                remedy.format(dest),
            )
    return manifest


def retire_attempt(directory, attempt):
    # type: (str, str) -> None
    """Rename an earlier attempt's backup if a swap used it; otherwise remove it."""
    if os.path.isdir(os.path.join(directory, "swap")):
        os.rename(directory, "{0}~{1}".format(directory, attempt))
    elif os.path.isdir(directory):
        shutil.rmtree(directory)


def keep(paths, dest, follow=False):
    # type: (list[str], str, bool) -> dict[str, t.Any]
    """Back up the regular files at or below paths to the new directory dest, and return the manifest.

    Missing paths are listed as absent. dest appears atomically, and an interrupted dest.partial is replaced. Raises
    FleetError if dest contains other files. With follow, a path that is itself a link gets its target's content.
    """
    if os.path.isdir(dest) and os.listdir(dest):
        raise FleetError(
            "{0} contains files that are not a backup".format(dest),
            "a directory that does not exist yet",
            "move it aside or name another directory",
        )
    partial = dest.rstrip("/") + ".partial"
    shutil.rmtree(partial, ignore_errors=True)
    os.makedirs(partial, 0o700)
    entries = []  # type: list[dict[str, t.Any]]
    for top in paths:
        entries += [_copy(path, partial) for path in regular_files(top, follow)]
    absent = [path for path in paths if not os.path.exists(path)]
    manifest = {"files": entries, "absent": absent}  # type: dict[str, t.Any]
    manifest_text = json.dumps(manifest, indent=1, sort_keys=True)
    replace(os.path.join(partial, MANIFEST), manifest_text.encode("ascii"), durable=True)
    verify(partial)
    # A change's directory that was cleaned offers a rollback again with the new backup.
    remove_file(os.path.join(os.path.dirname(partial), CLEANED))
    os.rename(partial, dest)
    return manifest


def _copy(path, dest):
    # type: (str, str) -> dict[str, t.Any]
    """Copy a file to its own path below dest, and return its entry in the manifest."""
    copy = os.path.join(dest, path.lstrip("/"))
    if not os.path.isdir(os.path.dirname(copy)):
        os.makedirs(os.path.dirname(copy), 0o700)
    original = os.stat(path)
    shutil.copy2(path, copy)
    os.chown(copy, original.st_uid, original.st_gid)
    return {
        "path": path,
        "copy": os.path.relpath(copy, dest),
        "sha256": digest_of(copy),
        "bytes": os.path.getsize(copy),
        "mode": "%04o" % stat.S_IMODE(original.st_mode),
        "uid": original.st_uid,
        "gid": original.st_gid,
    }

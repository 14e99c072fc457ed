# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Moves a server's directories aside and back.

A directory is only ever renamed, to PATH.dbfleet-oss and back, so nothing is copied. No file is deleted: on a rollback,
what the data node has written moves to PATH.dbfleet-newer-N. Every function can be repeated after a kill, because
the presence of PATH.dbfleet-oss shows whether the rename has happened.

A checksum covers only the names and sizes of files, so it does not show a change of their content.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._host import files, links, procfs

PARTS = ("meta_dir", "data_dir", "wal_dir", "handoff_dir")
SAVED = ".dbfleet-oss"
"""Suffix of a saved directory. It is a sibling, because remove-data empties a data node's directories."""


def describe(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the real path and ownership of each part's directory, and whether it exists.

    A missing one gets the ownership of the meta directory.
    """
    directories = {}
    for part in PARTS:
        path = links.resolve(params[part])
        existed = os.path.isdir(path)
        ownership = files.ownership(path if existed else params["meta_dir"])
        directories[part] = dict(ownership, path=path, existed=existed, below=True)
    return directories


def obstacles(directories, needed):
    # type: (dict[str, t.Any], list[str]) -> list[str]
    """Return why the directories cannot be renamed. needed: other paths that must stay where they are."""
    # Sorted, a directory precedes those that it contains.
    paths = sorted(directory["path"] for directory in directories.values())
    needed_paths = [os.path.realpath(path) for path in needed]
    reasons = []
    for position, path in enumerate(paths):
        for mount in procfs.mounts():
            if _contains(path, mount):
                reasons.append("{0} is a mount point".format(mount))
        for other in paths[position + 1 :] + needed_paths:
            if _contains(path, other):
                reasons.append("{0} contains {1}".format(path, other))
        if os.path.lexists(path + SAVED):
            reasons.append("{0} already exists".format(path + SAVED))
    return reasons


def _contains(directory, path):
    # type: (str, str) -> bool
    """Return whether a path is a directory itself, or lies below it."""
    return (path + "/").startswith(directory + "/")


def location(directory):
    # type: (dict[str, t.Any]) -> str
    """Return where the standalone server's files are now."""
    path = str(directory["path"])
    return path + SAVED if os.path.isdir(path + SAVED) else path


def sizes(top):
    # type: (str) -> t.Iterator[tuple[str, int]]
    """Yield the relative path and size of each file below a directory."""
    for parent, _directories, names in os.walk(top, followlinks=True):
        for name in names:
            path = os.path.join(parent, name)
            try:
                yield path[len(top) :], os.path.getsize(path)
            except OSError:  # a running server removes files meanwhile
                continue


def checksum(directory):
    # type: (dict[str, t.Any]) -> str
    """Return a checksum of the names and sizes of the standalone server's files."""
    lines = sorted(to_bytes(name) + b"\0%d" % size for name, size in sizes(location(directory)))
    return hashlib.sha256(b"\0".join(lines)).hexdigest()


def set_aside(directory):
    # type: (dict[str, t.Any]) -> None
    """Rename a directory unless that has happened, and put an empty one in its place."""
    path = directory["path"]
    if not os.path.isdir(path + SAVED):
        create(directory)  # so that a missing one is saved as an empty one
        os.rename(path, path + SAVED)
    create(directory)
    files.sync_path(os.path.dirname(path))


def create(directory):
    # type: (dict[str, t.Any]) -> None
    """Create a directory if it is missing, and give it the described ownership."""
    links.make_dirs(directory["path"], 0o755)
    files.restore_owner(directory)


def restore(directory):
    # type: (dict[str, t.Any]) -> None
    """Move the saved directory back. The data node's files are kept in PATH.dbfleet-newer-N."""
    path = directory["path"]
    if os.path.isdir(path + SAVED):
        has_newer_files = os.path.isdir(path) and os.listdir(path)
        if has_newer_files:
            os.rename(path, _unused_newer_path(path))
        os.rename(path + SAVED, path)
        files.sync_path(os.path.dirname(path))
    if not directory["existed"] and os.path.isdir(path) and not os.listdir(path):
        os.rmdir(path)


def _unused_newer_path(path):
    # type: (str) -> str
    number = 1
    while True:
        candidate = "{0}.dbfleet-newer-{1}".format(path, number)
        if not os.path.lexists(candidate):
            return candidate
        number += 1

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Moves a server's directories aside and back. Nothing is deleted, and every function can be repeated after a kill."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import itertools
import os

from ansible.module_utils.common.text.converters import to_bytes

from ..._host import files, links, procfs

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PARTS = ("meta_dir", "data_dir", "wal_dir", "handoff_dir")
SAVED = ".dbfleet-oss"
"""Suffix of a saved directory. It is a sibling, because remove-data deletes everything inside a data node's directories."""


def describe(params):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return the real path and ownership of each directory. A missing one gets the ownership of the meta directory."""
    found = {}
    for part in PARTS:
        path = links.resolve(params[part])
        existed = os.path.isdir(path)
        found[part] = dict(
            files.ownership(path if existed else params["meta_dir"]), path=path, existed=existed, below=True
        )
    return found


def obstacles(directories, needed):
    # type: (Dict[str, Any], List[str]) -> List[str]
    """Return why the directories cannot be renamed. needed: other paths that must stay where they are."""
    paths, found = sorted(one["path"] for one in directories.values()), []
    for number, path in enumerate(paths):
        others = paths[number + 1 :] + [os.path.realpath(one) for one in needed]
        found += ["{0} is a mount point".format(mount) for mount in procfs.mounts() if _contains(path, mount)]
        found += ["{0} contains {1}".format(path, other) for other in others if _contains(path, other)]
        if os.path.lexists(path + SAVED):
            found.append("{0} already exists".format(path + SAVED))
    return found


def _contains(directory, path):
    # type: (str, str) -> bool
    return (path + "/").startswith(directory + "/")


def location(directory):
    # type: (Dict[str, Any]) -> str
    """Return where the standalone server's files are now."""
    return str(directory["path"] + SAVED if os.path.isdir(directory["path"] + SAVED) else directory["path"])


def sizes(top):
    # type: (str) -> Iterator[Tuple[str, int]]
    """Yield the relative path and size of each file. A running server removes files meanwhile."""
    for parent, _directories, names in os.walk(top, followlinks=True):
        for path in (os.path.join(parent, name) for name in names):
            try:
                yield path[len(top) :], os.path.getsize(path)
            except OSError:
                continue


def checksum(directory):
    # type: (Dict[str, Any]) -> str
    """Return a checksum of the names and sizes of the standalone server's files."""
    lines = sorted(to_bytes(name) + b"\0%d" % size for name, size in sizes(location(directory)))
    return hashlib.sha256(b"\0".join(lines)).hexdigest()


def set_aside(directory):
    # type: (Dict[str, Any]) -> None
    """Replace a directory with an empty one."""
    path = directory["path"]
    if not os.path.isdir(path + SAVED):
        create(directory)
        os.rename(path, path + SAVED)
    create(directory)
    files.sync_path(os.path.dirname(path))


def create(directory):
    # type: (Dict[str, Any]) -> None
    links.make_dirs(directory["path"], 0o755)
    files.restore_owner(directory)


def restore(directory):
    # type: (Dict[str, Any]) -> None
    """Move the saved directory back. The data node's files are kept in PATH.dbfleet-newer-N."""
    path = directory["path"]
    if os.path.isdir(path + SAVED):
        if os.path.isdir(path) and os.listdir(path):
            names = ("{0}.dbfleet-newer-{1}".format(path, number) for number in itertools.count(1))
            os.rename(path, next(name for name in names if not os.path.lexists(name)))
        os.rename(path + SAVED, path)
        files.sync_path(os.path.dirname(path))
    if not directory["existed"] and os.path.isdir(path) and not os.listdir(path):
        os.rmdir(path)

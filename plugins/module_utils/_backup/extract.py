# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies files out of a backup, and checks each against its checksum on the way."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from .. import _annotations as t  # noqa: F401
from .._host import links
from .._host.files import sync_path
from .._host.paths import os_path, path_text
from .._runtime.layout import is_below
from . import streams
from .location import watching
from .manifest import FILES, PACKAGE, altered, entries
from .verify import require_checksum, stored_file


def extract(backup, path, dest, meter, omit=lambda _path: False):
    # type: (str, str, str, t.Any, t.Callable[[str], bool]) -> None
    """Copy what was at a real path to dest, durably, with its numeric owners, modes and times.

    dest must not exist, but its parent must. omit gets each real path, and must also omit all below one that it omits.
    """
    with watching(backup):
        _extract(backup, FILES + path_text(path), dest, meter, lambda name: omit(name[len(FILES) :]))


def extract_package(backup, name, dest, meter):
    # type: (str, str, str, t.Any) -> None
    """Copy a file of package/ to the path dest."""
    with watching(backup):
        _extract(backup, os.path.join(PACKAGE, name), dest, meter, lambda _name: False)


def _extract(backup, top, dest, meter, omit):
    # type: (str, str, str, t.Any, t.Callable[[str], bool]) -> None
    directories = []
    for entry in entries(backup):
        if not is_below(entry["path"], top) or omit(entry["path"]):
            continue
        if os.pardir in entry["path"].split(os.sep):
            raise altered(backup, entry["path"], "leads out of its directory")
        target = dest + os_path(entry["path"][len(top) :])
        if entry["type"] == "directory":
            links.make_dirs(target, 0o700)
            directories.append((target, entry))
        elif entry["type"] == "link":
            _extract_link(entry, target)
        else:
            _extract_file(backup, entry, target, meter)
        meter.add()
    # The top comes last, so that only root can enter the copy until it is complete.
    for target, entry in reversed(directories):
        _conclude(target, entry)
        meter.add()
    sync_path(os.path.dirname(dest))


def _extract_link(entry, target):
    # type: (dict[str, t.Any], str) -> None
    with links.inside(target) as link:
        os.symlink(os_path(entry["target"]), link)
        os.lchown(link, entry["uid"], entry["gid"])


def _extract_file(backup, entry, target, meter):
    # type: (str, dict[str, t.Any], str, t.Any) -> None
    with io.open(stored_file(backup, entry), "rb") as reader, links.create(target) as writer:
        _size, digest = streams.copy(reader, writer, entry["size"], meter)
    require_checksum(backup, entry, digest)
    _conclude(target, entry)


def _conclude(target, entry):
    # type: (str, dict[str, t.Any]) -> None
    """Give a copy its owner, mode and time, and flush it."""
    with links.held(target) as held:
        os.chown(held, entry["uid"], entry["gid"])
        os.chmod(held, entry["mode"])
        os.utime(held, (entry["mtime"], entry["mtime"]))
        sync_path(held)

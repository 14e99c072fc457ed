# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Removes what a restore has set aside, as far as it is in its own place again."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import files, links
from .._host.paths import list_dir

CHUNK_BYTES = 1 << 20


def remove(copy, original):
    # type: (str, str) -> None
    """Remove the files and links of a tree that the original has too, and the directories that are then empty."""
    if os.path.islink(copy):
        if os.path.islink(original) and os.readlink(copy) == os.readlink(original):
            files.remove_file(copy)
    elif os.path.isdir(copy):
        for name in list_dir(copy):
            remove(os.path.join(copy, name), os.path.join(original, name))
        remove_if_empty(copy)
    elif os.path.isfile(copy) and os.path.isfile(original) and _is_contained(copy, original):
        files.remove_file(copy)


def remove_if_empty(directory):
    # type: (str) -> None
    if os.path.isdir(directory) and not os.listdir(directory):
        with links.inside(directory) as safe:
            os.rmdir(safe)


def _is_contained(copy, original):
    # type: (str, str) -> bool
    """Return whether a file is a copy of another, or of its beginning, as after a full disk."""
    if os.path.realpath(copy) == os.path.realpath(original):
        return False
    size = os.path.getsize(copy)
    has_same_time = int(os.path.getmtime(copy)) == int(os.path.getmtime(original))
    if size > CHUNK_BYTES and size == os.path.getsize(original) and has_same_time:
        return True  # reading all data would be downtime
    with open(copy, "rb") as copied, open(original, "rb") as source:
        chunks = iter(lambda: copied.read(CHUNK_BYTES), b"")
        return all(chunk == source.read(len(chunk)) for chunk in chunks)

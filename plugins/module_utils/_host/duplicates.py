# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds and removes the files of a tree whose content another tree has under the same name.

A file also counts if it is the beginning of the other, as an interrupted copy is. Large files of the same size and
modification time are not read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from . import files, links
from .paths import list_dir

CHUNK_BYTES = 1 << 20


def remove(copy, original):
    # type: (str, str) -> None
    """Remove the files and links of a tree that the original has too, and the directories that are then empty."""
    if files.is_directory(copy):
        for name in list_dir(copy):
            remove(os.path.join(copy, name), os.path.join(original, name))
        remove_if_empty(copy)
    elif _is_duplicate(copy, original):
        files.remove_file(copy)


def has_unique_file(path, others):
    # type: (str, list[str]) -> bool
    """Return whether a tree has a file that none of the other trees has. Our temporary files do not count."""
    if files.is_directory(path):
        for name in list_dir(path):
            if has_unique_file(os.path.join(path, name), [os.path.join(other, name) for other in others]):
                return True
        return False
    if not os.path.isfile(path) or path.endswith(files.NEW):
        return False
    return not any(_is_duplicate(path, other) for other in others)


def remove_if_empty(directory):
    # type: (str) -> None
    if os.path.isdir(directory) and not os.listdir(directory):
        with links.inside(directory) as safe:
            os.rmdir(safe)


def _is_duplicate(copy, original):
    # type: (str, str) -> bool
    if os.path.islink(copy):
        return os.path.islink(original) and os.readlink(copy) == os.readlink(original)
    return os.path.isfile(copy) and os.path.isfile(original) and _is_contained(copy, original)


def _is_contained(copy, original):
    # type: (str, str) -> bool
    """Return whether a file is a copy of another, or of its beginning, as after a full disk."""
    if os.path.realpath(copy) == os.path.realpath(original):
        return False
    size = os.path.getsize(copy)
    has_same_time = abs(os.path.getmtime(copy) - os.path.getmtime(original)) < files.TIME_SLACK
    if size > CHUNK_BYTES and size == os.path.getsize(original) and has_same_time:
        return True  # reading all data would be downtime
    with open(copy, "rb") as copied, open(original, "rb") as source:
        chunks = iter(lambda: copied.read(CHUNK_BYTES), b"")
        return all(chunk == source.read(len(chunk)) for chunk in chunks)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets the operations of one module call share a temporary directory, such as an unpacked package."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import shutil

from .. import _annotations as t  # noqa: F401

_OPEN_BLOCKS = []  # type: list[object]
_IS_FILLED = {}  # type: dict[str, bool]


@contextlib.contextmanager
def sharing():
    # type: () -> t.Iterator[None]
    """Remove the directories of fill() when the outermost of these blocks ends."""
    _OPEN_BLOCKS.append(object())
    try:
        yield
    finally:
        _OPEN_BLOCKS.pop()
        if not _OPEN_BLOCKS:
            for directory in _IS_FILLED:
                shutil.rmtree(directory, ignore_errors=True)
            _IS_FILLED.clear()


def fill(directory, create):
    # type: (str, t.Callable[[], None]) -> None
    """Create a directory within sharing(), unless that has succeeded before. Its users must only read it."""
    if not _IS_FILLED.setdefault(directory, False):
        create()
        _IS_FILLED[directory] = True

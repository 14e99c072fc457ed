# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stops a backup before the server's disk is full. A compaction frees no space while a backup keeps its old files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import threading

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, is_full
from .._host.paths import free_space, path_text

WATCH_SECONDS = 0.2


@contextlib.contextmanager
def giving_way(reserves, release):
    # type: (dict[str, int], t.Callable[[], None]) -> t.Iterator[None]
    """Call release and fail if a path has fewer free bytes than its reserve.

    A thread watches, as the destination can hang. The error replaces any that the release causes in the block.
    """
    has_ended = threading.Event()
    full = []  # type: list[str]

    def watch():
        # type: () -> None
        while not has_ended.wait(WATCH_SECONDS):
            full.extend(path for path in reserves if free_space(path)["free"] < reserves[path])
            if full:
                release()
                return

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    finally:
        has_ended.set()
        watcher.join()
        if full:
            problem = "The backup was stopped because the disk of {0} was almost full".format(path_text(full[0]))
            raise FleetError(problem, remedy="free some disk space", reason="space")


@contextlib.contextmanager
def writing_in(directory):
    # type: (str) -> t.Iterator[None]
    """Name the disk of a directory if a block fills it. The error of a write has no file name."""
    try:
        yield
    except EnvironmentError as error:
        if not is_full(error):
            raise
        raise full_disk(directory)


def full_disk(directory):
    # type: (str) -> FleetError
    problem = "The disk of {0} is full".format(path_text(directory))
    return FleetError(problem, remedy="free some space on it, and repeat the command", reason="space")

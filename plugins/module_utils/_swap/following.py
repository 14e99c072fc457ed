# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits for a swap that is running. This needs none of the swap's own code, so that polling is cheap."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._errors import error_in
from .._host.activity import io_mebibytes
from .._host.job import wait_until
from .journal import (
    Store,  # noqa: F401
    result_of,
)

FOLLOW_PAUSE = 0.2
"""Seconds between reads of a swap's record. They take CPU from the starting server."""
EXIT_SECONDS = 5.0
"""How long to wait for the process of a finished swap to exit, so that the next call finds the lock free."""


def follow(store, run, wait, sleep):
    # type: (Store, str, float, t.Callable[[float], t.Any]) -> t.Optional[dict[str, t.Any]]
    """Wait until a run's swap finishes, its process dies or the time is up, and return its current result.

    Return None if that run has not saved a record.
    """

    def is_finished(record):
        # type: (dict[str, t.Any]) -> bool
        return record.get("run") == run and record["finished"]

    def has_ended():
        # type: () -> bool
        return store.lock.is_free() or is_finished(store.read())

    wait_until(has_ended, wait, sleep, FOLLOW_PAUSE)
    record = store.read()  # read after the lock check, because an exited process has written its final record
    if is_finished(record):
        wait_until(store.lock.is_free, EXIT_SECONDS, sleep)
        return result_of(record)
    if record.get("run") != run:
        return None
    # I/O shows the progress of copies and conversions. Polling causes I/O too, but has its own timeouts.
    progress = record.get("progress", 0) + io_mebibytes(record["pid"])
    return dict(result_of(record), progress=progress)


def unless_failed(result):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a swap's result, or raise its error."""
    is_swapped_with_error = result["outcome"] == "swapped" and bool(result["error"])
    if result["outcome"] == "failed" or is_swapped_with_error:
        raise error_in(result, key="error").with_facts(**result)
    return result

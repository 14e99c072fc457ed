# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Spreads work over idle cores, and limits its rate."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import multiprocessing
import os
import select
import time
import traceback

from .._errors import FleetError
from . import procfs

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MOST = 8
SAMPLE = 0.1
"""Seconds for which idle time is measured."""
MEGABYTE = 10**6
ARGUMENTS = {
    "workers": {"type": "int", "default": 0},
    "bandwidth": {"type": "float", "default": 0},
}  # type: Dict[str, Dict[str, Any]]


def idle_cores():
    # type: () -> int
    """Return how many of the cores that this process may use are idle, from 1 to MOST."""
    before = _idle_seconds()
    time.sleep(SAMPLE)
    allowed = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else MOST
    return max(1, min(MOST, allowed, int((_idle_seconds() - before) / SAMPLE + 0.5)))


def _idle_seconds():
    # type: () -> float
    return int(procfs.read("/proc/stat").split(None, 5)[4]) / os.sysconf("SC_CLK_TCK")


class Throttle(object):
    """Sleeps as needed to stay below a rate in MB per second; 0 is no limit. Time spent on other work saves up at most a second."""

    def __init__(self, rate, shares=1):
        # type: (float, int) -> None
        if rate < 0:
            raise FleetError("bandwidth is {0}".format(rate), "MB per second, or 0 for no limit", reason="source")
        self._rate = rate * MEGABYTE / shares
        self._due = time.time()

    def add(self, size):
        # type: (int) -> None
        if self._rate:
            self._due = max(self._due, time.time() - 1) + size / self._rate
            time.sleep(max(0, self._due - time.time()))


def results(work, items, count):
    # type: (Callable[[Any], Any], Iterator[Any], int) -> Iterator[Any]
    """Yield work(item) for each item, in any order, from up to count processes. An item is taken only when a process is free."""
    busy, started = [], []  # type: List[Any], List[Tuple[Any, Any]]
    try:
        for item in items:
            if count == 1:
                yield work(item)
                continue
            busy.append(_free_worker(work, started, busy))
            busy[-1].send(item)
            if len(busy) == count:
                yield _receive(busy)
        while busy:
            yield _receive(busy)
    finally:
        for process, connection in started:
            connection.close()
            process.terminate()
            process.join()


def _free_worker(work, started, busy):
    # type: (Callable[[Any], Any], List[Tuple[Any, Any]], List[Any]) -> Any
    if len(started) == len(busy):
        context = (
            multiprocessing.get_context("fork") if hasattr(multiprocessing, "get_context") else multiprocessing
        )  # type: Any
        own, other = context.Pipe()
        started.append((context.Process(target=_serve, args=(work, other, busy + [own])), own))
        started[-1][0].start()
        other.close()
    return next(connection for _process, connection in started if connection not in busy)


def _serve(work, connection, inherited):
    # type: (Callable[[Any], Any], Any, List[Any]) -> None
    """A worker ends with its parent, because it holds no other end of a pipe."""
    for other in inherited:
        other.close()
    try:
        while True:
            connection.send(_outcome(work, connection.recv()))
    except (EOFError, EnvironmentError):
        return


def _outcome(work, item):
    # type: (Callable[[Any], Any], Any) -> Tuple[Any, Any]
    """Exceptions with their own constructors do not survive pickling."""
    try:
        return work(item), None
    except FleetError as error:
        return None, (str(error), error.facts)
    except Exception:
        return None, (traceback.format_exc(), {})


def _receive(busy):
    # type: (List[Any]) -> Any
    connection = select.select(busy, [], [])[0][0]
    busy.remove(connection)
    try:
        result, error = connection.recv()
    except (EOFError, EnvironmentError):
        raise FleetError(
            "A worker process was killed", remedy="check the node's memory, and run again with fewer workers"
        )
    if error:
        raise FleetError(error[0], **error[1])
    return result

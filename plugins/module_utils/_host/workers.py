# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Spreads work over idle cores, and limits its rate."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import multiprocessing
import os
import time
import traceback

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, error_in
from . import descriptors, procfs

MOST = 8
"""The largest number of workers that idle_cores() suggests."""
SAMPLE = 0.1
"""Seconds for which idle time is measured."""
MEGABYTE = 10**6
ARGUMENTS = {
    "workers": {"type": "int", "default": 0},
    "bandwidth": {"type": "float", "default": 0},
}  # type: dict[str, dict[str, t.Any]]


def idle_cores():
    # type: () -> int
    """Return how many of the cores that this process may use are idle, from 1 to MOST."""
    before = _idle_seconds()
    time.sleep(SAMPLE)
    allowed = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else MOST
    idle = (_idle_seconds() - before) / SAMPLE
    rounded = int(idle + 0.5)
    return max(1, min(MOST, allowed, rounded))


def _idle_seconds():
    # type: () -> float
    """Return the idle time of all cores together since the boot."""
    _cpu, _user, _nice, _system, idle_ticks = procfs.read("/proc/stat").split(None, 5)[:5]
    return int(idle_ticks) / os.sysconf("SC_CLK_TCK")


class Throttle(object):
    """Sleeps as needed to stay below a rate in MB per second; 0 is no limit.

    shares: the number of processes that divide the rate among them. Time spent on other work saves up at most a second.
    """

    def __init__(self, rate, shares=1):
        # type: (float, int) -> None
        if rate < 0:
            raise FleetError("bandwidth is {0}".format(rate), "MB per second, or 0 for no limit", reason="source")
        self._rate = rate * MEGABYTE / shares
        self._due = time.time()

    def add(self, size):
        # type: (int) -> None
        """Count so many bytes, and sleep until the rate allows them."""
        if self._rate:
            self._due = max(self._due, time.time() - 1) + size / self._rate
            time.sleep(max(0, self._due - time.time()))


def results(work, items, count):
    # type: (t.Callable[[t.Any], t.Any], t.Iterator[t.Any], int) -> t.Iterator[t.Any]
    """Yield work(item) for each item, in any order, from up to count processes.

    An item is taken only when a process is free. With a count of 1, this process does the work. Otherwise a worker's
    exception, or its death, is raised as FleetError.
    """
    workers = []  # type: list[_Worker]
    busy = []  # type: list[t.Any]  # the connections on which a result is due
    try:
        for item in items:
            if count == 1:
                yield work(item)
                continue
            if len(workers) == len(busy):
                _start_worker(work, workers)
            connection = _free_connection(workers, busy)
            busy.append(connection)
            connection.send(item)
            if len(busy) == count:
                yield _receive(busy)
        while busy:
            yield _receive(busy)
    finally:
        for worker in workers:
            worker.connection.close()
            worker.process.terminate()
            worker.process.join()


class _Worker(object):
    """A child process, and the parent's end of the pipe to it."""

    def __init__(self, process, connection):
        # type: (t.Any, t.Any) -> None
        self.process = process
        self.connection = connection


def _start_worker(work, workers):
    # type: (t.Callable[[t.Any], t.Any], list[_Worker]) -> None
    """Fork one more worker, and add it to workers."""
    context = multiprocessing  # type: t.Any
    if hasattr(multiprocessing, "get_context"):  # Python 2.7 always forks
        context = multiprocessing.get_context("fork")
    parent_end, worker_end = context.Pipe()
    parent_ends = [worker.connection for worker in workers] + [parent_end]
    process = context.Process(target=_serve, args=(work, worker_end, parent_ends))
    workers.append(_Worker(process, parent_end))
    process.start()
    worker_end.close()


def _free_connection(workers, busy):
    # type: (list[_Worker], list[t.Any]) -> t.Any
    return next(worker.connection for worker in workers if worker.connection not in busy)


def _serve(work, connection, parent_ends):
    # type: (t.Callable[[t.Any], t.Any], t.Any, list[t.Any]) -> None
    """In a worker: answer each item with its outcome, until the parent closes the pipe."""
    # Without these inherited ends, the pipe closes when the parent dies, and the worker ends with it.
    for parent_end in parent_ends:
        parent_end.close()
    try:
        while True:
            connection.send(_outcome(work, connection.recv()))
    except (EOFError, EnvironmentError):
        return


def _outcome(work, item):
    # type: (t.Callable[[t.Any], t.Any], t.Any) -> tuple[t.Any, t.Optional[tuple[dict[str, t.Any], dict[str, t.Any]]]]
    """Return the result of work(item) and None, or None and the fields and facts of its error."""
    # The exception itself is not sent, because one with its own constructor does not survive pickling.
    try:
        return work(item), None
    except FleetError as error:
        return None, (error.fields(), error.facts)
    except Exception:
        return None, ({"msg": traceback.format_exc()}, {})


def _receive(busy):
    # type: (list[t.Any]) -> t.Any
    """Wait for the next result of any busy connection, and remove that connection from busy."""
    readable = descriptors.readable(busy)
    connection = readable[0]
    busy.remove(connection)
    try:
        result, error = connection.recv()
    except (EOFError, EnvironmentError):
        raise FleetError(
            "A worker process was killed", remedy="check the node's memory, and run again with fewer workers"
        )
    if error:
        fields, facts = error
        raise error_in(fields).with_facts(**facts)
    return result

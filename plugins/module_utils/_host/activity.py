# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Signs in /proc that processes are making progress."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from .. import _annotations as t  # noqa: F401
from . import procfs

SAMPLE_PAUSE = 5.0
"""Seconds before the first sample and between samples. Sampling must not slow down a start."""
MEMORY_STEP = 8 << 20
MEMORY_STEP_DIVISOR = 64
"""A new peak of memory must exceed the last one by MEMORY_STEP bytes, and by the last one divided by this."""
INIT_PID = 1
MEBIBYTE = 1 << 20


class StartProgress(object):
    """Detects that a starting server has opened another of its existing files, or has reached a new peak of memory.

    Both are finite, unlike CPU time and I/O, so a server that spins, logs, restarts or serves on another port stops
    showing progress. pids() returns the server's processes. since: the Unix time of the start. timeout: the seconds
    that the caller waits for a sign.
    """

    def __init__(self, pids, since, timeout, clock):
        # type: (t.Callable[[], list[int]], float, float, t.Callable[[], float]) -> None
        self._pids = pids
        self._since = since
        self._clock = clock
        self._pause = min(SAMPLE_PAUSE, timeout / 3)
        self._next_sample = clock() + self._pause
        self._opened_inodes = set()  # type: set[tuple[int, int]]
        self._peak_memory = 0

    def advanced(self):
        # type: () -> bool
        """Return whether a sample was due and showed progress."""
        if self._clock() < self._next_sample:
            return False
        pids = self._pids()
        has_new_file = self._sample_files(pids)
        has_new_peak = self._sample_memory(pids)
        self._next_sample = self._clock() + self._pause
        return has_new_file or has_new_peak

    def _sample_files(self, pids):
        # type: (list[int]) -> bool
        """Note the open files that are older than the start, and return whether one was not seen before."""
        count_before = len(self._opened_inodes)
        for pid in pids:
            for info in _open_files(pid):
                if info.st_mtime < self._since:
                    self._opened_inodes.add((info.st_dev, info.st_ino))
        return len(self._opened_inodes) > count_before

    def _sample_memory(self, pids):
        # type: (list[int]) -> bool
        """Note the peak of resident memory if it has grown by a step, and return whether it has."""
        peak = sum(_numbers(pid, "status").get("VmHWM", 0) for pid in pids)
        step = max(MEMORY_STEP, self._peak_memory // MEMORY_STEP_DIVISOR)
        if peak < self._peak_memory + step:
            return False
        self._peak_memory = peak
        return True


def launched_since(moment):
    # type: (float) -> list[int]
    """Return the children of init and of this process that started after a Unix time, with their descendants.

    Without control groups, this identifies a daemon and its start script. It excludes the work of cron and of logins.
    """
    stats = _stats_by_pid()
    boot_time = procfs.numbers(procfs.read("/proc/stat"))["btime"]
    earliest_ticks = (moment - boot_time - 1) * os.sysconf("SC_CLK_TCK")  # btime is rounded to seconds
    parents = (INIT_PID, os.getpid())
    launched = [pid for pid, status in stats.items() if status.parent in parents and status.ticks >= earliest_ticks]
    return _with_descendants(launched, stats)


def io_mebibytes(pid):
    # type: (int) -> int
    """Return how much a process and its descendants have read and written.

    The unit is too coarse for status messages to count.
    """
    total = 0
    for member in process_tree(pid):
        counters = _numbers(member, "io")
        total += counters.get("rchar", 0) + counters.get("wchar", 0)
    return total // MEBIBYTE


def process_tree(pid):
    # type: (int) -> list[int]
    """Return a process and its descendants."""
    return _with_descendants([pid], _stats_by_pid())


def _stats_by_pid():
    # type: () -> dict[int, procfs.Stat]
    stats = {}
    for pid in procfs.pids():
        status = procfs.stat(pid)
        if status:
            stats[pid] = status
    return stats


def _with_descendants(pids, stats):
    # type: (list[int], dict[int, procfs.Stat]) -> list[int]
    if not pids:
        return []
    children = [pid for pid, status in stats.items() if status.parent in pids]
    return pids + _with_descendants(children, stats)


def _open_files(pid):
    # type: (int) -> list[os.stat_result]
    """Return the stat results of the regular files that a process has open; none if it cannot be inspected."""
    by_descriptor = procfs.try_inspect(pid, "fd", lambda directory: procfs.descriptors(directory, os.stat)) or {}
    return [info for info in by_descriptor.values() if stat.S_ISREG(info.st_mode)]


def _numbers(pid, name):
    # type: (int, str) -> dict[str, int]
    """Return the counters in /proc/PID/NAME; none if it cannot be read."""
    return procfs.numbers(procfs.try_inspect(pid, name, procfs.read) or "")

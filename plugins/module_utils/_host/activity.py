# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Signs in /proc that processes are making progress."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from . import procfs

try:
    from typing import Callable, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SAMPLE_PAUSE = 5.0
"""Seconds before the first sample and between samples. Sampling must not slow down a start."""
MEMORY_STEP = 8 << 20


class StartProgress(object):
    """Detects that a starting server has opened another of its existing files, or has reached a new peak of memory.

    Both are finite, unlike CPU time and I/O, so a server that spins, logs, restarts or serves on another port stops showing progress.
    pids() returns the server's processes. since: the Unix time of the start. timeout: the seconds that the caller waits for a sign.
    """

    def __init__(self, pids, since, timeout, clock):
        # type: (Callable[[], List[int]], float, float, Callable[[], float]) -> None
        self._pids = pids
        self._since = since
        self._clock = clock
        self._pause = min(SAMPLE_PAUSE, timeout / 3)
        self._next = clock() + self._pause
        self._files = set()  # type: Set[Tuple[int, int]]
        self._peak = 0

    def advanced(self):
        # type: () -> bool
        """Return whether a sample was due and showed progress."""
        if self._clock() < self._next:
            return False
        pids, before = self._pids(), (len(self._files), self._peak)
        for pid in pids:
            self._files.update((one.st_dev, one.st_ino) for one in _open_files(pid) if one.st_mtime < self._since)
        peak = sum(_numbers(pid, "status").get("VmHWM", 0) for pid in pids)
        if peak >= self._peak + max(MEMORY_STEP, self._peak // 64):
            self._peak = peak
        self._next = self._clock() + self._pause
        return (len(self._files), self._peak) != before


def launched_since(moment):
    # type: (float) -> List[int]
    """Return the children of init and of this process that started after a Unix time, with their descendants.

    Without control groups, this identifies a daemon and its start script. It excludes the work of cron and of logins.
    """
    stats, boot = _stats(), procfs.numbers(procfs.read("/proc/stat"))["btime"]
    ticks = (moment - boot - 1) * os.sysconf("SC_CLK_TCK")  # btime is rounded
    return _with_descendants(
        [pid for pid, one in stats.items() if one.parent in (1, os.getpid()) and one.ticks >= ticks], stats
    )


def io_mebibytes(pid):
    # type: (int) -> int
    """Return how much a process and its descendants have read and written. The unit is too coarse for status messages to count."""
    counters = [_numbers(one, "io") for one in _with_descendants([pid], _stats())]
    return sum(one.get("rchar", 0) + one.get("wchar", 0) for one in counters) >> 20


def _stats():
    # type: () -> Dict[int, procfs.Stat]
    found = {pid: procfs.stat(pid) for pid in procfs.pids()}
    return {pid: one for pid, one in found.items() if one}


def _with_descendants(pids, stats):
    # type: (List[int], Dict[int, procfs.Stat]) -> List[int]
    return pids and pids + _with_descendants([pid for pid, one in stats.items() if one.parent in pids], stats)


def _open_files(pid):
    # type: (int) -> List[os.stat_result]
    found = procfs.try_inspect(pid, "fd", lambda directory: procfs.descriptors(directory, os.stat)) or {}
    return [one for one in found.values() if stat.S_ISREG(one.st_mode)]


def _numbers(pid, name):
    # type: (int, str) -> Dict[str, int]
    return procfs.numbers(procfs.try_inspect(pid, name, procfs.read) or "")

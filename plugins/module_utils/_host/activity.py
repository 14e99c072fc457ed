# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Signs in /proc that processes are making progress."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import re
import stat

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.procfs import as_owner, read, read_text

try:
    from typing import Any, Callable, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)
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
        peak = 1024 * sum(_total(read_text("/proc/{0}/status".format(pid)), "VmHWM") for pid in pids)
        if peak >= self._peak + max(MEMORY_STEP, self._peak // 64):
            self._peak = peak
        self._next = self._clock() + self._pause
        return (len(self._files), self._peak) != before


def all_pids():
    # type: () -> List[int]
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def launched_since(moment):
    # type: (float) -> List[int]
    """Return the children of init and of this process that started after a Unix time, with their descendants.

    Without control groups, this identifies a daemon and its start script. It excludes the work of cron and of logins.
    """
    stats = _stats()
    ticks = (moment - _total(read_text("/proc/stat"), "btime") - 1) * os.sysconf("SC_CLK_TCK")  # btime is rounded
    return _with_descendants([pid for pid, (parent, started) in stats.items() if parent in (1, os.getpid()) and started >= ticks], stats)


def io_mebibytes(pid):
    # type: (int) -> int
    """Return how much a process and its descendants have read and written. The unit is too coarse for status messages to count."""
    return sum(_total(_inspect(one, "io", read) or "", "rchar|wchar") for one in _with_descendants([pid], _stats())) >> 20


def _stats():
    # type: () -> Dict[int, Tuple[int, int]]
    """Return the parent of each process, and its start in clock ticks since the boot."""
    rows = {pid: read_text("/proc/{0}/stat".format(pid)).rpartition(")")[2].split() for pid in all_pids()}
    return {pid: (int(fields[1]), int(fields[19])) for pid, fields in rows.items() if fields}


def _with_descendants(pids, stats):
    # type: (List[int], Dict[int, Tuple[int, int]]) -> List[int]
    return pids and pids + _with_descendants([pid for pid, (parent, _started) in stats.items() if parent in pids], stats)


def _open_files(pid):
    # type: (int) -> List[os.stat_result]
    def regular_files(directory):
        # type: (str) -> List[os.stat_result]
        found = []
        for name in os.listdir(directory):
            try:
                found.append(os.stat(os.path.join(directory, name)))
            except OSError as error:
                if error.errno != errno.ENOENT:  # closed meanwhile
                    raise
        return [one for one in found if stat.S_ISREG(one.st_mode)]

    return _inspect(pid, "fd", regular_files) or []


def _inspect(pid, name, reader):
    # type: (int, str, Callable[[str], Any]) -> Any
    """Return reader(/proc/PID/NAME), or None if the process has exited or cannot be inspected."""
    directory = "/proc/{0}".format(pid)
    try:
        return as_owner(directory, lambda: reader(os.path.join(directory, name)))
    except (IOError, OSError):
        return None


def _total(text, keys):
    # type: (str, str) -> int
    return sum(map(int, re.findall(r"(?m)^(?:{0}):?\s+(\d+)".format(keys), text)))

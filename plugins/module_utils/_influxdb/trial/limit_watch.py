# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a trial server the limits of the service, and notices when it reaches one.

The kernel enforces those on open files, address space, data size and file size. A server may continue without the shards that it could
not open, so its log is watched too. The limits on tasks, processes and memory cannot be applied: they belong to the service's control
group, or count the live server as well. The trial server's use while it starts is compared with them instead.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re
import resource

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from . import resources
from .service_limits import ADDRESS_SPACE, DATA, FILE_SIZE, MEMORY, OPEN_FILES, PROCESSES, TASKS, UNLIMITED

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ENFORCED = (OPEN_FILES, ADDRESS_SPACE, DATA, FILE_SIZE)
COUNTS = (OPEN_FILES, PROCESSES, TASKS)
"""The other kinds are in bytes."""
MAX_OPEN_FILES = 1 << 20
"""The kernel's default for fs.nr_open, which no process can exceed."""
OUT_OF_MEMORY = re.compile(
    r"out of memory|runtime: cannot allocate|failed to create new OS thread|pthread_create failed"
)
NO_ADDRESSES = re.compile(r"cannot allocate memory|failed to reserve|failed to map segment")
UNOPENED = re.compile(r"(?i)failed to open shard\b(?:: (\d+)|.*?shard(?:_id)?\W{1,3}(\d+))?")


class LimitReached(FleetError):
    def __init__(self, kind, limit, evidence):
        # type: (Any, Any, str) -> None
        # From Go 1.19, a program raises its limit on open files to the hard one.
        amounts = [_amount(kind, limit.soft)]
        if kind == OPEN_FILES and limit.hard != limit.soft:
            amounts.append("at most " + _amount(kind, limit.hard))
        problem = "The service's limit on {0} is too low: {1} ({2}). {3}".format(
            kind.label, ", ".join(amounts), limit.source, evidence
        )
        super(LimitReached, self).__init__(problem, reason="limit")


def _amount(kind, number):
    # type: (Any, float) -> str
    if number == UNLIMITED:
        return "unlimited"
    if kind in COUNTS:
        return str(int(number))
    return resources.size(int(number)) if number >= resources.MIB else "{0} bytes".format(int(number))


def attainable(limits):
    # type: (Dict[Any, Any]) -> Dict[Any, Any]
    """Return the limits that a child process can get. Raises this process's own hard limit on open files as far as needed."""
    wanted = limits.get(OPEN_FILES)
    if not wanted:
        return limits
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    needed = int(min(wanted.hard, MAX_OPEN_FILES))
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, max(hard, needed)))
    except ValueError:  # in a container, not even root can raise it, and systemd then takes the highest possible value
        source = "the highest that this node allows for " + wanted.source
        result = dict(limits)
        result[OPEN_FILES] = wanted._replace(soft=min(wanted.soft, hard), hard=hard, source=source)
        return result
    return limits


class LimitWatch(object):
    """limits: a Limit for each kind. memory: the trial's own limit in bytes. log: the path of the server's output.

    unopened: the log's line for each shard that the server could not open, by its id; by "" if the line has none.
    """

    def __init__(self, limits, memory, log):
        # type: (Dict[Any, Any], int, str) -> None
        self.unopened = {}  # type: Dict[str, str]
        self._limits = {kind: limit for kind, limit in limits.items() if limit.soft != UNLIMITED}
        self._own_memory = memory
        self._log = log
        self._position = 0
        self._data_bytes = 0

    def rlimits(self):
        # type: () -> List[Tuple[int, float, float]]
        """Return each resource that the kernel limits, with its soft and hard limit."""
        return [(kind.rlimit, limit.soft, limit.hard) for kind, limit in self._limits.items() if kind in ENFORCED]

    def check_log(self):
        # type: () -> None
        """Raise LimitReached if the new lines of the log show that."""
        with io.open(self._log, "rb") as stream:
            stream.seek(self._position)
            for raw in iter(stream.readline, b""):
                if not raw.endswith(b"\n"):
                    break
                self._position += len(raw)
                self._check_line(to_native(raw.decode("utf-8", "replace")).strip())
        if FILE_SIZE in self._limits and os.path.getsize(self._log) >= self._limits[FILE_SIZE].soft:
            self._reached(FILE_SIZE, "The trial server could not write its log")

    def _check_line(self, line):
        # type: (str) -> None
        evidence = "The trial server logged: " + _excerpt(line)
        if "too many open files" in line.lower():
            self._reached(OPEN_FILES, evidence)
        if "file too large" in line:
            self._reached(FILE_SIZE, evidence)
        if OUT_OF_MEMORY.search(line) or NO_ADDRESSES.search(line):
            # The trial's own memory limit causes the same errors.
            if DATA in self._limits and self._limits[DATA].soft < self._own_memory:
                self._reached(DATA, evidence)
            if self._data_bytes < self._own_memory // 2:
                self._reached(ADDRESS_SPACE, evidence)
        shard = UNOPENED.search(line)
        if shard:
            self.unopened.setdefault(shard.group(1) or shard.group(2) or "", _excerpt(line))

    def check_use(self, pid):
        # type: (int) -> None
        """Raise LimitReached if the server has more threads or memory than the service may have."""
        status = procfs.numbers(procfs.read_text("/proc/{0}/status".format(pid)))
        self._data_bytes = status.get("VmData", self._data_bytes)
        threads = status.get("Threads", 0)
        for kind, used in ((TASKS, threads), (PROCESSES, threads), (MEMORY, resources.process_memory(pid))):
            if kind in self._limits and used > self._limits[kind].soft:
                self._reached(kind, "The trial server needs at least {0} to start".format(_amount(kind, used)))

    def check_connections(self, pid, live_pid):
        # type: (int, Optional[int]) -> None
        """Raise LimitReached if a server that has started has no descriptors left for the live server's connections."""
        if OPEN_FILES not in self._limits:
            return
        # The process may have raised its soft limit.
        current = re.search(r"(?m)^Max open files +(\d+)", procfs.read_text("/proc/{0}/limits".format(pid)))
        files = _count_descriptors(pid, False)
        sockets = _count_descriptors(live_pid, True)
        if current and files + sockets >= int(current.group(1)):
            evidence = "The trial server has {0} files open, and the running server has {1} sockets".format(
                files, sockets
            )
            self._reached(OPEN_FILES, evidence)

    def _reached(self, kind, evidence):
        # type: (Any, str) -> None
        """Raise LimitReached if the service has a limit of a kind."""
        if kind in self._limits:
            raise LimitReached(kind, self._limits[kind], evidence)


def _count_descriptors(pid, of_sockets):
    # type: (Optional[int], bool) -> int
    targets = runtime().descriptors(pid).values()
    return len([target for target in targets if target.startswith("socket:") == of_sockets])


def _excerpt(line):
    # type: (str) -> str
    """Return the end of a line, which has the error, with the paths relative to the clone."""
    error = re.search(r'\berror"?[=:] ?"(.*?[^\\])"', line)
    return re.sub(r"/proc/self/fd/\d+/", "", error.group(1) if error else line)[-200:]

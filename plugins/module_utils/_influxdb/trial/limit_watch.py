# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a trial server the limits of the service, and notices when it reaches one.

The kernel enforces those on open files, address space, data size and file size. A server may continue without the
shards that it could not open, so its log is watched too. The limits on tasks, processes and memory cannot be applied:
they belong to the service's control group, or count the live server as well. The trial server's use while it starts is
compared with them instead.

Only a limit that the service has is ever named as the cause. The trial server has no clients, so what they need is not
seen, except that the live server's connections are added to its open files.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re
import resource

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import procfs
from ..._runtime.current import runtime
from . import resources
from .service_limits import (
    ADDRESS_SPACE,
    DATA,
    FILE_SIZE,
    MEMORY,
    OPEN_FILES,
    PROCESSES,
    TASKS,
    UNLIMITED,
    Kind,  # noqa: F401 (read by type comments)
    Limit,
)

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
"""The line for a shard that did not open. Either group has its id, depending on the version, or neither has."""
UNKNOWN_SHARD = ""
"""Stands for the id of a shard if the log names none."""
EXCERPT_LENGTH = 200


class LimitReached(FleetError):
    """A limit of the service is too low for the trial server. evidence: a sentence on how that has shown."""

    def __init__(self, kind, limit, evidence):
        # type: (Kind, Limit, str) -> None
        amounts = [_amount(kind, limit.soft)]
        # From Go 1.19, a program raises its limit on open files to the hard one.
        if kind == OPEN_FILES and limit.hard != limit.soft:
            amounts.append("at most " + _amount(kind, limit.hard))
        template = "The service's limit on {0} is too low: {1} ({2}). {3}"
        problem = template.format(kind.label, ", ".join(amounts), limit.source, evidence)
        super(LimitReached, self).__init__(problem, reason="limit")


def _amount(kind, number):
    # type: (Kind, float) -> str
    """Return an amount of a resource, for a message."""
    if number == UNLIMITED:
        return "unlimited"
    if kind in COUNTS:
        return str(int(number))
    if number >= resources.MIB:
        return resources.size(int(number))
    return "{0} bytes".format(int(number))


def attainable(limits):
    # type: (dict[Kind, Limit]) -> dict[Kind, Limit]
    """Return the limits that a child process can get.

    This process's own hard limit on open files is raised as far as needed.
    """
    wanted = limits.get(OPEN_FILES)
    if not wanted:
        return limits
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    needed = int(min(wanted.hard, MAX_OPEN_FILES))
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, max(hard, needed)))
    except ValueError:  # in a container, not even root can raise it, and systemd then takes the highest possible value
        source = "the highest that this node allows for " + wanted.source
        lowered = dict(limits)
        lowered[OPEN_FILES] = Limit(min(wanted.soft, hard), hard, source)
        return lowered
    return limits


class LimitWatch(object):
    """Watches one server. limits: those of the service. memory: the trial's own limit in bytes. log: the log's path.

    unopened: the first error for each shard that the server could not open, by its id or UNKNOWN_SHARD.
    """

    def __init__(self, limits, memory, log):
        # type: (dict[Kind, Limit], int, str) -> None
        self.unopened = {}  # type: dict[str, str]
        self._limits = {kind: limit for kind, limit in limits.items() if limit.soft != UNLIMITED}
        self._own_memory = memory
        self._log = log
        self._log_position = 0
        self._data_bytes = 0  # the size of the server's data segment at the last check_use()

    def rlimits(self):
        # type: () -> list[tuple[int, float, float]]
        """Return each resource that the kernel limits, with its soft and hard limit."""
        return [(kind.rlimit, limit.soft, limit.hard) for kind, limit in self._limits.items() if kind in ENFORCED]

    def check_log(self):
        # type: () -> None
        """Read the new lines of the log: note unopened shards, and raise LimitReached if they show that."""
        with io.open(self._log, "rb") as stream:
            stream.seek(self._log_position)
            for raw_line in stream:
                if not raw_line.endswith(b"\n"):  # the server is still writing it
                    break
                self._log_position += len(raw_line)
                self._check_line(to_native(raw_line.decode("utf-8", "replace")).strip())
        if FILE_SIZE in self._limits and os.path.getsize(self._log) >= self._limits[FILE_SIZE].soft:
            self._raise_if_limited(FILE_SIZE, "The trial server could not write its log")

    def _check_line(self, line):
        # type: (str) -> None
        excerpt = _excerpt(line)
        evidence = "The trial server logged: " + excerpt
        if "too many open files" in line.lower():
            self._raise_if_limited(OPEN_FILES, evidence)
        if "file too large" in line:
            self._raise_if_limited(FILE_SIZE, evidence)
        if OUT_OF_MEMORY.search(line) or NO_ADDRESSES.search(line):
            # The trial's own memory limit causes the same errors. So the service's limit on data is blamed only if it
            # is the lower one, and that on address space only if the server was far from the trial's limit.
            if DATA in self._limits and self._limits[DATA].soft < self._own_memory:
                self._raise_if_limited(DATA, evidence)
            if self._data_bytes < self._own_memory // 2:
                self._raise_if_limited(ADDRESS_SPACE, evidence)
        unopened = UNOPENED.search(line)
        if unopened:
            shard_id = unopened.group(1) or unopened.group(2)
            self.unopened.setdefault(shard_id or UNKNOWN_SHARD, excerpt)

    def check_use(self, pid):
        # type: (int) -> None
        """Raise LimitReached if the server has more threads or memory than the service may have."""
        status = procfs.numbers(procfs.read_text("/proc/{0}/status".format(pid)))
        self._data_bytes = status.get("VmData", self._data_bytes)
        threads = status.get("Threads", 0)
        for kind, used in ((TASKS, threads), (PROCESSES, threads), (MEMORY, resources.process_memory(pid))):
            if kind in self._limits and used > self._limits[kind].soft:
                evidence = "The trial server needs at least {0} to start".format(_amount(kind, used))
                raise LimitReached(kind, self._limits[kind], evidence)

    def check_connections(self, pid, live_pid):
        # type: (int, t.Optional[int]) -> None
        """Raise LimitReached if a started server has no descriptors left for the live server's connections."""
        if OPEN_FILES not in self._limits:
            return
        # The process may have raised its soft limit.
        current_limit = re.search(r"(?m)^Max open files +(\d+)", procfs.read_text("/proc/{0}/limits".format(pid)))
        files = [target for target in runtime().descriptors(pid).values() if not target.startswith("socket:")]
        sockets = [target for target in runtime().descriptors(live_pid).values() if target.startswith("socket:")]
        if current_limit and len(files) + len(sockets) >= int(current_limit.group(1)):
            evidence = "The trial server has {0} files open, and the running server has {1} sockets"
            raise LimitReached(OPEN_FILES, self._limits[OPEN_FILES], evidence.format(len(files), len(sockets)))

    def _raise_if_limited(self, kind, evidence):
        # type: (Kind, str) -> None
        """Raise LimitReached if the service has a limit of a kind."""
        if kind in self._limits:
            raise LimitReached(kind, self._limits[kind], evidence)


def _excerpt(line):
    # type: (str) -> str
    """Return the error field of a line of the log, or else its end, with the paths relative to the clone."""
    error_field = re.search(r'\berror"?[=:] ?"(.*?[^\\])"', line)
    text = error_field.group(1) if error_field else line
    with_relative_paths = re.sub(r"/proc/self/fd/\d+/", "", text)
    return with_relative_paths[-EXCERPT_LENGTH:]

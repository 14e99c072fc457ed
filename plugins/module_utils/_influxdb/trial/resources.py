# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The memory and disk space that a trial may take from a node in production.

A reserve of each belongs to production. That of memory is the one that node_memory() returns. That of a
disk is a tenth of its size, between DISK_RESERVE and LARGEST_DISK_RESERVE. A trial starts only if what it needs leaves
the reserves untouched, and is stopped when half of one is used up, no matter by whom.

The needs are estimates. Unless the operator sets a limit, the trial server is taken to need as much memory as the live
one, and at least SMALLEST_LIMIT. The disk space for the trial server's compactions is not counted. Nor is that for
users' queries, which is checked as they take it: the data is compared even if they do not fit.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.memory import node_memory
from ..._host.paths import free_space, path_text
from ..._host.procfs import numbers, read_text
from ..snapshot import mirror, placement

MIB = 1 << 20
SMALLEST_LIMIT = 256 * MIB
DISK_RESERVE = mirror.RESERVE
LARGEST_DISK_RESERVE = 512 * MIB

Abort = collections.namedtuple("Abort", ["message", "reason"])
"""Why a running trial must be stopped. reason: "memory" or "disk"; None if it is neither."""


def size(number):
    # type: (int) -> str
    """Return a number of bytes in whole MiB, for a message."""
    return "{0} MiB".format(max(0, number) // MIB)


def process_memory(pid):
    # type: (t.Optional[int]) -> int
    """Return the resident and swapped bytes of a process, or 0 if there is no such process."""
    if not pid:
        return 0
    statm = read_text("/proc/{0}/statm".format(pid)).split()
    if not statm:
        return 0
    resident_pages = int(statm[1])
    file_pages = int(statm[2])  # mapped files do not count, because the kernel can evict them
    swapped_bytes = numbers(read_text("/proc/{0}/status".format(pid))).get("VmSwap", 0)
    return (resident_pages - file_pages) * os.sysconf("SC_PAGE_SIZE") + swapped_bytes


def memory_limit(requested, production, available, reserve):
    # type: (int, int, int, int) -> int
    """Return the trial server's limit: the requested one, or for 0 all spare memory. All numbers are bytes.

    Raises FleetError if the spare memory is less than the request, or without one less than the live server needs.
    """
    if requested < 0:
        raise FleetError("The memory limit is negative", "a number of MiB, or 0 for all spare memory")
    spare = available - reserve
    if requested:
        needed = requested
        limit = requested
    else:
        needed = max(production, SMALLEST_LIMIT)
        limit = spare
    if needed > spare:
        problem = (
            "Not enough free memory: the trial needs {0}; {1} are available, of which {2} are reserved for production"
        )
        raise FleetError(
            problem.format(size(needed), size(available), size(reserve)),
            remedy="free some memory, set a lower memory limit, or rehearse on a clone of the node",
            reason="memory",
        )
    return limit


def disk_reserve(disk):
    # type: (dict[str, int]) -> int
    """Return the bytes of a disk that are reserved for production. disk: a result of free_space."""
    return int(max(DISK_RESERVE, min(LARGEST_DISK_RESERVE, disk["total"] // 10)))


def disk_plan(dirs, storage, work_dir, package_bytes, must_fit=True, copies_all=False):
    # type: (dict[str, str], str, str, int, bool, bool) -> dict[str, t.Any]
    """Return the snapshot's mode and the bytes needed. Raises FleetError if a disk lacks them."""
    snapshot_plan = placement.plan(dirs, storage)
    if copies_all:
        snapshot_plan.update(mode="copy", copied_bytes=snapshot_plan["bytes"])
    # Mutable files count a second time: the trial server may rewrite them.
    rewritten_bytes = sum(placement.mutable_bytes_in(path) for path in dirs.values())
    needs = {storage: snapshot_plan["copied_bytes"] + rewritten_bytes, work_dir: package_bytes}
    if must_fit:
        require_space(needs)
    return {"snapshot_mode": snapshot_plan["mode"], "disk_bytes": sum(needs.values())}


def require_space(needs):
    # type: (dict[str, int]) -> None
    """Raise FleetError unless the bytes for each path fit on its disk, beside the reserve."""
    for path in sorted(needs):
        disk = free_space(path)
        needed = placement.bytes_on_device(needs, disk["device"])
        reserve = disk_reserve(disk)
        if disk["free"] < needed + reserve:
            problem = (
                "Not enough disk space for {0}: the trial needs {1}; {2} are free, "
                "of which {3} are reserved for production"
            )
            raise FleetError(
                problem.format(path_text(path), size(needed), size(disk["free"]), size(reserve)),
                remedy="free some disk space",
                reason="disk",
            )


def shortage(*paths):
    # type: (*str) -> t.Optional[Abort]
    """Return why a running trial must give way to production, or None. paths: those whose disks are checked."""
    memory = node_memory()
    if memory.available < memory.reserve // 2:
        message = "The trial was stopped because the node had only {0} of memory left.".format(size(memory.available))
        return Abort(message, "memory")
    for path in paths:
        disk = free_space(path)
        if disk["free"] < disk_reserve(disk) // 2:
            message = "The trial was stopped because the disk of {0} was almost full.".format(path_text(path))
            return Abort(message, "disk")
    return None


def over_limit(limit):
    # type: (int) -> str
    """Return the message for a trial server that has reached the trial's own memory limit."""
    return "The trial server reached its memory limit of {0}.".format(size(limit))

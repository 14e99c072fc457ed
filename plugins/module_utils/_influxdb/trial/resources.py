# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The memory and disk space that a trial may take from a node in production."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host.paths import free_space, path_text
from ..._host.procfs import numbers, read_text
from ..snapshot import mirror, placement

try:
    from typing import Any, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MIB = 1 << 20
SMALLEST_LIMIT = 256 * MIB
MEMORY_RESERVE = 256 * MIB
DISK_RESERVE, LARGEST_DISK_RESERVE = mirror.RESERVE, 512 * MIB
"""A trial starts only if it leaves the reserves to production, and is stopped when half of one is used up."""

CONTAINER_LIMITS = (
    ("memory.max", "memory.stat", "anon"),
    ("memory/memory.limit_in_bytes", "memory/memory.stat", "total_rss"),
)
"""For cgroup v2 and v1: the file with the limit, and the file and key with the usage."""


def size(number):
    # type: (int) -> str
    return "{0} MiB".format(max(0, number) // MIB)


def node_memory(root=""):
    # type: (str) -> Tuple[int, int]
    """Return the available bytes and the reserve. In a container, /proc/meminfo describes the host."""
    info = numbers(read_text(root + "/proc/meminfo"))
    total, available = info["MemTotal"], info.get("MemAvailable", info["MemFree"] + info.get("Inactive(file)", 0))
    for limit_file, usage_file, key in CONTAINER_LIMITS:
        limit = read_text(root + "/sys/fs/cgroup/" + limit_file).strip()
        if limit.isdigit():
            used = numbers(read_text(root + "/sys/fs/cgroup/" + usage_file)).get(key, 0)
            total, available = min(total, int(limit)), min(available, int(limit) - used)
    return available, max(MEMORY_RESERVE, total // 10)


def process_memory(pid):
    # type: (Optional[int]) -> int
    """Return the resident and swapped bytes of a process, without mapped files, which the kernel can evict; 0 if it is gone."""
    pages = read_text("/proc/{0}/statm".format(pid)).split() if pid else []
    if not pages:
        return 0
    swapped = numbers(read_text("/proc/{0}/status".format(pid))).get("VmSwap", 0)
    return (int(pages[1]) - int(pages[2])) * os.sysconf("SC_PAGE_SIZE") + swapped


def memory_limit(requested, production, available, reserve):
    # type: (int, int, int, int) -> int
    """Return the limit in bytes: the requested one, or all spare memory provided that a second production server fits into it."""
    if requested < 0:
        raise FleetError("The memory limit is negative", "a number of MiB, or 0 for all spare memory")
    needed = requested or max(production, SMALLEST_LIMIT)
    if needed > available - reserve:
        raise FleetError(
            "Not enough free memory: the trial needs {0}; {1} are available, of which {2} are reserved for production".format(
                size(needed), size(available), size(reserve)
            ),
            remedy="free some memory, set a lower memory limit, or rehearse on a clone of the node",
            reason="memory",
        )
    return requested or available - reserve


def disk_reserve(disk):
    # type: (Dict[str, int]) -> int
    return int(max(DISK_RESERVE, min(LARGEST_DISK_RESERVE, disk["total"] // 10)))


def disk_plan(dirs, storage, work_dir, package_bytes):
    # type: (Dict[str, str], str, str, int) -> Dict[str, Any]
    """Return the snapshot's mode and the bytes needed. Mutable files count twice: the trial server may rewrite them."""
    plan = placement.plan(dirs, storage)
    mutable = sum(other for top in dirs.values() for _directory, _immutable, other in placement.usage(top))
    needs = {storage: plan["copied_bytes"] + mutable, work_dir: package_bytes}
    for path in sorted(needs):
        disk = free_space(path)
        needed = sum(number for other, number in needs.items() if free_space(other)["device"] == disk["device"])
        if disk["free"] < needed + disk_reserve(disk):
            raise FleetError(
                "Not enough disk space for {0}: the trial needs {1}; {2} are free, of which {3} are reserved for production".format(
                    path_text(path), size(needed), size(disk["free"]), size(disk_reserve(disk))
                ),
                remedy="free some disk space",
                reason="disk",
            )
    return {"snapshot_mode": plan["mode"], "disk_bytes": sum(needs.values())}


def shortage(*paths):
    # type: (*str) -> Tuple[str, str]
    """Return why a running trial must give way to production, and the reason memory or disk; or two empty strings."""
    available, reserve = node_memory()
    if available < reserve // 2:
        return "The trial was stopped because the node had only {0} of memory left.".format(size(available)), "memory"
    for path in paths:
        disk = free_space(path)
        if disk["free"] < disk_reserve(disk) // 2:
            return "The trial was stopped because the disk of {0} was almost full.".format(path_text(path)), "disk"
    return "", ""


def over_limit(limit):
    # type: (int) -> str
    return "The trial server reached its memory limit of {0}.".format(size(limit))

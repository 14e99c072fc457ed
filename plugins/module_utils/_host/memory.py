# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The memory that a node has left, and the part of it that a trial must leave to production."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .procfs import numbers, read_text

MEMORY_RESERVE = 256 << 20
CONTAINER_LIMITS = (
    ("memory.max", "memory.stat", "anon"),
    ("memory/memory.limit_in_bytes", "memory/memory.stat", "total_rss"),
)
"""For cgroup v2 and v1: the file with the limit, and the file and key with the usage."""

NodeMemory = collections.namedtuple("NodeMemory", ["available", "reserve"])


def node_memory(root=""):
    # type: (str) -> NodeMemory
    """Return the bytes that are available on the node, and those reserved for production."""
    meminfo = numbers(read_text(root + "/proc/meminfo"))
    total = meminfo["MemTotal"]
    estimate_for_old_kernels = meminfo["MemFree"] + meminfo.get("Inactive(file)", 0)
    available = meminfo.get("MemAvailable", estimate_for_old_kernels)

    # In a container, /proc/meminfo describes the host.
    for limit_file, usage_file, key in CONTAINER_LIMITS:
        limit = read_text(root + "/sys/fs/cgroup/" + limit_file).strip()
        if limit.isdigit():
            used = numbers(read_text(root + "/sys/fs/cgroup/" + usage_file)).get(key, 0)
            total = min(total, int(limit))
            available = min(available, int(limit) - used)
    return NodeMemory(available, reserve=max(MEMORY_RESERVE, total // 10))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How much memory a trial gets."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.resources import (
    MIB,
    disk_reserve,
    memory_limit,
    node_memory,
)

OLD_KERNEL = "MemTotal: 10240000 kB\nMemFree: 1024000 kB\nInactive(file): 2048000 kB\n"


@pytest.mark.parametrize(
    "meminfo, cgroup, expected",
    [
        (OLD_KERNEL, {}, (3000, 1000)),
        (OLD_KERNEL + "MemAvailable: 5120000 kB\n", {"memory.max": "max"}, (5000, 1000)),
        (OLD_KERNEL, {"memory.max": 900 * MIB, "memory.stat": "anon 104857600"}, (800, 256)),
        (
            OLD_KERNEL,
            {"memory/memory.limit_in_bytes": 900 * MIB, "memory/memory.stat": "total_rss 104857600"},
            (800, 256),
        ),
    ],
)
def test_available_memory_and_reserve(tmpdir, meminfo, cgroup, expected):
    tmpdir.join("proc/meminfo").write(meminfo, ensure=True)
    for name, content in cgroup.items():
        tmpdir.join("sys/fs/cgroup", name).write("{0}\n".format(content), ensure=True)
    assert node_memory(str(tmpdir)) == tuple(number * MIB for number in expected)


@pytest.mark.parametrize("requested, production, expected", [(0, 700, 700), (500, 900, 500)])
def test_the_limit_leaves_the_reserve(requested, production, expected):
    assert memory_limit(requested * MIB, production * MIB, 1000 * MIB, 300 * MIB) == expected * MIB


@pytest.mark.parametrize("requested, production", [(0, 701), (701, 1), (-1, 1)])
def test_a_trial_that_does_not_fit_is_refused(requested, production):
    with pytest.raises(FleetError, match="memory"):
        memory_limit(requested * MIB, production * MIB, 1000 * MIB, 300 * MIB)


@pytest.mark.parametrize("total, expected", [(350, 64), (2000, 200), (10**6, 512)])
def test_the_disk_reserve_follows_the_size_of_the_volume(total, expected):
    assert disk_reserve({"total": total * MIB}) == expected * MIB

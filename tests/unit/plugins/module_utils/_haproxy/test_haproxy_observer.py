# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy.observer import current_processes


@pytest.mark.parametrize(
    ("commands", "units", "expected"),
    [
        ({1: "-Ws", 2: "-Ws"}, {}, [1, 2]),
        ({1: "-sf 2 3 -x sockpair@4 -Ws", 2: "-Ws", 3: "-sf 2", 4: "-sf 2 3 -x sockpair@4 -Ws"}, {}, [1, 4]),
        ({5: "-D", 6: "-D -st 5 -n 6"}, {}, [6]),
        ({1: "-Ws", 7: "-Ws"}, {1: "haproxy.service", 7: "other.service"}, [1]),
    ],
)
def test_replaced_workers_and_other_instances_do_not_count(commands, units, expected):
    processes = [{"pid": pid, "args": ["haproxy"] + commands[pid].split()} for pid in sorted(commands)]
    assert [one["pid"] for one in current_processes(processes, "haproxy.service", units.get)] == expected

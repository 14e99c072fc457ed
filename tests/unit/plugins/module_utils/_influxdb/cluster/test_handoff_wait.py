# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import hinted_handoff
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.hinted_handoff import wait_until_drained


def wait(sizes, stall_timeout):
    """Return whether the queues drained, and after how many seconds. A size of None is a failed query."""
    sizes, pauses = iter(sizes), []

    def read():
        size = next(sizes)
        if size is None:
            raise FleetError("data1 is unreachable")
        return {"drained": not size, "bytes": size}

    return wait_until_drained(read, stall_timeout, lambda: sum(pauses), pauses.append, lambda _found: None)[
        "drained"
    ], sum(pauses)


def test_shrinking_queues_outlast_the_timeout():
    assert wait([None] + list(range(100, -1, -1)), 20) == (True, 505)


def test_fluctuating_queues_time_out():
    assert wait(itertools.cycle([9, 5, 7]), 20) == (False, 25)


def test_zero_does_not_wait():
    assert wait([9], 0) == (False, 0)


def test_a_lasting_error_is_raised():
    with pytest.raises(FleetError, match="unreachable"):
        wait([None] * 5, 20)


@pytest.mark.parametrize(
    ("queuing", "seconds"), [({"a": 0, "b": 0}, 0), ({"a": 2, "b": 6}, 6), ({"a": 60, "b": 999}, 90)]
)
def test_owners_get_a_fixed_time_to_deliver(monkeypatch, queuing, seconds):
    pauses = []
    monkeypatch.setattr(hinted_handoff, "_is_queuing", lambda _nodes, address: sum(pauses) < queuing[address])
    hinted_handoff.await_delivery(None, [{"owners": [{"address": "a"}, {"address": "b"}]}], pauses.append)
    assert sum(pauses) == seconds

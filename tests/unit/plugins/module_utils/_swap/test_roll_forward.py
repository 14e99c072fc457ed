# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A requested rollback that fails returns to the version that served."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import DataChange
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

host = swaps.host
REQUESTED = {"state": "restored", "package": None, "files": [], "roll_forward": True}
FAULTS = {
    "crash": lambda host: host.behaviour.update({swaps.OLD: swaps.CRASHES}),
    "start script": lambda host: setattr(host, "never_said_up", (swaps.OLD,)),
    "package": lambda host: host.failing.update({"install 1.3.9-1": FleetError("the script refused")}),
}


def repair(host):
    host.behaviour[swaps.OLD], host.never_said_up, host.failing = swaps.GOOD, (), {}


@pytest.mark.parametrize("stop_first", [False, True])
@pytest.mark.parametrize("fault", sorted(FAULTS))
def test_the_new_version_serves_again_and_a_later_rollback_works(host, fault, stop_first):
    swaps.swap(host, stop_first=stop_first)
    FAULTS[fault](host)
    result = swaps.swap(host, stop_first=stop_first, **REQUESTED)
    assert result["outcome"] == "swapped"
    assert result["error"].startswith("The rollback failed") and "The new version serves again" in result["error"]
    swaps.assert_new(host)
    repair(host)
    assert swaps.swap(host, stop_first=stop_first, **REQUESTED)["outcome"] == "restored"
    swaps.assert_old(host)


def test_a_node_that_was_down_is_not_returned(host):
    swaps.swap(host)
    FAULTS["crash"](host)
    host.running = ""
    assert (swaps.swap(host, **REQUESTED)["outcome"], host.version) == ("failed", "1.3.9-1")


def test_restored_data_is_not_given_to_the_new_version(host):
    change = DataChange()
    change.undo = lambda note: True
    swaps.swap(host)
    FAULTS["crash"](host)
    assert (swaps.swap(host, [change], **REQUESTED)["outcome"], host.version) == ("failed", "1.3.9-1")


def test_without_the_new_package_the_error_says_so(host):
    swaps.swap(host)
    FAULTS["crash"](host)
    request = swaps.request_for(host, run="later", **REQUESTED)
    os.unlink(host.path("stage", "new.deb"))
    result = swaps.call_for(host, request).perform(20.0)
    assert result["outcome"] == "failed" and "influxdb 1.4.3-1 is no longer beside the old one" in result["error"]


@pytest.mark.parametrize(("state", "check"), [("restored", swaps.assert_old), ("swapped", swaps.assert_new)])
@pytest.mark.slow
def test_a_kill_at_any_point_is_finished_in_either_direction(tmpdir, monkeypatch, state, check):
    for at in itertools.count(1, 3):
        with monkeypatch.context() as patch:
            node = swaps.watched(swaps.Host(str(tmpdir.mkdir(str(at)))), patch)
            swaps.swap(node)
            FAULTS["crash"](node)
            if not swaps.killed_swap(node, at, **REQUESTED):
                return
            repair(node)
            swaps.swap(node, state=state)
            check(node)

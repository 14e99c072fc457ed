# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import Journal, inherit_outages, new_record


def swapped(former, stopped, up=None):
    """Return the record of a swap that follows another."""
    record, now = new_record("a", "swapped", "r1"), [stopped]
    inherit_outages(record, former)
    journal = Journal(record, lambda: now[0], lambda: now[0], lambda _record: None)
    journal.went_down()
    if up:
        now[0] = up
        journal.came_up()
    return record


def test_a_rollback_keeps_the_outage_of_its_upgrade():
    assert swapped(swapped({}, 10, 15), 40, 42)["outages"] == [{"stopped": 10, "up": 15}, {"stopped": 40, "up": 42}]


def test_an_outage_lasts_until_a_later_swap_sees_the_server():
    assert swapped(swapped({}, 10), 40, 42)["outages"] == [{"stopped": 10, "up": 42}]


def test_an_outage_begins_with_the_last_response_and_a_second_stop_does_not_shorten_it():
    record, now = new_record("a", "swapped", "r1"), [10]
    journal = Journal(record, lambda: now[0], lambda: now[0], lambda _record: None)
    for stop, last_response in ((10, 60), (70, 75)):
        now[0] = stop
        journal.went_down()
        journal.served_until(last_response)
    now[0] = 80
    journal.came_up()
    assert (record["downtime"], record["outages"]) == (20, [{"stopped": 60, "up": 80}])

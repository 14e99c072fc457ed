# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import Observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.rule import forecast


class TwoGaps(Observer):
    def parts(self):
        return [
            ("settings", lambda: {"unchecked": ["first"]}),
            ("jobs", lambda: {"jobs": {}}),
            ("logins", lambda: {"unchecked": ["second"]}),
        ]


def test_the_gaps_of_all_parts_are_kept():
    params = {"url": None, "service": "dbfleet-none", "program": "dbfleet-none", "config": None}
    assert TwoGaps(params, {}).observe()["unchecked"] == ["first", "second"]


class SlowJobs(Observer):
    def parts(self):
        return [("jobs", self._renamed)]

    def _renamed(self):
        raise FleetError("No response in 31 seconds")


def test_the_subject_of_a_failed_part_is_its_name():
    params = {"url": None, "service": "dbfleet-none", "program": "dbfleet-none", "config": None}
    [blocker] = forecast(SlowJobs(params, {}).observe(), {})["findings"]
    assert blocker["subjects"] == ["jobs", "listeners"]  # no server runs

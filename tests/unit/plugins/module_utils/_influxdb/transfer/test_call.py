# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A job's error reaches the call that follows the job."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import call
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.transfer import Transfer


class State(object):
    lock = None
    unsent_dir = "/unsent"
    files = ()

    def write(self, _name, _content):
        pass


class Unread(Transfer):
    def __init__(self):  # pylint: disable=super-init-not-called
        self.state = self._scanner = State()
        self.record = self.empty_record()
        self.accepted = []

    def work(self):
        self.record["unread"] = ["Shard 1 is bad"]


def raised(record, monkeypatch):
    monkeypatch.setattr(call, "State", lambda *_arguments: State())
    with pytest.raises(FleetError) as caught:
        call.Call(Transfer, {}, False, None)._outcome(record)
    return caught.value


def test_an_error_keeps_its_fields_and_the_id_that_excuses_it(monkeypatch):
    job = Unread()
    job.run()
    error = raised(job.record, monkeypatch)
    assert (error.problem, error.facts["acceptable"]) == ("Shard 1 is bad", ["verification-partial"])


def test_the_record_of_an_earlier_release_has_only_a_text(monkeypatch):
    text = "Bad. What to do: wait."
    assert str(raised(dict(Transfer.empty_record(), error=text), monkeypatch)) == text

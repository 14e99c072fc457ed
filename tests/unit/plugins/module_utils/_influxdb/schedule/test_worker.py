# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Lock, wait_until
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.worker import run_detached


def test_a_slow_run_is_finished_under_the_lock_and_no_other_begins(tmpdir):
    def work(checkpoint):
        wait_until(tmpdir.join("answered").exists, 60)
        tmpdir.ensure("first")
        checkpoint()
        tmpdir.ensure("second")

    lock = Lock(str(tmpdir / "lock"))
    lock.take({})
    with pytest.raises(FleetError, match="has not finished"):
        run_detached(work, 0)
    lock.release()
    assert not lock.is_free()
    tmpdir.ensure("answered")
    assert wait_until(lock.is_free, 60)
    assert tmpdir.join("first").exists() and not tmpdir.join("second").exists()


def test_a_killed_process_is_no_success():
    with pytest.raises(FleetError, match="killed"):
        run_detached(lambda _checkpoint: os._exit(0), 60)


def test_an_error_keeps_its_fields():
    def work(_checkpoint):
        raise FleetError("Full", remedy="free space")

    with pytest.raises(FleetError) as caught:
        run_detached(work, 60)
    assert (caught.value.problem, caught.value.remedy) == ("Full", "free space")

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The hand-over of a stopped service to the background process."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.lock import PackageLock
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import lease


class Service(object):
    """Records each call as "NAME METHOD", and fails at one."""

    def __init__(self, name, calls, failing):
        self._name = name
        self._calls = calls
        self._failing = failing

    def __getattr__(self, method):
        def call(*_arguments):
            self._calls.append(self._name + " " + method)
            if method == self._failing:
                raise FleetError("it failed")

        return call


def stop(directory, monkeypatch, calls, failing=""):
    monkeypatch.setattr(lease, "SECONDS", 0.0)
    monkeypatch.setattr(lease, "detach", lambda action, log: action())
    services = [Service("background", calls, failing), Service("module", calls, failing)]
    lease.Lease(str(directory)).stop(services.pop, PackageLock())


def test_the_background_process_holds_the_service_before_the_module_releases_it(tmpdir, monkeypatch):
    calls = []
    stop(tmpdir, monkeypatch, calls)
    assert calls[:3] == ["module hold", "module stop", "module stop_by_script"]
    assert calls[3:] == ["background adopt", "background hold", "background release", "module release"]
    assert tmpdir.listdir() == []


def test_a_failed_stop_leaves_no_hold(tmpdir, monkeypatch):
    calls = []
    with pytest.raises(FleetError):
        stop(tmpdir, monkeypatch, calls, failing="stop")
    assert calls == ["module hold", "module stop", "module release"]
    assert not lease.Lease(str(tmpdir)).is_active()

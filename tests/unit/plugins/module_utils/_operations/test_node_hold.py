# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_hold


class Host(object):
    """A lease and a package lock that only record what is done to them."""

    def __init__(self, has_lease):
        self.has_lease = has_lease
        self.effects = []

    def is_active(self):
        return self.has_lease

    def end(self):
        self.effects.append("end")

    def stop(self, _service_manager, _package_lock):
        self.effects.append("stop")

    def wait(self):
        self.effects.append("wait")


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize(
    ("state", "has_lease", "changed", "effects"),
    [
        ("idle", False, False, ["wait"]),
        ("idle", True, False, []),
        ("stopped", False, True, ["stop"]),
        ("stopped", True, False, ["stop"]),
        ("released", False, False, ["end"]),
        ("released", True, True, ["end"]),
    ],
)
def test_hold(monkeypatch, state, has_lease, changed, effects, check_mode):
    host = Host(has_lease)
    monkeypatch.setattr(node_hold, "Lease", lambda _state_dir: host)
    monkeypatch.setattr(node_hold.lock, "of_host", lambda: host)
    options = {"state": state, "state_dir": "/state", "service": "influxdb", "binary": None}

    assert node_hold.execute(options, check_mode) == {"changed": changed}
    assert host.effects == ([] if check_mode else effects)


@pytest.mark.parametrize("check_mode,expected", [(False, ["hold", "stop", "release"]), (True, [])])
def test_down_leaves_the_service_stopped_but_not_held(monkeypatch, check_mode, expected):
    effects = []

    class Service(object):
        def __getattr__(self, name):
            return lambda: effects.append(name)

    monkeypatch.setattr(node_hold, "manager", lambda *_arguments: Service())
    assert node_hold.execute({"state": "down", "state_dir": "/state", "service": "db"}, check_mode) == {"changed": True}
    assert effects == expected

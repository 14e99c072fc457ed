# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Swaps to a package of another name, with the conversion to InfluxDB 2 as their data change."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.package_manager import Installed
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion.servers import (
    LATER_TSM,
    Server,
    simulate,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap.test_forward import NEW, OLD
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents

NAMES = {OLD + "-1": "influxdb", NEW + "-1": "influxdb2"}


class Host(swaps.Host):
    """The two packages conflict, and neither version may start on the other's data."""

    is_removed = False
    server = None

    def __init__(self, root):
        super(Host, self).__init__(str(root.mkdir("host")))
        self.put("stage/new.deb", "influxdb2 {0}-1".format(NEW))
        self.server = Server(root)

    def installed(self, name):
        return (
            Installed(self.version, self.intact)
            if name == NAMES[self.version] and not self.is_removed
            else Installed("", False)
        )

    def remove(self, names):
        if NAMES[self.version] in names and not self.is_removed:
            self.effect("remove " + NAMES[self.version])
            self.is_removed = self.replaced = True
            self.effect("removed")

    def install(self, *paths):
        for name, version in map(self.fields, paths):
            assert self.is_removed or name == NAMES[self.version]
            assert (name == "influxdb2") <= self.server.v2.join("influxd.bolt").exists()
            assert name == "influxdb" or self.get("etc/influxdb.conf") == "new"
            self.effect("install " + version)
            self.version, self.intact, self.is_removed, self.replaced = version, False, False, True
            self.effect("unpacked " + version)
            self.intact = True

    def _run_process(self):
        if self.server:
            change = self.server.conversion()
            if change.has_data():
                self.server.take_snapshot()
            assert (
                not self.is_removed and not change.is_unfinished() and change.has_data() == (self.version == NEW + "-1")
            )
        super(Host, self)._run_process()

    def swap(self, state="swapped", **options):
        new = swaps.package(self, NEW)._replace(name="influxdb2") if state == "swapped" else None
        options = dict(
            {"package": new, "stop_first": not new, "keep": [], "data": [self.server.conversion()]}, **options
        )
        return swaps.swap(self, state=state, **options)["outcome"]

    def assert_new(self):
        swaps.assert_new(self)
        assert not self.is_removed and self.server.conversion().has_data()

    def assert_old(self):
        swaps.assert_old(self)
        assert not self.is_removed
        self.server.assert_returned()


@pytest.fixture
def hosts(tmpdir, monkeypatch):
    """Yield new hosts. Only the effects of the latest one count."""

    def generate():
        for number in itertools.count():
            monkeypatch.undo()
            simulate(monkeypatch, tmpdir)
            yield swaps.watched(Host(tmpdir.mkdir(str(number))), monkeypatch)

    return generate()


def killed(hosts, state, prepare=lambda host: None):
    """Yield a host for each point at which a swap can be killed. Its own record changes no state, so it is skipped."""
    [first] = itertools.islice(hosts, 1)
    prepare(first)
    del first.calls[:]
    first.swap(state)
    for at in [
        number for number, name in enumerate(first.calls, 1) if name != "record" and not name.startswith("before")
    ]:
        [host] = itertools.islice(hosts, 1)
        prepare(host)
        host.effects, host.kill_at = 0, at
        with pytest.raises(swaps.Killed):
            host.swap(state)
        host.kill_at = None
        yield host


def upgrade_and_write(host):
    assert host.swap() == "swapped"
    host.server.write_under_v2()


def test_the_old_version_serves_until_the_package_is_replaced_and_a_second_run_changes_nothing(hosts):
    host = next(hosts)
    assert [host.swap(), host.swap()] == ["swapped", "unchanged"]
    assert host.calls.index("remove influxdb") < host.calls.index("unpacked 1.4.3-1") < host.calls.index("stop")
    assert [host.swap("restored"), host.swap("restored"), host.swap()] == ["restored", "unchanged", "swapped"]
    host.assert_new()


def test_another_name_is_refused_without_a_conversion(hosts):
    with pytest.raises(FleetError, match="the same package in two versions"):
        next(hosts).swap(data=[])


def test_a_failed_installation_is_undone_without_a_restart(hosts):
    host = next(hosts)
    host.failing = swaps.Once({"install 1.4.3-1": FleetError("dpkg could not install")})
    assert (host.swap(), host.pid) == ("restored", 1)
    host.assert_old()


def test_a_version_that_does_not_start_is_replaced_by_the_old_package(hosts):
    host = next(hosts)
    host.behaviour[NEW] = swaps.CRASHES
    assert host.swap() == "restored"
    host.assert_old()


@pytest.mark.slow
def test_a_killed_upgrade_is_resumed(hosts):
    for host in killed(hosts, "swapped"):
        assert host.swap() in ("swapped", "unchanged")
        host.assert_new()
        host.server.assert_converted()


@pytest.mark.slow
def test_a_killed_upgrade_is_rolled_back(hosts):
    for host in killed(hosts, "swapped"):
        assert host.swap("restored") in ("restored", "unchanged")
        host.assert_old()
        assert contents(host.server.v1) == host.server.original


@pytest.mark.slow
def test_a_killed_rollback_is_resumed_with_the_later_writes(hosts):
    for host in killed(hosts, "restored", upgrade_and_write):
        assert host.swap("restored") in ("restored", "unchanged")
        host.assert_old()
        assert host.server.v1.join("data/süd/autogen/10", LATER_TSM).exists()


@pytest.mark.slow
def test_a_killed_rollback_is_upgraded_again_with_the_later_writes(hosts):
    for host in killed(hosts, "restored", upgrade_and_write):
        assert host.swap() in ("swapped", "unchanged")
        host.assert_new()
        assert host.server.v2.join("engine", host.server.path_in_v2("data/süd/autogen/10"), LATER_TSM).exists()

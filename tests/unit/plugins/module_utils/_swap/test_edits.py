# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which changes to a file are taken for the operator's, and stay."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Backup
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

host = swaps.host


@pytest.mark.parametrize("boot,is_kept", [(-100, False), (100, True), (300, False)], ids=["none", "before", "after"])
def test_only_an_edit_after_a_reboot_survives_an_interrupted_installation(host, monkeypatch, boot, is_kept):
    options = {"files": [], "preserve": [host.path("etc")]}
    host.failing = swaps.Once({"installed 1.4.3-1": swaps.Killed()})
    with pytest.raises(swaps.Killed):
        swaps.swap(host, **options)
    now = time.time()
    for name in ("etc/influxdb.conf", "etc/added.conf"):
        host.put(name, "edited")
        os.utime(host.path(name), (now + 200, now + 200))
    monkeypatch.setattr(procfs, "process", lambda pid: procfs.Process(pid, 0, now + boot, False))

    assert swaps.swap(host, **options)["outcome"] == "swapped"
    assert host.get("etc/influxdb.conf") == ("edited" if is_kept else "old")
    assert os.path.exists(host.path("etc/added.conf")) == is_kept


@pytest.mark.parametrize("served_at,expected", [(None, False), (1000, True), (3000, False)])
def test_the_backup_of_an_earlier_release_knows_an_edit_by_its_time(tmpdir, served_at, expected):
    config = tmpdir.join("config")
    config.write("changed")
    config.setmtime(2000)
    before = {"files": [{"dest": str(config), "existed": True, "sha256": "other"}]}
    tmpdir.join("swap/before.json").write(json.dumps(before), ensure=True)
    if served_at:
        tmpdir.ensure("swap/served").setmtime(served_at)
    assert Backup(str(tmpdir.join("swap"))).was_edited(str(config)) == expected

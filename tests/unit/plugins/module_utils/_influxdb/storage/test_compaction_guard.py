# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.compaction_guard import CompactionGuard
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap.swap_hooks import StorageHooks
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

host = swaps.host


@pytest.mark.parametrize(
    "command", ["yes | /usr/bin/influx_inspect", "influx_inspect", "setpriv --reuid x /usr/bin/influx_inspect"]
)
def test_each_form_of_the_compaction_is_skipped(tmpdir, command):
    guard = CompactionGuard("influxdb", str(tmpdir))
    guard.install()
    script = tmpdir.join("start.sh")
    script.write("{0} buildtsi -compact-series-file -datadir {1}\necho started\n".format(command, tmpdir))
    result = run_command(["bash", "-e", str(script)], {"BASH_ENV": guard.functions})
    assert result.out.splitlines() == ["Series file compaction is disabled by " + guard.functions, "started"]


@pytest.mark.parametrize("shell", [["sh"], ["bash"], ["bash", "--posix"]])
def test_any_shell_reads_the_defaults_file_and_other_commands_still_run(tmpdir, shell):
    guard = CompactionGuard("influxdb", str(tmpdir))
    tmpdir.ensure("etc/default/influxdb").write("OPTS=report")
    tmpdir.join("influx_inspect").write('#!/bin/sh\necho "ran $1"\n')
    tmpdir.join("influx_inspect").chmod(0o755)
    guard.install()
    result = run_command(shell + ["-ec", ". {0}; PATH={1}; influx_inspect $OPTS".format(guard.loader, tmpdir)])
    assert result == (0, "ran report\n", "")


def test_the_defaults_file_keeps_its_content_and_mode(tmpdir):
    defaults = tmpdir.ensure("etc/default/influxdb")
    defaults.write("SECRET=1\n")
    defaults.chmod(0o600)
    guard = CompactionGuard("influxdb.service", str(tmpdir))
    assert [guard.install(), guard.install(), guard.remove(), guard.remove()] == [True, False, True, False]
    assert (defaults.read(), swaps.mode_of(str(defaults)), defaults.dirpath().listdir()) == (
        "SECRET=1\n",
        0o600,
        [defaults],
    )


def hooks_for(host, old, new):
    os.makedirs(host.path("root/run/systemd/system"))
    params = {
        "data_dir": host.path("data"),
        "wal_dir": host.path("wal"),
        "from_version": old,
        "to_version": new,
        "index_version": "tsi1",
    }
    copies = swaps.CountedStore(host, swaps.request_for(host).id).backup_dir
    return StorageHooks(params, CompactionGuard("influxdb", host.path("root")), copies, host.run_command)


@pytest.mark.parametrize(
    "old,new,expected",
    [("1.6.7rc0", "1.8.10", [False, False]), ("1.8.10", "1.12.4", [True, False]), ("1.11.8", "1.12.4", [True, True])],
)
def test_every_version_that_compacts_starts_guarded(host, old, new, expected):
    hooks, guarded, start = hooks_for(host, old, new), [], host.start
    host.start = lambda: (guarded.append(os.path.exists(hooks.guard.loader)), start())[1]
    swaps.swap(host, hooks=hooks)
    swaps.swap(host, hooks=hooks, state="restored")
    assert guarded == expected


@pytest.mark.parametrize("guarded", [True, False])
def test_a_failed_installation_leaves_the_guard_as_it_was(host, guarded):
    hooks = hooks_for(host, "1.11.8", "1.12.4")
    if guarded:
        hooks.guard.install()
        host.service_files = [hooks.guard.loader]
    host.failing = {"install 1.4.3-1": FleetError("dpkg failed")}
    assert swaps.swap(host, hooks=hooks)["outcome"] == "restored"
    assert os.path.exists(hooks.guard.loader) == guarded


def test_rollback_resets_indexes_even_without_the_started_marker(host):
    hooks = hooks_for(host, "1.6.7", "1.8.10")
    os.makedirs(host.path("data/db/rp/1/index/0"))
    swaps.swap(host, hooks=hooks)
    os.unlink(os.path.join(hooks.copies_dir, "started"))
    assert "db: index rebuilt as tsi1" in swaps.swap(host, hooks=hooks, state="restored")["notes"][-1]


def test_an_invalid_version_is_refused(host):
    with pytest.raises(FleetError, match="to_version is 'latest'"):
        hooks_for(host, "1.8.10", "latest")


@pytest.mark.parametrize(
    "settings, directory, is_guarded",
    [
        ({"index_version": "inmem"}, "../_series/00/index", False),
        ({"index_version": "inmem"}, "1/index", True),
        ({"index_version": "tsi1", "compaction_guard": False}, "1/index", False),
    ],
)
def test_only_tsi1_is_guarded_and_a_guard_that_is_not_needed_is_removed(tmpdir, settings, directory, is_guarded):
    tmpdir.ensure("data/db/rp", directory, dir=True)
    tmpdir.ensure("data/orphaned/rp/1", dir=True)
    params = {"data_dir": str(tmpdir.join("data")), "wal_dir": "", "from_version": "1.11.8", "to_version": "1.12.4"}
    guard = CompactionGuard("influxdb", str(tmpdir))
    guard.install()
    StorageHooks(dict(params, **settings), guard, "", run_command).configure_service([].append)
    assert os.path.exists(guard.functions) == is_guarded

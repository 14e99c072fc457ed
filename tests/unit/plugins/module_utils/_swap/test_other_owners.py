# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Swaps beside another process that holds the package manager's lock, and beside a watchdog."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import subprocess
import sys

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import lock
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

host = swaps.host
PIPE = subprocess.PIPE
LOCK = "import fcntl, os, sys; fcntl.lockf(os.open(sys.argv[1], os.O_RDWR), fcntl.LOCK_EX | fcntl.LOCK_NB)"
LOCK += "; os.write(1, b'.'); os.read(0, 1)"


def contend(path):
    """Return a process that holds a lock until communicate(), or None if it is taken."""
    process = subprocess.Popen([sys.executable, "-S", "-c", LOCK, path], stdin=PIPE, stdout=PIPE, stderr=PIPE)
    if process.stdout.read(1):
        return process
    process.communicate()
    return None


def with_locks(host):
    for name in ("lock", "lock-frontend"):
        host.put(name, "")
    host.lock = lock.of_dpkg(host.folder)


@pytest.mark.parametrize("name", ["lock", "lock-frontend"])
@pytest.mark.parametrize("state", ["swapped", "restored"])
def test_a_timeout_changes_nothing_and_a_later_run_succeeds(host, name, state):
    with_locks(host)
    if state == "restored":
        swaps.swap(host)
    other, host.calls = contend(host.path(name)), []
    with pytest.raises(FleetError, match="process {0}, .*/{1}.".format(other.pid, name)):
        swaps.swap(host, state=state, stop_first=True)
    assert host.calls == [] and host.running
    other.communicate()
    assert swaps.swap(host, state=state, stop_first=True)["outcome"] == state


@pytest.mark.parametrize("state", ["swapped", "restored"])
def test_a_preparation_waits_and_validates_but_changes_nothing(host, state):
    with_locks(host)
    if state == "restored":
        swaps.swap(host)
    request = swaps.request_for(host, state=state, stop_first=True)
    call = swaps.call_for(host, request)
    other = contend(host.path("lock"))
    host.calls = []
    with pytest.raises(FleetError, match="still locked"):
        call.prepare()
    other.communicate()
    call.prepare()
    os.remove(request.rollback_package.path)
    with pytest.raises(FleetError, match="does not exist"):
        call.prepare()
    assert host.calls == [] and host.running


def test_what_the_holder_installed_is_seen(host):
    with_locks(host)
    other = contend(host.path("lock"))

    def update(_seconds):
        host.version = "1.5.0-1"
        other.communicate()

    host.sleep = update
    with pytest.raises(FleetError, match=r"1.5.0-1 is installed"):
        swaps.swap(host)


def test_the_lock_is_held_at_the_stop_and_not_needed_without_work(host):
    with_locks(host)
    stop, contenders = host.stop, []
    host.stop = lambda: (contenders.extend(contend(host.path(name)) for name in ("lock", "lock-frontend")), stop())
    swaps.swap(host, stop_first=True)
    other = contend(host.path("lock"))
    assert contenders == [None, None] and swaps.swap(host)["outcome"] == "unchanged"
    other.communicate()


@pytest.mark.parametrize(
    "pid,age,is_held",
    [(os.getpid(), 0, True), (os.getpid(), 10**7, False), (99999999, 0, False), ("", 0, False)],
    ids=["alive", "reused", "ended", "empty"],
)
def test_the_pid_file_of_yum_counts_while_its_process_lives(tmpdir, pid, age, is_held):
    path = tmpdir.join("yum.pid")
    path.write(str(pid))
    path.setmtime(path.mtime() - age)
    assert bool(lock.PackageLock(pid_files=[str(path)]).holder()) == is_held


@pytest.mark.parametrize("stop_first", [False, True])
def test_the_service_is_held_from_each_stop_to_its_start(host, stop_first):
    effect, unguarded = host.effect, []

    def watched(name):
        unguarded.extend([] if host.running or host.held else [name])
        effect(name)

    host.effect = watched
    for state in ("swapped", "restored"):
        assert swaps.swap(host, state=state, stop_first=stop_first)["outcome"] == state
    assert unguarded == [] and not host.held


def test_a_failed_swap_leaves_no_hold(host):
    host.failing = {"install 1.4.3-1": FleetError("dpkg could not install")}
    assert swaps.swap(host, stop_first=True, rollback="manual")["outcome"] == "failed" and not host.held

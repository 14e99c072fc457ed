# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Package and start scripts that remove runtime files, stop the server, or hide its crash."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.error_output import error_line
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import Systemd, Sysv
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import downtime as outage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import runtime
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Backup
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

host = swaps.host
CRASH = (
    "lvl=error msg=other\nfatal error: fault\n[signal SIGBUS: bus error]\n\n" + "runtime.throw()\n\tpanic.go:1\n" * 50
)


def test_the_runtime_directory_is_restored_and_the_pid_file_only_for_its_process(host, tmpdir, monkeypatch):
    monkeypatch.setattr(runtime, "RUN", host.path("run"))
    tmpdir.ensure("run/influxdb/sockets", dir=True).chmod(0o750)
    pid_file = tmpdir.join("run/influxdb/influxd.pid")
    pid_file.write("1\n")
    install, process = host.install, host.process
    host.install = lambda path: (tmpdir.join("run/influxdb").remove(), install(path))
    host.process = lambda pid: process(pid) if pid == host.pid else None
    swaps.swap(host)
    assert (swaps.mode_of(host.path("run/influxdb/sockets")), pid_file.read()) == (0o750, "1\n")
    swaps.swap(host, state="restored")
    assert os.listdir(host.path("run/influxdb")) == ["sockets"]


def test_a_preserved_directory_that_the_other_package_lacks_comes_back(host, tmpdir):
    tmpdir.ensure("site/local.d/README").dirpath().chmod(0o750)
    install = host.install
    host.install = lambda path: (tmpdir.join("site/local.d").remove(), install(path))
    assert swaps.swap(host, preserve=[host.path("site/local.d")])["outcome"] == "swapped"
    assert (os.listdir(host.path("site/local.d")), swaps.mode_of(host.path("site/local.d"))) == (["README"], 0o750)


LINKS = {".#local.ini": "ann@db1.4711", "loop": "loop", "invalid": "/dev/null/x", "masked": "/dev/null"}


@pytest.mark.parametrize("is_named", [True, False], ids=["named", "in a preserved directory"])
@pytest.mark.parametrize("is_removed", [False, True], ids=["left alone", "removed by a script"])
def test_links_that_lead_to_no_file_and_pipes_are_preserved(host, tmpdir, is_named, is_removed):
    site = tmpdir.mkdir("site")
    for name, target in LINKS.items():
        os.symlink(target, str(site / name))
    os.mkfifo(str(site / "pipe"))
    install = host.install

    def remove_links(path):
        install(path)
        for name in LINKS:
            os.unlink(str(site / name))

    if is_removed:
        host.install = remove_links
    preserve = [str(path) for path in site.listdir()] if is_named else [str(site)]
    for state in ("swapped", "restored"):
        assert swaps.swap(host, preserve=preserve, state=state)["outcome"] == state
        assert sorted(os.listdir(str(site))) == sorted(list(LINKS) + ["pipe"])
        assert {name: os.readlink(str(site / name)) for name in LINKS} == LINKS


def test_a_link_stays_with_the_target_that_a_package_brings(host, tmpdir):
    link = tmpdir.mkdir("site") / "cert.pem"
    link.mksymlinkto(tmpdir / "brought.pem")
    install = host.install
    host.install = lambda path: (tmpdir.join("brought.pem").write("new"), install(path))
    assert swaps.swap(host, preserve=[host.path("site")])["outcome"] == "swapped"
    assert (link.islink(), link.read()) == (True, "new")


def test_a_file_that_was_placed_through_a_dangling_link_goes_and_the_link_stays(tmpdir):
    link = tmpdir / "config.toml"
    link.mksymlinkto(tmpdir / "managed.toml")
    backup = Backup(str(tmpdir.mkdir("swap")))
    backup.take([str(link)], [], {"service": []})
    link.write("placed")
    backup.mark_placed({str(link): files.digest_of(str(link))})
    assert backup.restore_files() == [str(link)]
    assert (link.islink(), link.exists()) == (True, False)


@pytest.mark.parametrize("state", ["swapped", "restored"])
@pytest.mark.parametrize("step", ["install", "stop"])
def test_downtime_excludes_the_part_of_a_step_in_which_the_server_responds(host, monkeypatch, state, step):
    monkeypatch.setattr(outage, "INTERVAL", 0.001)
    if state == "restored":
        swaps.swap(host)
    original, answer, polls, polled = getattr(host, step), host.answer, [], threading.Event()

    def counted():
        polls.append(1)
        if len(polls) > 2:
            polled.set()
        return answer()

    def slow(*arguments):
        host.time += 30
        host.answer = counted
        assert polled.wait(60)
        host.running = ""
        host.time += 10
        original(*arguments)

    setattr(host, step, slow)
    call = swaps.call_for(host, swaps.request_for(host, state=state))
    call.node = call.context.node = call.node._replace(now=host.clock)
    assert call.perform(20.0)["downtime"] == 10


def test_a_crash_behind_a_waiting_start_script_ends_the_wait(host):
    host.behaviour[swaps.NEW], host.never_said_up = swaps.MUTE, (swaps.NEW,)
    host.daemon_exited = lambda since: True
    result = swaps.swap(host, rollback="manual")
    assert "the server process exited during startup" in result["error"] and "is not running" in result["error"]


@pytest.mark.parametrize(
    "pid,written,expected", [("99999999", 101, True), ("99999999", 99, False), ("1", 101, False), ("", 101, False)]
)
def test_only_a_fresh_pid_file_without_a_process_is_a_crash(tmpdir, pid, written, expected):
    path = tmpdir.join("pid")
    path.write(pid)
    path.setmtime(written)
    assert (
        Systemd("influxdb", None, None, lambda argv: Result(0, "PIDFile={0}\n".format(path), "")).daemon_exited(100)
        == expected
    )


def test_the_signal_is_found_in_the_journal():
    service = Systemd("influxdb", None, None, lambda argv: Result(0, CRASH, ""))
    assert error_line(service.last_lines(0)) == "fatal error: fault [signal SIGBUS: bus error]"


@pytest.mark.parametrize(
    "logged,expected", [(CRASH, "fatal error: fault [signal SIGBUS: bus error]"), ("run: no port", "run: no port")]
)
def test_the_log_of_an_init_script_is_read_from_this_start_on(tmpdir, logged, expected):
    log, script = tmpdir.join("log"), tmpdir.join("init")
    log.write("panic: last year\n")
    script.write("  STDERR={0}\n".format(log))
    service = Sysv("influxdb", lambda argv: log.write(logged, "a"), None)
    service.files = lambda: [str(script)]
    service.start()
    assert error_line(service.last_lines(0)) == expected


def test_the_signal_of_a_crash_is_found_behind_an_unrelated_line():
    lines = ["fatal error: fault", "Merging with configuration at: /etc/influxdb.conf", "[signal SIGBUS: bus error]"]
    assert error_line(lines) == "fatal error: fault [signal SIGBUS: bus error]"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fcntl
import os
import socket
import subprocess
import sys
import time

import pytest
from ansible.module_utils.common.text.converters import to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import (
    Lock,
    Log,
    detach,
    finish,
    launch,
    wait_until,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json, write_json

TABLE = """  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 00000000:1F96 00000000:0000 0A 00000000:00000000 00:00000000 00000000   105        0 12345 1 0000000000000000 100 0 0 10 0
   1: 0100007F:1F98 00000000:0000 0A 00000000:00000000 00:00000000 00000000   105        0 12346 1 0000000000000000 100 0 0 10 0
   2: 0100007F:1F96 0100007F:C350 01 00000000:00000000 00:00000000 00000000   105        0 12347 1 0000000000000000 20 4 30 10 -1
"""


@pytest.mark.parametrize("port,sockets", [(8086, {"socket:[12345]"}), (8088, {"socket:[12346]"}), (80, set())])
def test_listening(port, sockets):
    assert {name for name, (_address, number) in procfs.sockets(TABLE).items() if number == port} == sockets


def wait_for(condition):
    deadline = time.time() + 10
    while not condition():
        assert time.time() < deadline
        time.sleep(0.01)


@pytest.mark.skipif(not os.path.exists("/proc/net/tcp"), reason="reads /proc of Linux")
class TestProcesses(object):
    def test_finds_the_listening_process(self):
        listener = socket.socket()
        listener.bind(("127.0.0.1", 0))
        listener.listen(1)
        found = procfs.serving(listener.getsockname()[1])
        listener.close()
        assert found.pid == os.getpid() and not found.replaced
        assert 0 < time.time() - found.started < 7 * 86400

    def test_no_listening_process(self):
        assert procfs.serving(1) is None

    def test_alive_until_it_ended(self):
        child = subprocess.Popen(["sleep", "60"])
        process = procfs.process(child.pid)
        assert procfs.alive(process)
        assert abs(process.started - time.time()) < 2
        assert not procfs.alive(process._replace(ticks=process.ticks + 1))
        child.kill()
        wait_for(lambda: not procfs.alive(process))
        child.wait()
        assert procfs.process(child.pid) is None

    def test_a_binary_that_was_replaced_on_disk(self, tmp_path):
        program = str(tmp_path / "sleeper")
        subprocess.check_call(["cp", "/bin/sleep", program])
        child = subprocess.Popen([program, "60"])
        wait_for(lambda: os.readlink("/proc/{0}/exe".format(child.pid)) == program)
        assert procfs.process(child.pid).replaced is False
        os.unlink(program)
        assert procfs.process(child.pid).replaced is True
        child.kill()
        child.wait()


class TestPrograms(object):
    def test_output_goes_to_the_log_and_a_daemon_does_not_hold_the_caller(self, tmp_path):
        log = str(tmp_path / "log")
        job = launch(
            ["sh", "-c", "echo said; echo complained >&2; sleep 60 & echo $! > {0}; exit 3".format(tmp_path / "pid")],
            log,
        )
        assert finish(job, 10) == 3
        assert Log(log).tail(0) == ["said", "complained"]
        os.kill(int((tmp_path / "pid").read_text()), 9)

    def test_waiting_for_a_process_times_out(self, tmp_path):
        job = launch(["sleep", "60"], str(tmp_path / "log"))
        assert finish(job, 0.05) is None
        job.kill()
        assert finish(job, 10) == -9

    def test_a_daemon_does_not_inherit_the_lock(self, tmp_path):
        lock = Lock(str(tmp_path / "lock"))
        assert lock.take({"id": "x"})
        job = launch(["sleep", "60"], str(tmp_path / "log"))
        lock.release()
        assert lock.is_free()
        job.kill()
        job.wait()


class TestLock(object):
    def test_the_lock_is_exclusive_and_records_its_holder(self, tmp_path):
        first, second = Lock(str(tmp_path / "lock")), Lock(str(tmp_path / "lock"))
        assert first.take({"id": "a"})
        assert not second.take({"id": "b"}) and not second.is_free()
        assert second.holder() == {"id": "a"}
        first.release()
        assert second.is_free() and second.take({"id": "b"})
        assert first.holder() == {"id": "b"}
        second.release()

    def test_a_missing_lock_file_is_free(self, tmp_path):
        assert Lock(str(tmp_path / "missing" / "lock")).is_free()

    def test_a_probe_is_not_mistaken_for_a_job(self, tmp_path):
        lock = Lock(str(tmp_path / "lock"))
        with open(lock.path, "wb") as probe:
            fcntl.flock(probe, fcntl.LOCK_SH)
            assert lock.is_free()
            assert lock.take({"id": "a"}, sleep=lambda _seconds: probe.close())
        lock.release()


def test_a_slow_condition_counts_against_the_time_limit():
    pauses = []
    assert not wait_until(lambda: time.sleep(0.2), 0.15, pauses.append)
    assert pauses == []


class TestJson(object):
    @pytest.mark.parametrize("content", [b"", b"{", b"[1]", b"\xff"])
    def test_unreadable_json_is_empty(self, tmp_path, content):
        (tmp_path / "x.json").write_bytes(content)
        assert read_json(str(tmp_path / "x.json")) == {}

    def test_json_text_is_native_str(self, tmp_path):
        path = str(tmp_path / "x.json")
        write_json(path, {u"\xfc": [u"\xfc", {"a": u"\xfc"}]})
        word = to_native(u"\xfc")
        assert read_json(path) == {word: [word, {"a": word}]}

    def test_log_text_is_native_str(self, tmp_path):
        (tmp_path / "log").write_bytes(u"\xfc\n".encode("utf-8") + b"\xff\n")
        assert Log(str(tmp_path / "log")).tail(0) == [to_native(u"\xfc"), to_native(u"\ufffd")]

    def test_written_json_is_private(self, tmp_path):
        path = str(tmp_path / "x.json")
        write_json(path, {"a": [1, None]}, durable=True)
        assert read_json(path) == {"a": [1, None]} and read_json(path + ".none") == {}
        assert os.stat(path).st_mode & 0o777 == 0o600

    def test_a_leftover_temporary_file_is_replaced_and_not_followed(self, tmp_path):
        (tmp_path / "other").write_bytes(b"other")
        os.symlink("other", str(tmp_path / "x.json.new"))
        write_json(str(tmp_path / "x.json"), {"a": 1})
        assert (tmp_path / "other").read_bytes() == b"other"
        assert sorted(os.listdir(str(tmp_path))) == ["other", "x.json"]

    def test_a_failed_write_leaves_only_the_former_file(self, tmp_path, monkeypatch):
        path = str(tmp_path / "x.json")
        write_json(path, {"a": 1})
        monkeypatch.setattr(os, "fsync", lambda _descriptor: os.close(-1))
        with pytest.raises(OSError):
            write_json(path, {"a": 2}, durable=True)
        assert read_json(path) == {"a": 1} and os.listdir(str(tmp_path)) == ["x.json"]


def test_detached_it_outlives_its_caller_and_keeps_the_lock(tmp_path):
    """In a process of its own, for this one must not be forked by accident."""
    program = """
import os, sys, time
sys.path.insert(0, {path!r})
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import detach
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Lock
lock = Lock("lock")
assert lock.take({{}})
folder = os.getcwd()
def work():
    print("says")
    sys.stdout.flush()
    while not os.path.exists(os.path.join(folder, "go")):
        time.sleep(0.01)
    with open(os.path.join(folder, "done"), "w") as done:
        done.write(str(os.getsid(0)))
detach(work, os.path.abspath("log"))
lock.release()
print("called")
"""
    root = detach.__globals__["__file__"].split("ansible_collections")[0]
    argv = [sys.executable, "-c", program.format(path=root)]
    called = subprocess.Popen(argv, cwd=str(tmp_path), stdout=subprocess.PIPE)
    assert called.communicate()[0].strip() == b"called"
    lock = Lock(str(tmp_path / "lock"))
    assert not lock.is_free()
    (tmp_path / "go").write_bytes(b"")
    wait_for(lock.is_free)
    assert int((tmp_path / "done").read_text()) not in (os.getsid(0), called.pid)
    assert b"says" in (tmp_path / "log").read_bytes()

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whole swaps on a node of directories and fakes: every step failing, the process killed at every effect, and the rollback from there."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import itertools
import os
import stat
import time

import pytest
from ansible.module_utils.common.text.converters import to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import change_record, procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files as host_files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Log
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.procfs import Process
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import State
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import ProbeResult
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.conffiles import DebConffiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.lock import PackageLock
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.package_manager import Fields, Installed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import backup as copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import check, completion, control, keep_copy
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import DataChange
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import Store
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.request import FileSpec, Node, Package, Request
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.run import Call
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.starting import STABLE_SECONDS

OLD, NEW = "1.3.9", "1.4.3"
GOOD, CRASHES, MUTE = "good", "crashes", "mute"


class Killed(BaseException):
    """SIGKILL: nothing of the program runs after it."""


class Job(object):
    def __init__(self, code):
        self.returncode = code

    def poll(self):
        return self.returncode


class Host(object):
    """A node: one package, one service, a configuration file and a directory of metadata. Each of its effects may be the last."""

    def __init__(self, folder):
        self.folder = folder
        self.version, self.intact = OLD + "-1", True
        self.behaviour = {OLD: GOOD, NEW: GOOD}
        self.converts = False
        self.failing = {}
        self.is_enabled = True
        self.calls = []
        self.effects = 0
        self.kill_at = None
        self.time = 0.0
        self.pid = 0
        self.running = ""
        self.restart_on_install = False
        self.start_on_install = False
        self.can_hold, self.held = True, False
        self.started_by = "service"
        self.acknowledged = []
        self.never_said_up = ()
        self.service_files = []
        self.others = {}
        self.patient = False
        self.lock = PackageLock()
        for name in ("etc", "meta", "stage"):
            os.mkdir(self.path(name))
        self.put("etc/influxdb.conf", "old", 0o640)
        self.put("meta/meta.db", "plain\n", 0o600)
        self.put("stage/influxdb.conf", "new")
        self.put("stage/extra.conf", "extra")
        self.put("stage/new.deb", NEW)
        self.put("stage/old.deb", OLD)
        self._run_process()
        self.began = self.began - 1000.0

    def path(self, *names):
        return os.path.join(self.folder, *names)

    def put(self, name, text, mode=0o644):
        with io.open(self.path(name), "w", encoding="utf-8") as target:
            target.write(u"{0}".format(text))
        now = time.time()
        os.utime(self.path(name), (now, now))  # the kernel notes changes of files by a clock of 4 ms
        os.chmod(self.path(name), mode)

    def get(self, name):
        with io.open(self.path(name), encoding="utf-8") as source:
            return source.read()

    def effect(self, name):
        """A point at which the program may be killed, and an effect that a test may let fail."""
        self.calls.append(name)
        self.effects += 1
        if self.effects == self.kill_at:
            raise Killed()
        if name in self.failing:
            raise self.failing[name]

    # the service

    def _run_process(self):
        release = self.version[:-2]
        self.pid += 1
        self.began = time.time()
        self.running = release if self.behaviour[release] != CRASHES else ""
        self.replaced = False
        if self.behaviour[release] == GOOD:
            self._write(release)

    def _write(self, release):
        """A release that serves acknowledges a change; the old one cannot read what the new one may have converted."""
        text = self.get("meta/meta.db")
        if release == OLD and text.startswith("converted"):
            self.running = ""
            return
        if release == NEW and self.converts:
            text = text.replace("plain", "converted")
        line = "change {0} by {1}".format(len(self.acknowledged), release)
        self.acknowledged.append(line)
        self.put("meta/meta.db", text + line + "\n", 0o600)

    name = "influxdb"

    def state(self):
        release = self.version[:-2]
        crashed = not self.running and self.wanted
        starting = bool(self.running) and self.running in self.never_said_up
        return State(bool(self.running), crashed, False, self.pid if self.running else 0, starting) if release else None

    wanted = True
    was_killed = False

    def daemon_exited(self, _since):
        return False

    def enabled(self):
        return self.is_enabled

    def disable(self):
        self.effect("disable")
        self.is_enabled = False

    def reload(self):
        self.effect("reload")

    def require_executables(self):
        if self.unit_problem:
            raise FleetError(self.unit_problem)

    unit_problem = ""

    def enable(self):
        self.effect("enable")
        self.is_enabled = True

    def files(self):
        return self.service_files

    def pids(self, _since):
        return []

    def extend_start_timeout(self):
        self.patient = True

    def reset_start_timeout(self, took):
        self.patient = False
        return "/etc/more.conf" if took > 45 else ""

    def conffiles(self):
        """No configuration files are on record here; test_conffiles.py uses the real package managers."""
        return DebConffiles(lambda argv: Result(1, "", ""), self.folder)

    def brought(self, _name, path):
        return self.get(os.path.relpath(path, self.folder)).startswith("packaged")

    def hold(self):
        self.effect("hold")
        self.held = self.can_hold

    def protect(self, _job):
        pass

    def was_interrupted(self, _job):
        return False

    def restore_links(self):
        pass

    def release(self):
        self.effect("release")
        self.held = False

    def stop(self):
        self.effect("stop")
        if self.started_by == "service":
            self.running, self.wanted = "", False
        self.effect("stopped")

    def stop_by_script(self):
        self.effect("stop by script")
        if self.started_by == "script":
            self.running, self.wanted, self.started_by = "", False, "service"

    def start(self):
        self.effect("start")
        self.held = False
        if not self.running:
            self.wanted = True
            self._run_process()
        self.effect("started")
        return Job(0)

    log_line = u"run: create server: permission denied"

    def last_lines(self, _since):
        return [self.log_line]

    def adopt(self, _pid):
        pass

    # packages, processes, answers

    def installed(self, name):
        return (
            Installed(self.version, self.intact) if name == "influxdb" else Installed(self.others.get(name, ""), True)
        )

    def fields(self, path):
        text = self.get(os.path.relpath(path, self.folder))
        return Fields(*text.split(" ")) if " " in text else Fields("influxdb", text + "-1")

    def remove(self, names):
        for name in names:
            self.effect("remove " + name)
            self.others.pop(name, None)

    def changed_at(self, _name):
        return 0.0

    def install(self, *paths):
        for path in paths:
            name, version = self.fields(path)
            if name == "influxdb":
                self._install(version)
            else:
                self.effect("install " + name)
                self.others[name] = version

    def _install(self, version):
        self.effect("install " + version)
        self.intact = False
        self.put("etc/influxdb.conf.dpkg-dist", "of the package")
        if os.path.exists(self.path("etc/influxdb.conf.dpkg-old")):
            os.unlink(self.path("etc/influxdb.conf.dpkg-old"))
        self.effect("unpacked " + version)
        self.version, self.intact, self.is_enabled = version, True, True
        self.replaced = True
        if self.restart_on_install and self.running:
            self._run_process()
        if self.start_on_install and not self.held:
            self.started_with = self.get("etc/influxdb.conf")
            self._run_process()
        self.effect("installed " + version)

    def serving(self, _port):
        return self.process(self.pid) if self.running else None

    def process(self, pid):
        return Process(pid, pid, self.began, self.replaced)

    def alive(self, process):
        return bool(self.running) and process.pid == self.pid

    def run_command(self, argv):
        raise AssertionError("nothing is to be run: {0}".format(argv))

    def answer(self):
        serves = self.running and self.behaviour[self.running] == GOOD
        return ProbeResult(204, self.running, "") if serves else ProbeResult(0, "", "refused")

    # time

    def sleep(self, seconds):
        self.time += seconds

    def clock(self):
        return self.time


class FakeProbe(object):
    def __init__(self, host, version):
        self.host = host
        self.version = version
        self.url = "http://127.0.0.1:8086/ping"
        self.port = 8086
        self.timeout = 5.0

    def request(self):
        return self.host.answer()

    def passes(self, answer):
        return answer.status == 204 and answer.version == self.version


@pytest.fixture
def host(tmp_path, monkeypatch):
    return watched(Host(str(tmp_path)), monkeypatch)


def watched(made, monkeypatch):
    """The host, with each change of a file an effect."""
    monkeypatch.setattr(completion, "CLOCK_SLACK", 0.0)
    monkeypatch.setattr(
        os, "fsync", lambda descriptor: None
    )  # as slow as the disk, and nothing here can tell the difference
    monkeypatch.setattr(
        procfs, "find", lambda program, proc="/proc": []
    )  # the processes of this machine are none of the host's
    for name in ("replace_file", "remove_file", "copy_entry", "copy_settled", "_mirror"):
        monkeypatch.setattr(host_files, name, counted(made, name, getattr(host_files, name)))
    for module in (copies, keep_copy):
        monkeypatch.setattr(module, "write_json", counted(made, "write_json", module.write_json))
    return made


def counted(host, name, function):
    def wrapped(*args, **options):
        host.effect("before " + name)
        result = function(*args, **options)
        host.effect("after " + name)
        return result

    return wrapped


def package(host, version):
    path = host.path("stage", "{0}.deb".format({OLD: "old", NEW: "new"}[version]))
    return Package(path, "influxdb", version + "-1", host_files.digest_of(path))


def request_for(host, **changes):
    files = [
        FileSpec(host.path("stage", "influxdb.conf"), host.path("etc", "influxdb.conf"), None, None, None, None),
        FileSpec(host.path("stage", "extra.conf"), host.path("etc", "extra.conf"), None, None, 0o600, None),
    ]
    values = {
        "id": "influxdb-1.3.9-1.4.3",
        "state": "swapped",
        "run": "run",
        "package": package(host, NEW),
        "files": files,
    }
    values.update(rollback_package=package(host, OLD), keep=[host.path("meta")])
    values.update(
        rollback="auto",
        stop_first=False,
        serving=True,
        put_back="if_needed",
        directories=[],
        keep_unit=False,
        left_by_new=[],
    )
    values.update(displaced=[], preserve=[], rollback_files=[], roll_forward=False)
    values.update(changes)
    return Request(**values)


class CountedStore(Store):
    """Writing down the progress is an effect as well."""

    def __init__(self, host, swap_id):
        super(CountedStore, self).__init__(host.path("state"), swap_id)
        self.host = host

    def write(self, record):
        self.host.effect("record")
        super(CountedStore, self).write(record)


def call_for(host, request, data=(), hooks=None):
    probes = FakeProbe(host, NEW), FakeProbe(host, OLD)
    store = CountedStore(host, request.id)
    log, service_log = Log(host.path("swap.log")), Log(host.path("service.log"))
    times = (time.time, host.clock, host.sleep)
    node = Node(
        host, host, host, probes[0], probes[1], log, service_log, host.run_command, lambda job, limit: 0, *times
    )
    return Call(request, node, store, lambda action, log: action(), data, hooks=hooks)


RUNS = itertools.count()


def swap(host, data=(), hooks=None, **changes):
    """One call, as a run of its own unless told otherwise."""
    changes.setdefault("run", "run {0}".format(next(RUNS)))
    return call_for(host, request_for(host, **changes), data, hooks).perform(20.0)


def killed_swap(host, at, **changes):
    """The call whose process is killed at that effect; False where it ended before."""
    host.effects, host.kill_at = 0, at
    try:
        swap(host, **changes)
    except Killed:
        return True
    finally:
        host.kill_at = None
    return False


def names(result, status="ok"):
    return [step["name"] for step in result["steps"] if step["status"] == status]


def test_a_service_that_is_gone_need_not_be_stopped(host):
    swap(host)
    host.stop()
    host.failing = {"stop": FleetError("the unit is not loaded")}
    assert swap(host, state="restored")["outcome"] == "restored"


def test_selinux_labels_are_restored(host, monkeypatch):
    asked = []
    monkeypatch.setattr(control, "SELINUX", [host.folder])
    monkeypatch.setattr(host, "run_command", asked.append)
    assert [swap(host)["outcome"], swap(host, state="restored")["outcome"]] == ["swapped", "restored"]
    places = [host.path("etc", "influxdb.conf"), host.path("etc", "extra.conf"), host.path("meta")]
    assert asked == [["restorecon", "-R"] + places] * 2


def mode_of(path):
    return stat.S_IMODE(os.stat(path).st_mode)


def texts_below(folder):
    found = []
    for where, _folders, files in os.walk(folder):
        for name in files:
            with io.open(os.path.join(where, name), encoding="utf-8") as source:
                found.append(source.read())
    return found


def assert_new(host):
    assert (host.version, host.intact, host.running) == (NEW + "-1", True, NEW)
    assert host.get("etc/influxdb.conf") == "new" and mode_of(host.path("etc/influxdb.conf")) == 0o640
    assert host.get("etc/extra.conf") == "extra" and mode_of(host.path("etc/extra.conf")) == 0o600
    assert sorted(os.listdir(host.path("etc"))) == ["extra.conf", "influxdb.conf"]
    assert_nothing_lost(host)


def assert_old(host):
    assert (host.version, host.intact, host.running) == (OLD + "-1", True, OLD)
    assert host.get("etc/influxdb.conf") == "old" and mode_of(host.path("etc/influxdb.conf")) == 0o640
    assert os.listdir(host.path("etc")) == ["influxdb.conf"]
    assert mode_of(host.path("meta/meta.db")) == 0o600
    assert_nothing_lost(host)


def assert_nothing_lost(host):
    """Every acknowledged change is where the release reads it, or in what was copied aside."""
    asides = [text for text in texts_below(host.folder) if text.startswith(("plain", "converted"))]
    for line in host.acknowledged:
        assert any(line in text.splitlines() for text in [host.get("meta/meta.db")] + asides), line


class TestSwapped(object):
    def test_everything_is_done_in_order_and_measured(self, host):
        result = swap(host)
        assert_new(host)
        assert (result["outcome"], result["changed"], result["finished"], result["error"]) == (
            "swapped",
            True,
            True,
            "",
        )
        order = [
            "look",
            "verify",
            "keep_files",
            "install",
            "place_files",
            "reload",
            "stop",
            "copy_keep",
            "start",
            "ready",
            "stay",
        ]
        assert names(result) == order
        assert result["served_by_new"] is True and result["notes"] == []
        assert result["kept"]["files"] == [host.path("etc/influxdb.conf"), os.path.realpath(host.path("meta"))]

    def test_between_stop_and_start_nothing_but_the_copy_is_made(self, host):
        swap(host)
        between = host.calls[host.calls.index("stopped") + 1 : host.calls.index("start")]
        assert set(between) == {"record", "before copy_entry", "after copy_entry"}

    def test_without_keep_start_follows_stop(self, host):
        swap(host, keep=[])
        between = host.calls[host.calls.index("stopped") + 1 : host.calls.index("start")]
        assert set(between) == {"record"}

    def test_the_second_call_finds_nothing_to_do(self, host):
        swap(host)
        before = list(host.calls)
        result = swap(host)
        assert (result["outcome"], result["changed"], result["steps"]) == ("unchanged", False, [])
        assert host.calls == before

    def test_the_same_run_gets_its_result_again(self, host):
        first = swap(host, run="a")
        assert swap(host, run="a") == first

    def test_an_upgraded_node_needs_no_record(self, host):
        swap(host)
        os.unlink(host.path("state", "swap.json"))
        assert swap(host)["outcome"] == "unchanged"

    @pytest.mark.parametrize(
        "change",
        [
            lambda host: setattr(host, "replaced", True),
            lambda host: setattr(host, "began", host.began - 1000),
            lambda host: setattr(host, "running", OLD),
        ],
        ids=["its program was replaced", "it is older than its files", "it is the old release"],
    )
    def test_without_a_record_a_process_that_is_not_the_new_one_is_restarted(self, host, change):
        swap(host)
        os.unlink(host.path("state", "swap.json"))
        change(host)
        result = swap(host)
        assert result["outcome"] == "swapped" and names(result)[2:] == ["reload", "stop", "start", "ready", "stay"]
        assert_new(host)

    def test_a_full_disk_does_not_stop_what_has_begun(self, host):
        host.failing = {"record": IOError("no space")}
        assert swap(host)["outcome"] == "swapped"
        assert_new(host)
        host.failing = {}
        assert swap(host)["outcome"] == "unchanged"

    def test_a_full_disk_does_not_roll_back_a_serving_version(self, host):
        host.failing = SeldomFails("before write_json", 4, IOError("no space"))
        result = swap(host)
        assert result["outcome"] == "swapped" and "could not be completed" in result["notes"][0]
        assert_new(host)

    def test_a_full_disk_does_not_prevent_a_rollback(self, host):
        host.behaviour[NEW] = CRASHES
        host.failing = SeldomFails("before write_json", 4, IOError("no space"))
        result = swap(host)
        assert result["outcome"] == "restored" and "could not be completed" in result["notes"][0]
        assert_old(host)

    def test_a_full_disk_does_not_leave_a_rollback_half_done(self, host):
        swap(host)
        host.failing = SeldomFails("before write_json", 1, IOError("no space"))
        assert swap(host, state="restored")["outcome"] == "restored"
        assert_old(host)

    def test_a_daemon_started_by_a_script_is_stopped_by_it(self, host):
        host.started_by = "script"
        assert swap(host, stop_first=True)["outcome"] == "swapped"
        assert_new(host)

    def test_a_service_that_only_says_that_it_stopped_is_not_trusted(self, host):
        host.started_by = "hand"
        result = swap(host, stop_first=True)
        assert (result["outcome"], host.version, host.running) == ("restored", OLD + "-1", OLD)
        assert "its process 1 is still running" in result["error"]

    def test_a_file_changed_since_is_put_in_place_again_and_its_content_is_kept(self, host):
        swap(host)
        host.put("etc/influxdb.conf", "edited by hand", 0o640)
        result = swap(host)
        assert result["outcome"] == "swapped" and names(result)[2:] == [
            "place_files",
            "reload",
            "stop",
            "start",
            "ready",
            "stay",
        ]
        assert_new(host)
        assert "edited by hand" in texts_below(result["kept"]["dir"])
        assert "old" in texts_below(result["kept"]["dir"])

    def test_files_alone_can_be_swapped(self, host):
        result = swap(host, package=package(host, OLD)._replace(version=OLD + "-1"), rollback_package=None)
        assert result["outcome"] == "restored"  # the fake new probe asks for 1.4.3, which never comes
        assert "install" not in names(result) and host.get("etc/influxdb.conf") == "old"

    def test_a_disabled_service_stays_disabled(self, host):
        host.is_enabled = False
        swap(host)
        assert host.is_enabled is False

    def test_scripts_that_restart_the_service_are_noted(self, host):
        host.restart_on_install = True
        result = swap(host)
        assert result["outcome"] == "swapped" and "ended the old process" in result["notes"][0]
        assert result["downtime"] > 0

    def test_stop_first_prevents_restarts_by_scripts(self, host):
        host.restart_on_install = True
        result = swap(host, stop_first=True)
        assert names(result)[2:] == ["keep_files", "copy_ahead", "stop"] + [
            "copy_keep",
            "install",
            "place_files",
            "reload",
            "start",
            "ready",
            "stay",
        ]
        assert result["notes"] == [] and host.pid == 2
        assert_new(host)

    def test_stopping_first_copies_before_the_stop_what_does_not_change(self, host):
        host.put("meta/00001.ldb", "a table")
        os.utime(host.path("meta/00001.ldb"), (1000, 1000))
        swap(host, stop_first=True)
        assert host.get("state/backup/influxdb-1.3.9-1.4.3/swap/keep/0/00001.ldb") == "a table"
        assert host.calls.index("after copy_settled") < host.calls.index("stop") < host.calls.index("before _mirror")

    def test_a_prepared_copy_is_taken_over_and_brought_up_to_date(self, host):
        for name in ("kept", "compacted"):
            host.put("meta/" + name, "a table")
            os.utime(host.path("meta/" + name), (1000, 1000))
        backup = host.path("state/backup/influxdb-1.3.9-1.4.3")
        copies.Backup(backup + "/swap").prepare([host.path("meta")], 2000)
        inode = os.stat(backup + "/ahead/0/kept").st_ino
        os.rename(host.path("meta/compacted"), host.path("meta/new"))
        del host.calls[:]
        swap(host, stop_first=True)
        assert "after copy_settled" not in host.calls and os.stat(backup + "/swap/keep/0/kept").st_ino == inode
        assert {"new", "compacted"} & set(os.listdir(backup + "/swap/keep/0")) == {"new"}

    def test_package_scripts_cannot_start_the_service_early(self, host):
        host.start_on_install = True
        result = swap(host, stop_first=True)
        assert result["outcome"] == "swapped" and result["notes"] == []
        assert not hasattr(host, "started_with") and host.pid == 2
        assert_new(host)

    def test_a_service_is_not_kept_from_starting_when_its_package_could_not_be_installed(self, host):
        host.failing["unpacked 1.4.3-1"] = FleetError("dpkg could not install")
        swap(host, stop_first=True, rollback="manual")
        assert host.held is False

    def test_a_service_that_starts_early_is_stopped_again(self, host):
        host.start_on_install, host.can_hold = True, False
        result = swap(host, stop_first=True)
        assert result["outcome"] == "swapped" and "stopped again" in result["notes"][0]
        assert host.started_with == "old" and host.pid == 3
        assert_new(host)


FAILURES = [
    ("before replace_file", IOError("no space"), False),
    ("install 1.4.3-1", FleetError("dpkg could not install", log_tail=["broken"]), False),
    ("unpacked 1.4.3-1", FleetError("dpkg could not install"), False),
    ("reload", FleetError("reload failed"), False),
    ("stop", FleetError("stop failed"), True),
    ("before copy_entry", IOError("no space"), True),
    ("start", OSError("no program"), True),
]


class TestFailure(object):
    @pytest.mark.parametrize("effect,error,restarted", FAILURES, ids=[row[0] for row in FAILURES])
    def test_a_step_that_fails_is_undone(self, host, effect, error, restarted):
        host.failing = Once({effect: error})
        result = swap(host)
        assert (result["outcome"], result["finished"]) == ("restored", True)
        assert_old(host)
        assert str(error).rstrip(".") in result["error"] and result["error"].count("What to do") == 0
        assert (host.pid == 1) is not restarted or effect == "stop"
        assert result["served_by_new"] is False

    def test_before_the_stop_the_old_process_continues_undisturbed(self, host):
        host.failing = Once({"reload": FleetError("reload failed")})
        result = swap(host)
        assert result["downtime"] == 0.0 and host.pid == 1 and "stop" not in host.calls
        assert names(result)[-5:] == ["undo_files", "undo_install", "undo_reload", "undo_ready", "undo_stay"]

    @pytest.mark.parametrize("how,words", [(CRASHES, "the service failed"), (MUTE, "not ready after 5 seconds")])
    def test_a_version_that_does_not_come_up(self, host, how, words):
        host.behaviour[NEW] = how
        result = swap(host)
        assert result["outcome"] == "restored" and words in result["error"]
        assert result["error"].endswith("from its log: run: create server: permission denied.")
        assert result["log_tail"] == ["run: create server: permission denied"]
        assert_old(host)

    def test_a_failed_start_quotes_the_first_new_error_of_the_log_file(self, host):
        def write(text):
            with open(host.path("service.log"), "a") as log:
                log.write(text)

        def sleep(seconds, sleep=host.sleep):
            write("[notice] starting\n[error] unknown_uuid_algorithm\n[error] a consequence\n")
            sleep(seconds)

        write("[error] yesterday\n")
        host.behaviour[NEW], host.sleep = CRASHES, sleep
        assert swap(host)["error"].endswith("from its log: [error] unknown_uuid_algorithm.")

    @pytest.mark.parametrize("rollback", ["auto", "manual"])
    def test_the_log_may_contain_non_ascii_text(self, host, rollback):
        host.behaviour[NEW] = CRASHES
        host.log_line = u"run: cannot open database datenbank-\xfc"
        first = swap(host, rollback=rollback, run="a")
        again = swap(host, rollback=rollback, run="a")
        for result in (first, again):
            assert to_native(u"datenbank-\xfc") in result["error"] and isinstance(result["error"], str)

    def test_an_old_process_that_ends_during_the_rollback_is_started_again(self, host):
        host.failing = Once({"install 1.4.3-1": FleetError("dpkg could not install")})
        reload = host.reload

        def reload_and_end():
            reload()
            host.running = ""  # by the stop that a killed run had ordered

        host.reload = reload_and_end
        result = swap(host)
        assert result["outcome"] == "restored" and host.pid == 2
        assert_old(host)

    def test_a_crash_is_not_waited_for(self, host):
        host.behaviour[NEW] = CRASHES
        swap(host)
        assert host.time < 2.1  # the first query of the service manager, and the old version's check of stability

    def test_with_rollback_manual_the_node_is_left_and_described(self, host):
        host.behaviour[NEW] = CRASHES
        result = swap(host, rollback="manual")
        assert result["outcome"] == "failed" and host.version == NEW + "-1"
        for words in (
            "influxdb 1.4.3-1 is installed",
            "not running",
            "not as before",
            host.path("state"),
            "dbfleet.upgrade.recover",
        ):
            assert words in result["error"]
        assert swap(host, state="restored")["outcome"] == "restored"
        assert_old(host)

    def test_without_the_old_package_there_is_no_rollback(self, host):
        host.behaviour[NEW] = CRASHES
        result = swap(host, rollback_package=None)
        assert result["outcome"] == "failed" and "(influxdb 1.3.9-1) is needed" in result["error"]
        with pytest.raises(FleetError) as caught:
            swap(host, state="restored", rollback_package=None)
        assert "no rollback_package was given" in str(caught.value)
        assert swap(host, state="restored")["outcome"] == "restored"
        assert_old(host)

    def test_a_failed_rollback_describes_the_node(self, host):
        host.behaviour[NEW] = CRASHES
        host.failing = {"install 1.3.9-1": FleetError("dpkg could not install the old one")}
        result = swap(host)
        assert result["outcome"] == "failed"
        assert "The rollback failed too: dpkg could not install the old one" in result["error"]
        assert result["error_parts"]["remedy"].startswith("remove the cause")
        host.failing = {}
        assert swap(host, state="restored")["outcome"] == "restored"
        assert_old(host)

    def test_a_failed_swap_can_be_tried_again_after_the_cause_is_gone(self, host):
        host.behaviour[NEW] = CRASHES
        assert swap(host)["outcome"] == "restored"
        host.behaviour[NEW] = GOOD
        assert swap(host)["outcome"] == "swapped"
        assert_new(host)

    def test_the_second_attempt_copies_what_the_old_version_wrote_meanwhile(self, host):
        host.behaviour[NEW] = CRASHES
        swap(host)
        swap(host)
        kept = host.path("state/backup/influxdb-1.3.9-1.4.3")
        assert sorted(os.listdir(kept)) == ["swap", "swap.1"]
        assert_old(host)

    def test_an_internal_error_is_rolled_back(self, host):
        host.failing = Once({"reload": KeyError("oops")})
        result = swap(host)
        assert result["outcome"] == "restored" and "KeyError" in result["error"]
        assert_old(host)


class SeldomFails(dict):
    """A failure of the n-th effect of a name."""

    def __init__(self, name, number, error):
        super(SeldomFails, self).__init__({name: error})
        self.left = number

    def __contains__(self, name):
        self.left -= dict.__contains__(self, name)
        return self.left == 0 and dict.__contains__(self, name)


class Once(dict):
    """Failures that happen at the first attempt only."""

    def __getitem__(self, key):
        return self.pop(key)


class Unreadable(DataChange):
    """Knows that the old version cannot read converted data, as the migration of a Raft metastore does."""

    def __init__(self, host):
        self._host = host

    def needs_copy(self):
        return self._host.get("meta/meta.db").startswith("converted")

    def undo(self, note):
        return False


class TestKeep(object):
    def test_data_is_restored_if_the_new_version_never_served(self, host):
        host.behaviour[NEW] = CRASHES
        broken = host._run_process

        def spoil():
            broken()
            if not host.running:
                host.put("meta/meta.db", "converted, half", 0o600)

        host._run_process = spoil
        result = swap(host)
        assert result["outcome"] == "restored" and "undo_keep" in names(result)
        assert host.get("meta/meta.db").startswith("plain") and "moved to" in result["notes"][0]
        assert "converted, half" in texts_below(host.path("state"))

    def test_writes_of_a_serving_version_are_kept(self, host):
        swap(host)
        result = swap(host, state="restored")
        assert result["outcome"] == "restored" and "undo_keep" in names(result, "skipped")
        assert "by 1.4.3" in host.get("meta/meta.db")
        assert_old(host)

    @pytest.mark.parametrize("has_responded", [False, True])
    def test_a_killed_first_start_is_repeated_on_the_current_data(self, host, has_responded):
        swap(host)
        host.calls = []
        advance, run_process = host.sleep, host._run_process

        def kill():
            if host.running == OLD and host.calls.count("start") == 1:
                host.running = ""

        if has_responded:
            host.sleep = lambda seconds: (advance(seconds), kill())
        else:
            host._run_process = lambda: (run_process(), kill())
        result = swap(host, state="restored")
        assert (result["outcome"], host.calls.count("start")) == ("restored", 2)
        assert "by 1.4.3" in host.get("meta/meta.db")
        assert_old(host)

    @pytest.mark.parametrize(("roll_forward", "running"), [(True, NEW), (False, "")])
    def test_data_on_which_the_old_version_does_not_start_is_not_replaced(self, host, roll_forward, running):
        host.converts = True
        swap(host)
        assert "The rollback failed" in swap(host, state="restored", roll_forward=roll_forward)["error"]
        assert host.running == running
        assert all(line in host.get("meta/meta.db") for line in host.acknowledged)

    def test_an_old_version_that_hangs_is_not_started_again(self, host):
        swap(host)
        host.behaviour[OLD], host.calls = MUTE, []
        assert "not ready after" in swap(host, state="restored")["error"]
        assert host.calls.count("start") == 1

    def test_writes_during_an_interruption_survive_a_later_failed_start(self, host):
        host.failing = {"started": Killed()}
        with pytest.raises(Killed):
            swap(host)
        host.failing, host.running, host.behaviour[NEW] = {}, "", CRASHES
        assert swap(host)["outcome"] == "restored"
        assert "by 1.4.3" in host.get("meta/meta.db")

    def test_an_interrupted_restore_finishes_before_the_old_version_starts(self, host):
        host.converts = True
        for name in ("meta/a", "meta/z"):
            host.put(name, "plain")
        swap(host)
        for name in ("meta/a", "meta/z"):
            host.put(name, "converted")
        host.failing = {"after _mirror": Killed()}
        with pytest.raises(Killed):
            swap(host, data=[Unreadable(host)], state="restored")
        assert (host.get("meta/a"), host.get("meta/z")) == ("plain", "converted")
        host.failing, host.calls = {}, []
        result = swap(host, data=[Unreadable(host)], state="restored")
        assert [step["status"] for step in result["steps"] if step["name"] == "undo_keep"] == ["ok"]
        assert host.calls.count("start") == 1
        assert (host.get("meta/a"), host.get("meta/z")) == ("plain", "plain")
        assert_old(host)

    def test_a_file_that_appeared_meanwhile_goes_aside(self, host):
        host.converts = True
        swap(host)
        host.put("meta/more", "of the new release")
        swap(host, data=[Unreadable(host)], state="restored")
        assert os.listdir(host.path("meta")) == ["meta.db"]
        assert "of the new release" in texts_below(host.path("state"))

    def test_put_back_always_renames_new_data_and_restores_the_backup(self, host):
        keep = [host.path("meta"), host.path("shards")]
        swap(host, stop_first=True, put_back="always", keep=keep)
        os.mkdir(host.path("shards"))
        result = swap(host, state="restored", stop_first=True, keep=keep)
        assert result["outcome"] == "restored"
        assert ".dbfleet-aside-1" in " ".join(result["notes"])
        assert "by 1.4.3" not in host.get("meta/meta.db") and "by 1.4.3" in host.get("meta.dbfleet-aside-1/meta.db")
        assert os.path.isdir(host.path("shards.dbfleet-aside-1")) and not os.path.exists(host.path("shards"))
        assert_old(host)

    def test_later_writes_of_the_old_version_are_kept(self, host):
        options = {"stop_first": True, "put_back": "always"}
        swap(host, **options)
        swap(host, state="restored", **options)
        host.start()
        host.running = ""
        swap(host, state="restored", **options)
        assert not os.path.exists(host.path("meta.dbfleet-aside-2"))
        assert host.acknowledged[-2] in host.get("meta/meta.db")

    def test_a_second_attempt_does_not_overwrite_what_the_first_left(self, host):
        options = {"stop_first": True, "put_back": "always"}
        for _attempt in range(2):
            swap(host, **options)
            swap(host, state="restored", **options)
        assert os.path.exists(host.path("meta.dbfleet-aside-2"))
        assert_nothing_lost(host)

    def test_a_single_file_can_be_kept(self, host):
        host.converts = True
        swap(host, keep=[host.path("meta/meta.db")])
        swap(host, data=[Unreadable(host)], state="restored", keep=[host.path("meta/meta.db")])
        assert_old(host)


@pytest.mark.parametrize(("effect", "has_never_run"), [("stopped", True), ("", False)])
def test_a_rollback_records_that_the_new_version_never_ran(host, effect, has_never_run):
    host.behaviour[NEW] = CRASHES
    host.failing = Once({effect: FleetError("failed")})
    assert swap(host)["outcome"] == "restored"
    assert change_record.has_new_version_never_run(host.path("state/backup/influxdb-1.3.9-1.4.3")) == has_never_run


def test_a_full_disk_is_named(host):
    host.failing = Once({"stopped": IOError(28, "No space left on device", "/proc/file")})
    assert swap(host)["error"].startswith("The disk at /proc is full")


class TestServiceState(object):
    """Side effects of package scripts are reverted before either version starts."""

    def packaged(self, host, path, text):
        """Each installation writes this file, as InfluxDB's copies its unit."""
        install = host.install

        def installed(deb):
            install(deb)
            host.put(path, "packaged " + text + " " + host.version)

        host.install = installed
        host.service_files = [host.path(path)]

    def test_a_unit_that_was_changed_on_the_node_stays_in_both_directions(self, host):
        host.put("etc/influxdb.service", "-config /etc/influxdb/prod.conf")
        self.packaged(host, "etc/influxdb.service", "unit")
        result = swap(host)
        assert host.get("etc/influxdb.service") == "-config /etc/influxdb/prod.conf"
        assert "the package replaced or changed {0}".format(host.path("etc/influxdb.service")) in result["notes"][0]
        swap(host, state="restored")
        assert host.get("etc/influxdb.service") == "-config /etc/influxdb/prod.conf"

    @pytest.mark.slow
    def test_an_edited_unit_survives_an_upgrade_after_an_interrupted_rollback(self, tmp_path, monkeypatch):
        for at in itertools.count(1):
            os.mkdir(str(tmp_path / str(at)))
            host = watched(Host(str(tmp_path / str(at))), monkeypatch)
            host.put("etc/influxdb.service", "ours")
            self.packaged(host, "etc/influxdb.service", "unit")
            swap(host)
            was_killed = killed_swap(host, at, state="restored")
            where = list(host.calls)
            for state, conf in (("swapped", "new"), ("restored", "old")):
                assert swap(host, state=state)["outcome"] in (state, "unchanged"), where
                assert (host.get("etc/influxdb.service"), host.get("etc/influxdb.conf")) == ("ours", conf), (
                    at,
                    state,
                    where[-3:],
                )
            if not was_killed:
                break

    def test_the_unit_is_restored_before_the_reload(self, host):
        host.put("etc/influxdb.service", "ours")
        self.packaged(host, "etc/influxdb.service", "unit")
        read = []
        reload = host.reload
        host.reload = lambda: (read.append(host.get("etc/influxdb.service")), reload())
        swap(host)
        swap(host, state="restored")
        assert read == ["ours", "ours"]

    @pytest.mark.parametrize("keep,there", [(False, "packaged unit 1.4.3-1"), (True, "packaged unit")])
    def test_an_unedited_unit_is_replaced_unless_keep_unit_is_set(self, host, keep, there):
        host.put("etc/influxdb.service", "packaged unit")
        self.packaged(host, "etc/influxdb.service", "unit")
        swap(host, keep_unit=keep)
        assert host.get("etc/influxdb.service") == there
        swap(host, state="restored", keep_unit=keep)
        assert host.get("etc/influxdb.service") == "packaged unit"

    def test_the_unit_of_a_package_with_outdated_checksums_is_rolled_back(self, host):
        host.put("etc/influxdb.service", "packaged unit")
        self.packaged(host, "etc/influxdb.service", "unit")
        host.brought = lambda _name, _path: NEW not in host.get("etc/influxdb.service")
        host.behaviour[NEW] = MUTE
        assert swap(host)["outcome"] == "restored"
        assert host.get("etc/influxdb.service") == "packaged unit"

    def test_a_unit_that_starts_a_missing_program_is_found_before_the_stop(self, host):
        host.unit_problem = "the unit starts /usr/share/start.sh"
        result = swap(host)
        assert (result["outcome"], "stop" in host.calls, host.running) == ("restored", False, OLD)
        assert "/usr/share/start.sh" in result["error"]

    @pytest.mark.parametrize("reinstalled, there", [(True, "packaged new"), (False, "packaged unit")])
    def test_a_unit_that_the_old_package_removes_comes_back(self, host, reinstalled, there):
        host.put("etc/influxdb.service", "packaged unit")
        host.service_files, install = [host.path("etc/influxdb.service")], host.install

        def installed(deb):
            install(deb)
            if os.path.exists(host.service_files[0]):
                os.unlink(host.service_files[0])
            elif reinstalled:
                host.put("etc/influxdb.service", "packaged new")

        host.install = installed
        assert (swap(host)["outcome"], host.get("etc/influxdb.service")) == ("swapped", there)

    def test_directory_and_parent_modes_are_restored(self, host):
        os.mkdir(host.path("var"), 0o750)
        os.mkdir(host.path("var/data"), 0o700)
        install, seen = host.install, []

        def installed(deb):
            install(deb)
            os.chmod(host.path("var"), 0o755)
            os.chmod(host.path("var/data"), 0o755)

        host.install = installed
        for state in ("swapped", "restored"):
            swap(host, state=state, directories=[host.path("var/data"), host.path("var/none")])
            seen.append([oct(mode_of(host.path(name))) for name in ("var", "var/data")])
        assert seen == [[oct(0o750), oct(0o700)]] * 2


class TestLeftByNew(object):
    LEFT = "meta/db/_series"

    def upgraded(self, host):
        """A new release that adds a directory to each database."""
        os.mkdir(host.path("meta/db"))
        run = host._run_process

        def add():
            run()
            if host.version == NEW + "-1" and not os.path.exists(host.path(self.LEFT)):
                os.mkdir(host.path(self.LEFT))

        host._run_process = add
        return {
            "left_by_new": [{"folder": host.path("meta"), "pattern": "*/_series"}],
            "keep": [host.path("meta/meta.db")],
        }

    def seen_by_old(self, host):
        """Whether the directory was there when the old release started."""
        seen = []
        start = host.start
        host.start = lambda: (seen.append(os.path.exists(host.path(self.LEFT))), start())[1]
        return seen

    def test_new_files_are_moved_before_the_old_version_starts(self, host):
        options = self.upgraded(host)
        swap(host, **options)
        seen = self.seen_by_old(host)
        result = swap(host, state="restored", **options)
        assert seen == [False] and os.path.isdir(host.path("meta.dbfleet-aside/db/_series"))
        assert "was moved away: {0}".format(host.path("meta.dbfleet-aside/db/_series")) in result["notes"][-1]

    def test_new_files_are_moved_even_if_the_new_version_never_served(self, host):
        host.behaviour[NEW] = CRASHES
        options = self.upgraded(host)
        assert swap(host, **options)["outcome"] == "restored"
        assert not os.path.exists(host.path(self.LEFT))

    def test_files_stay_if_the_new_version_never_ran(self, host):
        options = self.upgraded(host)
        os.mkdir(host.path(self.LEFT))
        host.failing = Once({"install 1.4.3-1": FleetError("dpkg could not install")})
        assert swap(host, **options)["outcome"] == "restored"
        assert os.path.exists(host.path(self.LEFT))

    @pytest.mark.slow
    def test_new_files_are_moved_after_any_interruption(self, tmp_path, monkeypatch):
        for at in itertools.count(1):
            os.mkdir(str(tmp_path / str(at)))
            host = watched(Host(str(tmp_path / str(at))), monkeypatch)
            options = self.upgraded(host)
            swap(host, **options)
            was_killed = killed_swap(host, at, state="restored", **options)
            swap(host, state="restored", **options)
            assert (host.running, os.path.exists(host.path(self.LEFT))) == (OLD, False), host.calls
            if not was_killed:
                break


class TestStability(object):
    def test_a_service_stuck_in_starting_is_rolled_back(self, host):
        host.never_said_up = (NEW,)
        result = swap(host)
        assert (
            result["outcome"] == "restored"
            and "the server responded, but the service manager still reports" in result["error"]
        )
        assert host.running == OLD and not host.patient

    def test_an_exit_after_the_first_response_is_rolled_back(self, host):
        sleep = host.sleep

        def end(seconds):
            sleep(seconds)
            if seconds == STABLE_SECONDS and host.running == NEW:
                host.running = ""

        host.sleep = end
        result = swap(host)
        assert result["outcome"] == "restored" and "the server responded, but the service failed" in result["error"]

    def test_a_start_that_would_be_killed_next_time_is_reported(self, host):
        answer = host.answer

        def slowly():
            host.time += 50 if host.running == NEW else 0
            return answer()

        host.answer = slowly
        result = swap(host)
        assert (
            result["outcome"] == "swapped" and "/etc/more.conf raises the unit's start timeout" in result["notes"][-1]
        )

    def test_the_extended_start_timeout_is_temporary(self, host):
        start, patient = host.start, []
        host.start = lambda: (patient.append(host.patient), start())[1]
        swap(host)
        swap(host, state="restored")
        assert patient == [True, True] and not host.patient

    def test_the_start_timeout_is_reset_if_the_old_process_keeps_serving(self, host):
        host.failing = Once({"reload": FleetError("reload failed")})
        assert swap(host)["outcome"] == "restored" and host.pid == 1 and not host.patient


def test_a_failure_to_protect_edited_files_does_not_stop_a_rollback(host, monkeypatch):
    def fail(_self, _name, _stage):
        raise FleetError("the database is locked")

    swap(host)
    monkeypatch.setattr(DebConffiles, "unprotected", fail)
    result = swap(host, state="restored")
    assert host.running == OLD
    assert [note for note in result["notes"] if "the database is locked" in note]


class TestLeftByDpkg(object):
    """Beside the configuration; that none of it stays is seen wherever a node is looked at."""

    @pytest.mark.parametrize("state", ["swapped", "restored"])
    @pytest.mark.parametrize("ending", [".dpkg-dist", ".dpkg-new", ".dpkg-old"])
    def test_existing_leftovers_are_kept(self, host, ending, state):
        host.put("etc/influxdb.conf" + ending, "former", 0o640)
        swap(host)
        swap(host, state=state)
        assert host.get("etc/influxdb.conf" + ending) == "former"
        assert mode_of(host.path("etc/influxdb.conf" + ending)) == 0o640
        assert [name for name in os.listdir(host.path("etc")) if "dpkg" in name] == ["influxdb.conf" + ending]

    def test_leftovers_beside_a_link_target(self, host):
        os.mkdir(host.path("real"))
        os.rename(host.path("etc/influxdb.conf"), host.path("real/influxdb.conf"))
        os.symlink(host.path("real/influxdb.conf"), host.path("etc/influxdb.conf"))
        host.put("real/influxdb.conf.dpkg-old", "former")
        installed = host.install

        def install(path):
            installed(path)
            os.rename(host.path("etc/influxdb.conf.dpkg-dist"), host.path("real/influxdb.conf.dpkg-dist"))

        host.install = install
        swap(host)
        assert sorted(os.listdir(host.path("real"))) == ["influxdb.conf", "influxdb.conf.dpkg-old"]

    def test_a_damaged_leftover_backup_is_not_restored(self, host):
        host.put("etc/influxdb.conf.dpkg-old", "former")
        kept = swap(host)["kept"]
        assert host.path("etc/influxdb.conf.dpkg-old") in kept["files"]
        for name in os.listdir(os.path.join(kept["dir"], "files")):
            io.open(os.path.join(kept["dir"], "files", name), "wb").close()
        with pytest.raises(FleetError):
            swap(host, state="restored")


class TestRestored(object):
    def test_rollback_after_a_finished_upgrade(self, host):
        swap(host)
        result = swap(host, state="restored")
        assert (result["outcome"], result["changed"], result["error"]) == ("restored", True, "")
        assert result["served_by_new"] is True
        assert_old(host)

    def test_the_new_version_serves_until_the_old_package_is_there(self, host):
        swap(host)
        host.calls = []
        swap(host, state="restored")
        assert host.calls.index("installed 1.3.9-1") < host.calls.index("stop") < host.calls.index("start")

    def test_the_service_stops_first_if_old_scripts_restart_it(self, host):
        swap(host, stop_first=True)
        host.calls = []
        swap(host, state="restored", stop_first=True)
        assert host.calls.index("stopped") < host.calls.index("install 1.3.9-1") < host.calls.index("start")

    def test_the_second_restore_finds_nothing_to_do(self, host):
        swap(host)
        swap(host, state="restored")
        before = list(host.calls)
        assert swap(host, state="restored")["outcome"] == "unchanged"
        assert host.calls == before

    def test_a_node_that_was_never_swapped_is_as_it_should_be(self, host):
        assert swap(host, state="restored")["outcome"] == "unchanged"

    def test_upgrade_after_a_rollback(self, host):
        swap(host)
        swap(host, state="restored")
        assert swap(host)["outcome"] == "swapped"
        assert_new(host)


def scripts_write(host, name, text):
    """Make each installation write a file."""
    install = host.install

    def installing(*paths):
        host.put(name, text)
        install(*paths)

    host.install = installing


def replacement(host, text, replaces=None):
    host.put("stage/back.conf", text)
    return [FileSpec(host.path("stage/back.conf"), host.path("etc/influxdb.conf"), None, None, None, replaces)]


class TestTodaysFiles(object):
    """Both directions start from the node as it is, not from what an earlier step saved."""

    @pytest.mark.parametrize("stop_first", [False, True])
    def test_a_rollback_keeps_what_was_edited_since_the_upgrade(self, host, stop_first):
        host.put("unit", "the operator's")
        host.service_files = [host.path("unit")]
        swap(host)
        host.put("etc/influxdb.conf", "auth on", 0o600)
        host.put("unit", "edited since")
        host.is_enabled = False
        scripts_write(host, "unit", "packaged")
        scripts_write(host, "etc/influxdb.conf", "by the script")

        result = swap(host, state="restored", stop_first=stop_first)
        assert (result["outcome"], host.running, host.is_enabled) == ("restored", OLD, False)
        assert (host.get("etc/influxdb.conf"), host.get("unit")) == ("auth on", "edited since")
        assert mode_of(host.path("etc/influxdb.conf")) == 0o600
        assert "left as it is: " + host.path("etc/influxdb.conf") in result["notes"][0]
        assert swap(host, state="restored")["outcome"] == "unchanged"

    def test_a_rollback_places_a_replacement_unless_that_is_out_of_date(self, host):
        swap(host)
        files = replacement(host, "carried back", host_files.digest_of(host.path("etc/influxdb.conf")))
        host.put("etc/influxdb.conf", "edited after staging")
        with pytest.raises(FleetError, match="edited after its replacement was staged"):
            swap(host, state="restored", rollback_files=files)
        host.put("etc/influxdb.conf", "new")
        assert swap(host, state="restored", rollback_files=files)["outcome"] == "restored"
        assert host.get("etc/influxdb.conf") == "carried back"

    @pytest.mark.parametrize("state", ["swapped", "restored"])
    def test_preserved_files_are_final_at_the_start_wherever_the_swap_is_killed(self, tmp_path, monkeypatch, state):
        for at in itertools.count(1, 3):
            os.mkdir(str(tmp_path / str(at)))
            with monkeypatch.context() as patch:
                host = watched(Host(str(tmp_path / str(at))), patch)
                options = {
                    "files": [],
                    "keep": [],
                    "stop_first": True,
                    "preserve": [host.path("etc"), host.path("default")],
                }
                if state == "restored":
                    swap(host, **options)
                host.put("etc/influxdb.conf", "today")
                for name in ("etc/influxdb.conf", "etc/added.ini", "default"):
                    scripts_write(host, name, "by the script")
                was_killed = killed_swap(host, at, state=state, **options)
                swap(host, state=state, **options)
                assert host.running == {"swapped": NEW, "restored": OLD}[state]
                assert (os.listdir(host.path("etc")), host.get("etc/influxdb.conf")) == (["influxdb.conf"], "today")
                assert not os.path.exists(host.path("default"))
            if not was_killed:
                break

    def test_a_resumed_upgrade_keeps_an_edit_of_the_placed_file(self, host):
        host.failing = Once({"started": Killed()})
        with pytest.raises(Killed):
            swap(host)
        host.put("etc/influxdb.conf", "auth on")
        assert swap(host)["outcome"] == "swapped"
        assert host.get("etc/influxdb.conf") == "auth on"

    def test_the_copy_of_a_directory_that_has_moved_is_not_used(self, host):
        os.mkdir(host.path("former"))
        swap(host, keep=[host.path("former")], files=[])
        os.rename(host.path("former"), host.path("moved"))
        assert swap(host, state="restored", keep=[host.path("moved")], files=[])["outcome"] == "restored"
        assert not os.path.exists(host.path("former"))

    def test_old_metadata_does_not_stay_if_it_did_not_help(self, host):
        swap(host)
        host.behaviour[OLD] = CRASHES
        current = host.get("meta/meta.db")
        assert swap(host, state="restored")["outcome"] == "failed"
        assert host.get("meta/meta.db") == current

    def test_a_swap_that_leaves_the_service_down_reports_its_downtime(self, host):
        host.behaviour[NEW] = CRASHES
        failed, back = swap(host, rollback="manual"), swap(host, state="restored")
        assert failed["is_down"] and not back["is_down"] and not back["was_down"]
        assert failed["downtime"] > 0

    def test_the_downtime_of_a_stopped_service_is_a_lower_bound(self, host):
        assert not swap(host)["was_down"]
        host.stop()
        assert swap(host, state="restored")["was_down"]

    def test_a_missed_result_keeps_its_downtime(self, host):
        host.stop = lambda stop=host.stop: (stop(), host.sleep(90))
        assert swap(host)["downtime"] == swap(host)["downtime"] == 90


class TestFailedScript(object):
    """If the old package's script fails, the version that is installed serves."""

    def test_the_unpacked_old_version_is_started(self, host):
        swap(host)
        host.failing["installed 1.3.9-1"] = FleetError("the script ended with 128")
        result = swap(host, state="restored", stop_first=True)
        assert (result["outcome"], host.running) == ("restored", OLD)
        assert "the script ended with 128. What to do" in result["unconfigured"]

    @pytest.mark.parametrize("stop_first", [False, True])
    def test_the_new_version_serves_again_with_its_files(self, host, stop_first):
        swap(host)
        host.failing["install 1.3.9-1"] = FleetError("the script refused")
        result = swap(host, state="restored", stop_first=stop_first)
        assert result["outcome"] == "failed" and "the script refused" in result["error"]
        assert_new(host)


def remove(host, name):
    os.unlink(host.path(name))


REFUSALS = [
    ("no package", lambda host: remove(host, "stage/new.deb"), {}, "stage it first"),
    ("no rollback package", lambda host: remove(host, "stage/old.deb"), {}, "stage it first"),
    ("changed package", lambda host: host.put("stage/new.deb", "other"), {}, "The SHA-256|the SHA-256"),
    ("no source", lambda host: remove(host, "stage/extra.conf"), {}, "extra.conf"),
    ("nothing to keep", lambda host: None, {"keep": ["/nonexistent/meta"]}, "/nonexistent/meta cannot be backed up"),
    ("renamed while it runs", lambda host: None, {"put_back": "always"}, "stop_first is not set"),
    (
        "a mount point",
        lambda host: None,
        {"put_back": "always", "stop_first": True, "keep": ["/proc"]},
        "/proc is a mount point",
    ),
    ("not running", lambda host: setattr(host, "running", ""), {}, "is not running"),
    ("not serving", lambda host: host.behaviour.update({OLD: MUTE}), {}, "the old version is not ready"),
    ("another version", lambda host: setattr(host, "version", "1.2.0-1"), {}, "1.2.0-1 is installed"),
    ("half installed", lambda host: setattr(host, "intact", False), {}, "only in part"),
]


class TestRefusal(object):
    @pytest.mark.parametrize("prepare,changes,words", [row[1:] for row in REFUSALS], ids=[row[0] for row in REFUSALS])
    def test_before_any_change(self, host, prepare, changes, words):
        request = request_for(host, **changes)
        prepare(host)
        with pytest.raises(FleetError) as caught:
            call_for(host, request).perform(20.0)
        assert any(word in str(caught.value) for word in words.split("|"))
        assert host.calls == [] and host.get("etc/influxdb.conf") == "old"

    def test_a_package_that_holds_something_else(self, host):
        with pytest.raises(FleetError) as caught:
            swap(host, package=package(host, NEW)._replace(version="1.4.2-1"))
        assert "holds influxdb 1.4.3-1" in str(caught.value)

    @pytest.mark.parametrize("damage", ["cut", "lost"])
    def test_damaged_copies_are_not_restored(self, host, damage):
        kept = swap(host)["kept"]["dir"]
        copy = os.path.join(kept, "files", "0")
        os.unlink(copy)
        if damage == "cut":
            io.open(copy, "wb").close()
        before = list(host.calls)
        with pytest.raises(FleetError) as caught:
            swap(host, state="restored")
        assert copy in str(caught.value) and host.calls == before

    def test_damaged_kept_directory(self, host):
        kept = swap(host)["kept"]["dir"]
        with open(os.path.join(kept, "keep", "0", "meta.db"), "a") as target:
            target.write("?")
        with pytest.raises(FleetError) as caught:
            swap(host, state="restored")
        assert "keep/0" in str(caught.value)

    def test_no_copies(self, host):
        host.version = NEW + "-1"
        with pytest.raises(FleetError) as caught:
            swap(host, state="restored")
        assert "there is no backup" in str(caught.value)

    def test_no_disk_space_for_the_copies(self, host, monkeypatch):
        monkeypatch.setattr(check, "SPARE", 1 << 60)
        with pytest.raises(FleetError) as caught:
            swap(host)
        assert "MiB free" in str(caught.value) and host.get("etc/influxdb.conf") == "old"

    def test_an_unfinished_swap_of_another_id_comes_first(self, host):
        assert killed_swap(host, 12, id="first")
        with pytest.raises(FleetError) as caught:
            swap(host, id="second")
        assert "repeat the command that began first" in str(caught.value)

    def test_copies_of_another_version(self, host):
        swap(host)
        host.put("stage/old.deb", "1.2.0")
        with pytest.raises(FleetError) as caught:
            swap(host, state="restored", rollback_package=package(host, OLD)._replace(version="1.2.0-1"))
        assert "belongs to 1.3.9-1" in str(caught.value)


def with_client(host):
    """The old release has its client in a package of its own, as Debian's; the new one brings it itself."""
    host.others["influxdb-client"] = "1.3.9-1"
    host.put("stage/client.deb", "influxdb-client 1.3.9-1")
    path = host.path("stage", "client.deb")
    return [Package(path, "influxdb-client", "1.3.9-1", host_files.digest_of(path))]


class TestDisplaced(object):
    def test_a_displaced_package_is_removed_and_reinstalled(self, host):
        displaced = with_client(host)
        assert swap(host, displaced=displaced)["outcome"] == "swapped"
        assert host.others == {} and host.calls.index("remove influxdb-client") < host.calls.index("install 1.4.3-1")
        assert swap(host, state="restored")["outcome"] == "restored"
        assert host.others == {"influxdb-client": "1.3.9-1"}
        assert host.calls.index("installed 1.3.9-1") < host.calls.index("install influxdb-client")

    def test_a_displaced_package_is_reinstalled_after_a_failed_installation(self, host):
        host.failing = {"install 1.4.3-1": FleetError("dpkg could not install")}
        assert swap(host, displaced=with_client(host))["outcome"] == "restored"
        assert host.others == {"influxdb-client": "1.3.9-1"}
        assert_old(host)

    def test_a_modified_displaced_package_is_refused(self, host):
        displaced = with_client(host)
        host.put("stage/client.deb", "influxdb-client 1.3.9-2")
        with pytest.raises(FleetError):
            swap(host, displaced=displaced)
        assert host.others == {"influxdb-client": "1.3.9-1"}

    @pytest.mark.parametrize("state", ["swapped", "restored"])
    @pytest.mark.slow
    def test_at_every_effect(self, tmp_path, host, state):
        """The run that takes it up again finds only what is still there."""
        at = 0
        while True:
            at += 1
            node = scenario_host(tmp_path, host, at)
            if not killed_swap(node, at, displaced=with_client(node)):
                break
            result = swap(node, state=state, displaced=with_client(node) if node.others else [])
            assert result["outcome"] in (state, "unchanged"), (node.calls, result["error"])
            assert node.others == ({} if state == "swapped" else {"influxdb-client": "1.3.9-1"}), node.calls
        assert at > 30


class TestRestartingPackage(object):
    """Packages of distributions start their service by themselves."""

    def test_the_old_one_starts_on_its_own_files_only(self, host):
        swap(host)
        host.start_on_install = True
        assert swap(host, state="restored")["outcome"] == "restored"
        assert not hasattr(host, "started_with") and not host.held
        assert_old(host)

    def test_a_failed_installation_does_not_leave_the_service_masked(self, host):
        host.start_on_install = True
        host.failing = {"install 1.4.3-1": FleetError("dpkg could not install")}
        assert swap(host)["outcome"] == "restored"
        assert not host.held
        assert_old(host)


class TestConcurrent(object):
    def lock(self, host, **holder):
        store = Store(host.path("state"), "influxdb-1.3.9-1.4.3")
        os.mkdir(store.directory)
        assert store.lock.take(
            dict({"id": "influxdb-1.3.9-1.4.3", "state": "swapped", "run": "theirs", "pid": 1}, **holder)
        )
        return store

    @pytest.mark.parametrize("holder", [{"id": "other"}, {"state": "restored"}])
    def test_another_swap_is_refused(self, host, holder):
        self.lock(host, **holder)
        with pytest.raises(FleetError) as caught:
            swap(host)
        assert "another swap is running" in str(caught.value)

    def test_the_same_swap_is_joined_until_the_wait_is_over(self, host):
        store = self.lock(host)
        store.write({"run": "another, long ago", "finished": True})
        result = swap(host)
        assert (result["finished"], result["run"], host.calls) == (False, "theirs", [])
        assert host.time >= 20

    def test_the_result_of_the_joined_swap_is_returned(self, host):
        done = swap(host, run="theirs")
        os.rename(host.path("state"), host.path("finished"))
        store = self.lock(host)
        os.rename(host.path("finished", "swap.json"), host.path("state", "swap.json"))
        assert swap(host, run="ours") == done and host.time >= 5  # gave the other process time to end
        store.lock.release()

    def test_probing_the_lock_is_not_a_swap(self, host):
        store = self.lock(host)
        store.write({"run": "theirs", "finished": True, "outcome": "restored", "id": "influxdb-1.3.9-1.4.3"})
        host.sleep = lambda seconds: store.lock.release()
        assert swap(host)["outcome"] == "swapped"
        assert_new(host)

    def test_a_swap_may_finish_between_two_polls(self, host):
        done = swap(host, run="theirs")
        call = call_for(host, request_for(host, run="theirs"))

        class Lock(object):
            """Is free from the second look on; the last record appears right before that."""

            def __init__(self):
                self.looks = 0
                self.record = call.store.read()
                call.store.write(dict(self.record, finished=False))

            def is_free(self):
                self.looks += 1
                if self.looks == 2:
                    call.store.write(self.record)
                return self.looks > 1

        call.store.lock = Lock()
        assert call._follow("theirs", 20.0) == done


class TestCheckMode(object):
    def test_nothing_is_written(self, host):
        request = request_for(host)
        os.unlink(host.path("stage/new.deb"))
        result = call_for(host, request).predict()
        assert (result["changed"], result["finished"], host.calls) == (True, True, [])
        assert not os.path.exists(host.path("state"))

    def test_a_finished_swap_is_detected(self, host):
        swap(host)
        before = sorted(texts_below(host.folder))
        assert call_for(host, request_for(host)).predict()["changed"] is False
        assert call_for(host, request_for(host, state="restored")).predict()["changed"] is True
        assert sorted(texts_below(host.folder)) == before

    def test_refusals_are_predicted(self, host):
        host.running = ""
        with pytest.raises(FleetError):
            call_for(host, request_for(host)).predict()


SCENARIOS = [
    ("good", {}, {}),
    ("stop first", {}, {"stop_first": True}),
    ("put back always", {}, {"stop_first": True, "put_back": "always"}),
    ("crashes", {NEW: CRASHES}, {}),
    ("mute", {NEW: MUTE}, {}),
]


def scenario_host(tmp_path, host, number):
    """host, reset: a new node with the same counters of effects, for each point of a table."""
    folder = tmp_path / "node{0}".format(number)
    folder.mkdir()
    host.__init__(str(folder))
    return host


class TestKilled(object):
    """At every effect of a swap: called again it ends on the new release, called with restored on the old one."""

    @pytest.mark.parametrize("behaviour,changes", [row[1:] for row in SCENARIOS], ids=[row[0] for row in SCENARIOS])
    @pytest.mark.parametrize("state", ["swapped", "restored"])
    @pytest.mark.slow
    def test_killed_at_every_effect(self, tmp_path, host, behaviour, changes, state):
        at = 0
        while True:
            at += 1
            scenario_host(tmp_path, host, at).behaviour.update(behaviour)
            if not killed_swap(host, at, **changes):
                break
            where = list(host.calls)
            host.behaviour.update({NEW: GOOD})
            result = swap(host, state=state, **changes)
            assert result["outcome"] in (state, "unchanged"), (where, result["error"])
            (assert_new if state == "swapped" else assert_old)(host)
            renamed = state == "restored" and "put_back" in changes
            assert behaviour or renamed or all(line in host.get("meta/meta.db") for line in host.acknowledged), where
            assert swap(host, state=state, **changes)["outcome"] == "unchanged"
        assert at > 30

    @pytest.mark.parametrize("name", ["influxdb.conf", "extra.conf"])
    def test_in_the_middle_of_a_replacement(self, host, name):
        host.failing = {"before replace_file": Killed()}
        with pytest.raises(Killed):
            swap(host)
        host.failing = {}
        host.put("etc/" + name + host_files.NEW, "ha")
        assert swap(host, state="restored")["outcome"] == "restored"
        assert_old(host)

    @pytest.mark.slow
    def test_at_every_effect_of_a_swap_that_cannot_succeed(self, tmp_path, host):
        at = 0
        while True:
            at += 1
            scenario_host(tmp_path, host, at).behaviour[NEW] = CRASHES
            if not killed_swap(host, at):
                break
            where = list(host.calls)
            assert swap(host)["outcome"] == "restored", where
            assert_old(host)
        assert at > 40

    def test_writes_after_a_reboot_during_the_swap_are_kept(self, host):
        at = 0
        while "after copy_entry" not in host.calls:
            at += 1
            host.calls = []
            killed_swap(host, at)
        host.start()
        assert host.acknowledged[-1].endswith("by 1.4.3")
        assert swap(host, state="restored")["outcome"] == "restored"
        assert host.acknowledged[-2] in host.get("meta/meta.db")

    @pytest.mark.parametrize("converts", [False, True])
    @pytest.mark.slow
    def test_at_every_effect_of_the_rollback(self, tmp_path, host, converts):
        at = 0
        while True:
            at += 1
            scenario_host(tmp_path, host, at).converts = converts
            swap(host)
            if not killed_swap(host, at, data=[Unreadable(host)], state="restored"):
                break
            where = list(host.calls)
            result = swap(host, data=[Unreadable(host)], state="restored")
            assert result["outcome"] in ("restored", "unchanged"), (where, result["error"])
            assert_old(host)
        assert at > 20

    @pytest.mark.slow
    def test_at_every_effect_of_a_rollback_from_incompatible_data(self, tmp_path, host):
        options = {"stop_first": True, "put_back": "always", "keep": None}
        at = 0
        while True:
            at += 1
            scenario_host(tmp_path, host, at).converts = True
            options["keep"] = [host.path("meta"), host.path("shards")]
            swap(host, **options)
            os.mkdir(host.path("shards"))
            if not killed_swap(host, at, **dict(options, state="restored")):
                break
            where = list(host.calls)
            assert swap(host, **dict(options, state="restored"))["outcome"] in ("restored", "unchanged"), where
            assert_old(host)
            assert not os.path.exists(host.path("shards")), where
            assert "converted" not in host.get("meta/meta.db"), where
        assert at > 20

    @pytest.mark.slow
    def test_upgrade_after_a_rollback_killed_at_every_effect(self, tmp_path, host):
        """The new release must not start on half of what was being put back."""
        options = {"stop_first": True, "put_back": "always"}
        at = 0
        while True:
            at += 1
            scenario_host(tmp_path, host, at).converts = True
            swap(host, **options)
            if not killed_swap(host, at, **dict(options, state="restored")):
                break
            where = list(host.calls)
            assert swap(host, **options)["outcome"] in ("swapped", "unchanged"), where
            assert_new(host)
            assert "converted" in host.get("meta/meta.db"), where
        assert at > 20

    @pytest.mark.parametrize("first", range(5, 50, 9))
    @pytest.mark.slow
    def test_twice(self, tmp_path, host, first):
        at = 0
        while True:
            at += 1
            scenario_host(tmp_path, host, at).behaviour[NEW] = MUTE
            assert killed_swap(host, first)
            if not killed_swap(host, at, state="restored"):
                break
            where = list(host.calls)
            result = swap(host, state="restored")
            assert result["outcome"] in ("restored", "unchanged"), (where, result["error"])
            assert_old(host)

    def test_a_changed_node_is_not_backed_up_again(self, host):
        swap_id = "influxdb-1.3.9-1.4.3"
        at = 0
        while host.get("etc/influxdb.conf") != "new":
            at += 1
            killed_swap(host, at)
        copy = host.path("state", "backup", swap_id, "swap", "files", "0")
        before = os.stat(copy).st_mtime
        swap(host)
        with io.open(copy, encoding="utf-8") as source:
            assert source.read() == "old"
        assert os.stat(copy).st_mtime == before

    def test_a_downtime_over_a_kill_is_reported(self, host):
        at = 0
        while "stopped" not in host.calls:
            at += 1
            host.calls = []
            killed_swap(host, at)
        result = swap(host)
        assert result["downtime"] > 0 and "resumed after" in result["notes"][0]

    def test_a_measured_downtime_survives_a_kill(self, host):
        def killed(_seconds):
            raise Killed()

        sleep, host.sleep = host.sleep, killed
        host.stop = lambda stop=host.stop: (stop(), sleep(90))
        assert killed_swap(host, None)
        host.sleep = sleep
        result = swap(host)
        assert (result["downtime"], result["notes"][-1]) == (90, "resumed after an interruption in step stay")

    def test_a_downtime_that_nobody_measured_is_not_reported(self, host):
        at = 0
        while "started" not in host.calls:
            at += 1
            host.calls = []
            killed_swap(host, at)
        result = swap(host)
        assert (result["outcome"], result["changed"], result["downtime"]) == ("swapped", True, None)
        assert names(result, "running") == [] and result["notes"][-1].startswith(
            "resumed after an interruption in step"
        )

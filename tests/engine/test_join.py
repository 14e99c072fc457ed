# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The on-host steps of a join, killed before every change. Real files; the service and the package manager are simulated."""

import contextlib
import hashlib
import itertools
import os
import shutil
import threading
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import blockers, leftovers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files, procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import State
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_join import (
    conversion,
    directories,
    inspection,
    record,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer import state as transfer_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.package_manager import Installed

OSS, DATA = "influxdb", "influxdb-data"


class Killed(BaseException):
    pass


def nothing(*_arguments):
    return ""


class Host:
    """After a kill it reboots, which starts whichever product is installed. Each start checks that the files are that product's."""

    name = "join-test"
    hold = release = reload = extend_start_timeout = reset_start_timeout = brought = nothing

    def __init__(self, root):
        self.root, self.countdown = root, None
        self.packages, self.running, self.is_enabled = {OSS: True}, OSS, False
        self.config, self.defaults, self.state_dir = root / "etc/conf", root / "etc/default", str(root / "state")
        contents = {"etc/conf": OSS, "etc/default": "GOGC=90", "new.conf": DATA, OSS: "", DATA: ""}
        for name, text in (contents | dict.fromkeys(["lib/meta/oss", "lib/real/oss", "lib/wal/oss"], "x")).items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        (root / "lib/data").symlink_to("real")
        self.dirs = {part: str(root / "lib" / part[:-4]) for part in directories.PARTS}
        old, new = (
            {"name": one, "path": str(root / one), "sha256": hashlib.sha256().hexdigest()} for one in (OSS, DATA)
        )
        self.plan = dict(self.dirs, id="influxdb_to_enterprise_join-1.8.10-1.2.0", group=str(os.getgid()), package=new)
        self.plan.update(old_packages=[old], config_path=str(self.config), config_src=str(root / "new.conf"))
        self.original = self.survey()

    def survey(self):
        return [
            row for top in ("etc", "lib") for row in files.tree_listing(str(self.root / top)) if "-newer-" not in row[0]
        ]

    def tick(self):
        if self.countdown is not None:
            self.countdown -= 1
            if self.countdown < 0:
                raise Killed

    def reach(self, state, check_mode=False):
        params = {"state": state, "state_dir": self.state_dir, "plan": self.plan}
        return conversion.converge(params, check_mode, self.node)

    def join(self):
        self.reach("data_node")
        self.reach("verified")

    def roll_back(self):
        if record.load(self.state_dir).get("phase") in ("started", "joined", "leaving"):
            self.reach("stopped")
        self.reach("standalone")
        self.reach("verified")

    def is_killed_during(self, action, changes, monkeypatch):
        self.countdown = changes
        with monkeypatch.context() as patch, contextlib.suppress(Killed):
            for name in ("rename", "mkdir", "rmdir", "chown"):
                real = getattr(os, name)
                patch.setattr(os, name, lambda *args, real=real, **more: self.tick() or real(*args, **more))
            action()
        killed, self.countdown, self.running = self.countdown < 0, None, None
        if any(self.packages.values()):
            self.start()
        return killed

    def node(self, _record, log):
        new, old = (
            SimpleNamespace(port=1, timeout=0, ask=lambda one=one: self.running == one, passes=bool)
            for one in (DATA, OSS)
        )
        clocks = {"now": time.time, "clock": time.time, "sleep": nothing, "run_command": nothing}
        processes = SimpleNamespace(serving=nothing)
        return SimpleNamespace(
            service=self, packages=self, processes=processes, probe=new, old_probe=old, log=log, **clocks
        )

    def files(self):
        return [str(self.defaults)]

    def state(self):
        return State(bool(self.running), False, False, 0, False)

    def enabled(self):
        return self.is_enabled

    def disable(self):
        self.tick()
        self.is_enabled = False

    def stop(self):
        self.tick()
        self.running = None

    def start(self):
        self.tick()
        (self.running,) = self.packages
        assert (self.config.read_text(), self.defaults.read_text()) == (self.running, "GOGC=90")
        for part in directories.PARTS[:3]:
            assert Path(self.dirs[part], "oss").exists() == (self.running == OSS)
        if self.running == DATA:
            Path(self.dirs["handoff_dir"], "queued").touch()

    def conffiles(self):
        return SimpleNamespace(listed=nothing, edited=nothing, is_tainted=nothing, record=nothing)

    def installed(self, name):
        return Installed("1" if name in self.packages else "", self.packages.get(name, True))

    def install(self, path):
        self.tick()
        self.packages[Path(path).name] = False
        self.tick()
        self.packages[Path(path).name] = self.is_enabled = True

    def remove(self, names):
        """As strict as dpkg, and as destructive as the rpm."""
        for name in set(names) & set(self.packages):
            if not self.packages[name]:
                raise FleetError("reinstall it before attempting a removal")
            self.tick()
            del self.packages[name]
            self.defaults.unlink()
            self.config.rename(f"{self.config}.rpmsave")


@pytest.fixture(autouse=True)
def without_fsync(monkeypatch):
    monkeypatch.setattr(os, "fsync", nothing)


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


@pytest.mark.parametrize("scenario", ["resume", "recover", "resume the rollback"])
def test_a_kill_and_a_reboot_before_every_change(tmp_path, monkeypatch, scenario):
    for changes in itertools.count():
        host, action = Host(tmp_path / str(changes)), "join"
        if scenario == "resume the rollback":
            host.join()
            action = "roll_back"
        killed = host.is_killed_during(getattr(host, action), changes, monkeypatch)
        if scenario == "resume":
            host.join()
            assert (host.running, host.config.stat().st_mode & 0o777) == (DATA, 0o640)
        host.roll_back()
        assert (host.running, host.packages, host.is_enabled) == (OSS, {OSS: True}, False)
        assert host.survey() == host.original
        assert scenario == "recover" or (host.root / "lib/handoff.dbfleet-newer-1/queued").exists()
        if not killed:
            break
    assert changes > 25


def test_check_mode_and_repetition_change_nothing(host):
    for state in ("data_node", "verified", "stopped", "standalone", "verified", "data_node"):
        before = files.tree_listing(str(host.root)), host.running
        assert host.reach(state, check_mode=True)["changed"]
        assert (files.tree_listing(str(host.root)), host.running) == before
        assert [host.reach(state)["changed"] for _run in range(2)] == [True, False]


def test_a_refused_removal_leaves_a_complete_join(host):
    host.join()
    host.reach("stopped")
    assert (host.reach("data_node")["phase"], host.running) == ("joined", DATA)
    with pytest.raises(FleetError, match="cannot follow"):
        host.reach("standalone")


@pytest.mark.parametrize("problem", ["mount point", "contains", "already exists", "SHA-256", "group"])
def test_bad_input_is_refused_before_the_stop(host, monkeypatch, problem):
    {
        "mount point": lambda: monkeypatch.setattr(procfs, "mounts", lambda: {host.dirs["wal_dir"]: "xfs"}),
        "contains": lambda: host.plan.update(wal_dir=host.dirs["data_dir"] + "/wal"),
        "already exists": (host.root / "lib/wal.dbfleet-oss").mkdir,
        "SHA-256": lambda: (host.root / OSS).write_text("damaged"),
        "group": lambda: host.plan.update(group="no-such-one"),
    }[problem]()
    with pytest.raises(FleetError, match=problem):
        host.join()
    assert (host.running, record.load(host.state_dir)) == (OSS, {})


def test_cleanup_waits_for_the_join_and_ends_the_rollback(host):
    host.reach("data_node")
    assert "unfinished" in blockers.find(host.state_dir, [])[0]
    host.reach("verified")
    assert blockers.find(host.state_dir, []) == []
    live = leftovers.service_directories(leftovers.backups(host.state_dir)[0])
    saved = str(host.root / "lib/real.dbfleet-oss")
    assert saved in [item.path for item in leftovers.find(host.state_dir, sorted(live))]
    shutil.rmtree(saved)
    with pytest.raises(FleetError, match="Rollback is unavailable"):
        host.roll_back()
    assert host.running == DATA


def test_a_rollback_ends_the_transfer_of_a_killed_run(host, migration, server):
    host.reach("data_node")
    server.write("db", "m v=1 1")
    state = transfer_state.State(migration.params(state_dir=host.state_dir), False)
    rollback = threading.Thread(target=host.roll_back)

    def during_the_rollback(action, _log):
        rollback.start()
        while rollback.is_alive() and not state.is_cancelled():
            time.sleep(0.01)
        assert host.running == DATA
        action()

    assert "superseded" in migration.failure(spawn=during_the_rollback, state_dir=host.state_dir)["msg"]
    rollback.join()
    assert host.running == OSS


def test_needs_on_one_file_system_add_up(host):
    Path(host.dirs["data_dir"], "1.tsm").write_bytes(bytes(1000))
    check = dict(host.dirs, files=[str(host.root / "license")], names=["localhost", "a..b"], addresses=["127.0.0.1"])
    found = inspection.inspect({"state_dir": host.state_dir, "check": check})["checks"]
    assert [disk["needed"] for disk in found["disks"]] == [11500]
    assert (found["unresolved"], found["missing_files"], found["foreign_addresses"]) == (["a..b"], check["files"], [])

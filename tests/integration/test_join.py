# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The on-host steps of a join, killed before every change. Real files; the service and the package manager are simulated."""

import contextlib
import hashlib
import io
import itertools
import os
import shutil
import tarfile
import threading
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import blockers, leftovers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files, procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import State
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.join import (
    conversion,
    directories,
    inspection,
    record,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.compaction_guard import CompactionGuard
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import state as transfer_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.package_manager import Installed

OSS, DATA = "influxdb", "influxdb-data"


class Killed(BaseException):
    pass


def nothing(*_arguments):
    return ""


class Host:
    """After a kill it reboots, which starts whichever product is installed. Each start checks that the files are that product's."""

    name = "join-test"
    hold = release = unmask = reload = extend_start_timeout = reset_start_timeout = pids = brought = run = nothing
    protect = was_interrupted = restore_links = nothing
    lock = SimpleNamespace(acquire=nothing, release=nothing)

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
        self.plan.update(context={}, ready={"timeout": 1})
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
        if self.product():
            self.start()
        return killed

    def node(self, _record, log):
        new, old = (
            SimpleNamespace(port=1, timeout=0, request=lambda one=one: self.running == one, passes=bool)
            for one in (DATA, OSS)
        )
        clocks = {"now": time.time, "clock": time.time, "sleep": nothing, "run_command": self.run}
        processes = SimpleNamespace(serving=nothing)
        return SimpleNamespace(
            service=self,
            packages=self,
            processes=processes,
            probe=new,
            old_probe=old,
            log=log,
            service_log=log,
            **clocks,
        )

    def product(self):
        (name,) = [name for name, intact in self.packages.items() if intact] or [None]
        return name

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
        self.running = self.product()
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


def executable(version):
    return b"\x7fELF".ljust(20, b"\1") + f"InfluxDB v{version}".encode()


class ArchiveHost(Host):
    """The data node is an archive. Its binaries are real files, whose content decides what starts."""

    def __init__(self, root):
        super().__init__(root)
        self.bin, self.is_enabled = root / "lib/bin", True
        self.unpack()
        self.plan.update(binary=str(self.bin / "influxd"), package=self.pack("1.8.11-c1.2.0", "influxd", "influx"))
        self.plan.update(context={}, ready={"timeout": 1})
        self.original = self.survey()

    def unpack(self):
        self.bin.mkdir(exist_ok=True)
        (self.bin / "start.sh").write_text("influxd")
        for name in ("influxd", "influx", "influx_tsm"):
            (self.bin / name).write_bytes(executable("1.8.10"))
            (self.bin / name).chmod(0o750)

    def pack(self, version, *names):
        path = str(self.root / f"{version}.tar.gz")
        with tarfile.open(path, "w:gz") as archive:
            for name in names:
                member = tarfile.TarInfo(f"influxdb-{version}/{name}")
                member.size = len(executable(version))
                archive.addfile(member, io.BytesIO(executable(version)))
        return {"name": OSS, "path": path, "sha256": files.digest_of(path)}

    def run(self, argv, account=None):
        if argv[1] == "version":
            return Result(0, Path(argv[0]).read_text()[20:], "")
        return Result(0, "\n".join(map(str, self.bin.iterdir())), "") if argv[1] == "-L" else Result(1, "", "")

    def product(self):
        content = (self.bin / "influxd").exists() and (self.bin / "influxd").read_bytes()
        return {executable("1.8.10"): OSS, executable("1.8.11-c1.2.0"): DATA}.get(content)

    def enable(self):
        self.is_enabled = True


class ArchiveToArchive(ArchiveHost):
    def __init__(self, root):
        super().__init__(root)
        self.plan["old_packages"] = [self.pack("1.8.10", "influxd", "influx", "influx_tsm")]


class PackageToArchive(ArchiveHost):
    def brought(self, _name, path):
        return path.endswith(".sh")

    def install(self, path):
        super().install(path)
        self.unpack()

    def remove(self, names):
        if self.packages:
            self.is_enabled = False
            for path in self.bin.iterdir():
                path.unlink()
            super().remove(names)


@pytest.fixture(autouse=True)
def without_fsync(monkeypatch):
    monkeypatch.setattr(os, "fsync", nothing)


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


@pytest.mark.parametrize("scenario", ["resume", "recover", "resume the rollback"])
@pytest.mark.parametrize(
    "kind", [Host, *(pytest.param(one, marks=pytest.mark.extra) for one in (ArchiveToArchive, PackageToArchive))]
)
def test_a_kill_and_a_reboot_before_every_change(tmp_path, monkeypatch, scenario, kind):
    for changes in itertools.count():
        host, action = kind(tmp_path / str(changes)), "join"
        if scenario == "resume the rollback":
            host.join()
            action = "roll_back"
        killed = host.is_killed_during(getattr(host, action), changes, monkeypatch)
        if scenario == "resume":
            host.join()
            assert (host.running, host.config.stat().st_mode & 0o777) == (DATA, 0o640)
        host.roll_back()
        assert (host.running, host.packages, host.is_enabled) == (OSS, {OSS: True}, kind is not Host)
        assert host.survey() == host.original
        assert scenario == "recover" or (host.root / "lib/handoff.dbfleet-newer-1/queued").exists()
        if not killed:
            break
    assert changes > 25


def test_an_archive_adopts_the_service_of_the_package_that_it_replaces(tmp_path, monkeypatch):
    host, guard = PackageToArchive(tmp_path), CompactionGuard("influxdb", str(tmp_path / "root"))
    monkeypatch.setattr(conversion, "CompactionGuard", lambda _name: guard)
    (host.bin / "start.sh").write_text("influx_inspect buildtsi -compact-series-file")
    host.join()
    assert (host.running, host.packages, host.is_enabled, guard.is_loaded_by(guard.loader)) == (DATA, {}, True, True)
    assert sorted(os.listdir(host.bin)) == ["influx", "influxd", "start.sh"]
    assert (host.bin / "influx").stat().st_mode & 0o777 == 0o750
    host.roll_back()
    assert not guard.is_loaded_by(guard.loader)


@pytest.mark.parametrize(("binary", "problem"), [(None, "option binary"), ("/opt/influxd", "not the installed")])
def test_an_archive_needs_the_installed_binary(tmp_path, binary, problem):
    host = PackageToArchive(tmp_path)
    host.plan["binary"] = binary
    with pytest.raises(FleetError, match=problem):
        host.join()
    assert (host.running, record.load(host.state_dir)) == (OSS, {})


def test_a_package_that_others_depend_on_is_reported(host, monkeypatch):
    monkeypatch.setattr(inspection, "run_command", lambda _argv: Result(1, "", "backup depends on\n influxdb"))
    check = dict(host.dirs, files=[], names=[], addresses=[], packages=[OSS], binary=None, endpoints=[])
    found = inspection.inspect({"state_dir": host.state_dir, "check": check})["checks"]
    assert found["package_obstacle"] == "influxdb cannot be removed: backup depends on influxdb"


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

    failure = migration.failure(spawn=during_the_rollback, state_dir=host.state_dir)
    assert "The transfer was canceled" in failure["msg"]
    rollback.join()
    assert host.running == OSS


def test_needs_on_one_file_system_add_up(host):
    Path(host.dirs["data_dir"], "1.tsm").write_bytes(bytes(1000))
    check = dict(host.dirs, files=[str(host.root / "license")], names=["localhost", "a..b"], addresses=["127.0.0.1"])
    check.update(packages=[], binary=None, endpoints=[])
    found = inspection.inspect({"state_dir": host.state_dir, "check": check})["checks"]
    assert [disk["needed"] for disk in found["disks"]] == [11500]
    assert (found["unresolved"], found["missing_files"], found["foreign_addresses"]) == (["a..b"], check["files"], [])


@pytest.mark.parametrize("kind", [Host, ArchiveHost])
def test_a_rollback_starts_from_todays_files(tmp_path, kind):
    host = kind(tmp_path)
    host.join()
    host.defaults.write_text("INFLUXDB_HTTP_AUTH_ENABLED=true")
    host.start = lambda: setattr(host, "running", OSS)
    ready = {"timeout": 1}
    rollback = {"config": "carried", "ready": ready, "rollback_ready": ready, "context": {}}
    params = {"state": "prepared", "state_dir": host.state_dir, "rollback": rollback}
    assert [conversion.converge(params, mode, host.node)["changed"] for mode in (True, False, False)] == [
        True,
        True,
        False,
    ]
    host.roll_back()
    assert (host.config.read_text(), host.defaults.read_text()) == ("carried", "INFLUXDB_HTTP_AUTH_ENABLED=true")


@pytest.mark.parametrize("auth", [True, False])
def test_a_server_that_requires_a_login_gets_its_first_administrator(start_server, auth):
    server = start_server({"http": {"auth-enabled": auth}})
    ready = {"url": server.url + "/ping", "certificate": None, "timeout": 30.0}
    known = {"directories": {"meta_dir": {"path": str(server.meta_dir)}}, "rollback_ready": ready}
    login = {"username": "ad min", "password": "it's"}
    assert [conversion._create_first_administrator(known, login) for _run in range(2)] == [auth, False]
    server.credentials = ("ad min", "it's")
    assert bool(server.query("SHOW USERS")[0].get("values")) == auth

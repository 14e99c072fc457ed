# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A trial server beside a real one: its verdict, its isolation, its limits and its removal."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import pytest
from trial import USER, Trial, until

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import drift
from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup.removal import clean
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import memory
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import control, resources, supervisor
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server import Server
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.host import Launcher
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.loopback import processes


def is_gone(pid):
    return not os.path.exists(f"/proc/{pid}/exe")


def parent_of(pid):
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


def files_of(server):
    found = {path: path.stat() for path in server.directory.rglob("*") if path.is_file() and path != server.log_file}
    return {path: (info[:2], info[3:7], info.st_mtime, hash(path.read_bytes())) for path, info in found.items()}


@pytest.fixture
def trial(server, tmp_path):
    server.query("CREATE DATABASE db")
    server.write("db", "cpu,host=a v=1 1\ncpu,host=b v=2 2")
    server.flush()
    started = Trial(server, tmp_path / "state")
    yield started
    started.call(state="absent")
    assert not started.path.exists()


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
def test_all_data_is_verified_and_production_keeps_serving(trial, server, model):
    server.config["http"] = {"auth-enabled": True}
    server.credentials = ADMIN
    server.restart()
    result = trial.run()
    assert (result["problem"], coverage(result["comparison"])) == ("", "same")
    assert result["comparison"]["before"]["values"] > 1700
    assert result["startup_seconds"] > 0
    assert resources.MIB < result["peak_memory_bytes"] < result["memory_limit_bytes"]
    assert not (trial.path / "storage").exists()
    assert production.differences(server.client(), model) == []
    assert trial.call() == result
    with pytest.raises(FleetError, match="Another trial"):
        trial.call(run_id="other")


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
def test_production_stays_identical_while_the_trial_rewrites_its_data(trial, server, monkeypatch):
    server.write("db", "cpu,host=a v=3 3")
    subprocess.run(["chown", "-R", USER, server.directory], check=True)
    before = files_of(server)
    trial.hold(monkeypatch)
    assert next(server.data_dir.rglob("*.tsm")).stat().st_nlink == 3
    port = int(read_json(str(trial.path / "status.json"))["url"].rpartition(":")[2])
    client = Influx("127.0.0.1", None, port=port)
    client.write("db", "", ["cpu,host=new w=4 4"])
    client.query("DROP SERIES WHERE host = 'a'", db="db")
    assert trial.call(state="absent") == {"changed": True}
    assert files_of(server) == before
    assert trial.call(state="absent") == {"changed": False}


def test_the_trial_is_isolated_whatever_the_configuration_says(trial, server, tmp_path, monkeypatch):
    with tempfile.TemporaryDirectory(dir="/tmp") as shared:
        os.chmod(shared, 0o777)
        http = (
            f'[http]\naccess-log-path = "{shared}/log"\nunix-socket-enabled = true\nbind-socket = "{shared}/socket"\n'
        )
        inputs = [f'[[udp]]\nenabled = true\nbind-address = "127.0.0.1:{port}"\n' for port in processes.ports(22)]
        (tmp_path / "conf").write_text("reporting-disabled = true\n" + http + "".join(inputs))
        (tmp_path / "env").write_text(f"INFLUXDB_DATA_DIR={shared}/data\nINFLUXDB_GRAPHITE_0_ENABLED=true\nGOGC=50\n")
        pid = trial.hold(monkeypatch, config=str(tmp_path / "conf"), environment_files=[str(tmp_path / "env")])
        assert os.listdir(shared) == []
    process = Path(f"/proc/{pid}")
    opened = [os.readlink(path) for path in (process / "fd").iterdir()]
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
    addresses = {f"socket:[{row[9]}]": row[1][:8] for row in rows}
    assert [addresses.get(name) for name in opened if name.startswith("socket:")] == ["0100007F"] * 2
    assert not [name for name in opened if name.startswith(str(server.directory))]
    assert (process.owner(), (process / "oom_score_adj").read_text()) == (USER, "1000\n")
    assert b"GOGC=50" in (process / "environ").read_bytes()
    log = (trial.path / "storage/server/log").read_text()
    assert not [
        name for name in ("continuous_querier", "=retention", "precreation", "Storing statistics") if name in log
    ]


def test_a_loss_in_the_trial_is_a_difference(trial, monkeypatch):
    def begin(self, real=Server.begin):
        next(Path(self.dirs["data"]).rglob("*.tsm")).unlink()
        real(self)

    monkeypatch.setattr(Server, "begin", begin)
    served, difference = trial.run()["comparison"]["differences"]
    assert "2 of 2 values are missing" in served
    assert "2 values are missing" in difference
    assert "no longer recorded" not in difference


def test_damage_in_production_is_named(trial, server):
    file = next(server.data_dir.rglob("*.tsm"))
    with file.open("r+b") as stream:
        stream.write(b"oops")
    result = trial.run()
    assert str(file) in result["problem"]
    assert result["startup_seconds"] is None


def test_a_failed_start_names_its_cause(trial, tmp_path):
    (tmp_path / "conf").write_text('reporting-disabled = true\n[data]\nindex-version = "btree"\n')
    assert "unrecognized index btree" in trial.run(config=str(tmp_path / "conf"))["problem"]


@pytest.mark.parametrize("guard", ["kernel", "supervisor"])
def test_each_guard_alone_enforces_the_memory_limit(trial, monkeypatch, guard):
    if guard == "kernel":
        monkeypatch.setattr(resources, "process_memory", lambda _pid: 0)
    else:
        monkeypatch.setattr(Launcher, "_confine", lambda self, _memory: self.switch())
    limit = 24 if guard == "kernel" else 1
    assert trial.run(memory_limit=limit)["problem"] == f"The trial server reached its memory limit of {limit} MiB."


@pytest.mark.parametrize(("module", "reserve"), [(memory, "MEMORY_RESERVE"), (resources, "DISK_RESERVE")])
def test_a_shortage_refuses_a_trial_or_stops_it(trial, monkeypatch, module, reserve):
    plan = trial.call(check_mode=True)
    monkeypatch.setattr(module, reserve, 1 << 60)
    with pytest.raises(FleetError, match="Not enough"):
        trial.run()
    assert not trial.directory.exists()
    monkeypatch.setattr(control, "_plan", lambda *_: plan)
    assert "The trial was stopped because" in trial.run()["problem"]


def test_an_abandoned_trial_removes_itself(trial, monkeypatch):
    pid = trial.hold(monkeypatch)
    expired = time.time() - trial.params["reconnect_timeout"] - supervisor.LEASE_MARGIN
    os.utime(trial.path / "lease", (expired, expired))
    until(lambda: not trial.path.exists())
    assert is_gone(pid)


@pytest.mark.parametrize("is_released", [False, True], ids=["taken over", "released"])
def test_a_trial_removes_itself_when_its_run_loses_the_lock(trial, monkeypatch, is_released):
    lock = trial.path.parent / "lock"
    lock.parent.mkdir(exist_ok=True)
    write_json(str(lock), {"run_id": "canceled"})
    with monkeypatch.context() as patch:
        pid = trial.hold(patch)
    if is_released:
        lock.unlink()
    else:
        write_json(str(lock), {"run_id": "next"})
    until(lambda: not trial.path.exists())
    assert is_gone(pid)
    assert coverage(trial.run(run_id="next")["comparison"]) == "same"


def test_the_server_does_not_outlive_the_worker(trial, monkeypatch):
    pid = trial.hold(monkeypatch)
    os.kill(parent_of(pid), signal.SIGKILL)
    assert "its worker was killed" in trial.call(resume="yes")["problem"]
    assert is_gone(pid)


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL])
def test_the_server_does_not_outlive_the_supervisor(trial, monkeypatch, how):
    pid = trial.hold(monkeypatch)
    os.kill(parent_of(parent_of(pid)), how)
    until(lambda: is_gone(pid) and (how == signal.SIGKILL or not trial.path.exists()))
    with pytest.raises(FleetError, match="interrupted"):
        trial.call(resume="yes")
    assert not trial.path.exists()


def test_the_space_of_a_canceled_runs_trial_does_not_refuse_the_retry(trial, monkeypatch):
    pid = trial.hold(monkeypatch)
    monkeypatch.setattr(resources, "disk_reserve", lambda disk: 0 if is_gone(pid) else disk["total"])
    assert trial.call(check_mode=True, run_id="retry", replace=True)["disk_bytes"]
    assert trial.hold(monkeypatch, run_id="retry", replace=True) != pid


def test_the_last_poll_of_a_canceled_run_leaves_the_trial_of_the_retry(trial, monkeypatch):
    monkeypatch.setattr(control, "wait_for_exit", lambda _pid: trial.hold(monkeypatch, run_id="retry", replace=True))
    with pytest.raises(FleetError, match="interrupted"):
        trial.call(resume="yes")
    assert "resume" in trial.call(run_id="retry", resume="yes", interval=0.01)


def test_a_trial_that_is_about_to_remove_itself_gives_no_result_to_the_next_one(trial, monkeypatch):
    monkeypatch.setattr(supervisor, "PAUSE", 1)
    assert "comparison" in trial.run()
    (trial.path / "lease").unlink()
    assert "comparison" in trial.run(run_id="next")


def test_a_state_directory_on_another_file_system_still_gets_hard_links(trial, server):
    others = [path for path in ("/var/tmp", "/dev/shm") if os.stat(path).st_dev != server.data_dir.stat().st_dev]
    if not others or shutil.disk_usage(others[0]).free < 2 * resources.LARGEST_DISK_RESERVE:
        pytest.skip("needs a second file system")
    before = sorted(os.listdir(server.directory))
    with tempfile.TemporaryDirectory(dir=others[0]) as state:
        result = trial.run(state_dir=state)
        trial.call(state="absent", state_dir=state)
    assert (result["snapshot_mode"], coverage(result["comparison"])) == ("link", "same")
    assert sorted(os.listdir(server.directory)) == before


def test_a_refused_cleanup_leaves_the_trial(trial, monkeypatch):
    pid = trial.hold(monkeypatch)
    monkeypatch.setattr(drift, "find", lambda *_: [drift.Finding("drifted", "It has drifted", "fix that")])
    with pytest.raises(FleetError, match="Nothing was removed: It has drifted"):
        clean({"state_dir": str(trial.directory), "data_dirs": [], "remove_newer_data": False, "accept": []}, False)
    assert not is_gone(pid) and trial.path.exists()


def test_cleanup_stops_the_trial_of_a_killed_run(trial, monkeypatch):
    pid = trial.hold(monkeypatch)
    clean({"state_dir": str(trial.directory), "data_dirs": [], "remove_newer_data": False, "accept": []}, False)
    assert is_gone(pid) and not trial.path.exists()

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The status says whether the last backup has worked, whatever has become of the server or of the directory."""

from __future__ import annotations

import subprocess

import engines
from backups import DIRECTORY, back_up, result, start_couchdb
from conftest import Fleet
from couchdb_fleet import Cluster
from manual import blocks
from new_machine import carry_backups, empty_machines
from runs import Json, Run

HOLD_LEASE = """
import fcntl, os, signal, sys, time
signal.signal(signal.SIGIO, signal.SIG_IGN)
fcntl.fcntl(os.open(sys.argv[1], os.O_RDWR), fcntl.F_SETLEASE, fcntl.F_WRLCK)
print(os.getpid(), flush=True)
time.sleep(120)
"""
"""Another process that opens the file then waits in the kernel, as for a file server that is gone."""


def status(one: Fleet, *options: str, **extra: object) -> Run:
    run = one.run(*options, playbook="status", **extra)
    assert run.code == 0, run.text
    return run


def servers(run: Run) -> list[Json]:
    return result(run, "status")["backups"]


def verdicts(run: Run) -> list[tuple[str, str | None]]:
    """Return each server's verdict and newest whole backup."""
    return [(server["verdict"], (server["newest_whole"] or {}).get("name")) for server in servers(run)]


def passes_monitoring(run: Run) -> bool:
    [command] = blocks("status.md", "Backups")
    code = subprocess.run(["sh", "-c", command], cwd=run.reports, check=False).returncode
    assert code in (0, 1), "jq did not run"
    return code == 0


def test_a_host_with_two_servers(fleet):
    one = fleet("--product", "couchdb", "--beside", "influxdb=1.8.10", kind=Cluster, fleet_backup_dir=DIRECTORY)
    name = back_up(one)
    whole = [("ok", f"{name}-influxdb"), ("ok", f"{name}-couchdb")]
    run = status(one)
    assert verdicts(run) == whole
    assert passes_monitoring(run)

    holder = one.spawn("db1", "python3", "-c", HOLD_LEASE, f"{DIRECTORY}/db1/{name}-couchdb/manifest.json")
    pid = holder.stdout.readline()
    run = status(one)
    one.sh("db1", f"kill {pid}")
    holder.communicate()
    assert verdicts(run) == [("unknown", None)] * 2
    assert [node["health"] for node in run.status_nodes] == ["ok", "ok"]
    assert not passes_monitoring(run)

    one.sh("db1", f"systemctl stop influxdb couchdb; mkdir {DIRECTORY}/db1/20990101T000000Z-1-couchdb")
    run = status(one)
    assert [node["health"] for node in run.status_nodes] == ["down", "down"]
    assert verdicts(run) == [whole[0], ("unfinished", f"{name}-couchdb")]

    new = empty_machines(fleet, "--tidy")
    carry_backups(one, "db1", new, "new1")
    [server] = servers(status(new))
    assert (server["verdict"], "db1" in server["detail"]) == ("none", True)
    assert verdicts(status(new, fleet_backup_host="db1")) == [("foreign", f"{name}-influxdb")]


def test_a_cluster_needs_the_backup_on_every_member(fleet):
    one = start_couchdb(fleet, "--data", "none")
    name = back_up(one)
    assert verdicts(status(one)) == [("ok", name)] * 3
    assert verdicts(status(one, "--limit", "db1")) == [("unconfirmed", None)]

    one.sh("db3", f"rm -r {DIRECTORY}/db3/{name}")
    assert verdicts(status(one)) == [("incomplete", None)] * 3


@engines.needs_engines
def test_a_container_that_is_stopped_or_gone(fleet):
    one = engines.influxdb(fleet, "1.8.10", "1.8.10", engines.docker_run)
    one.variables["fleet_backup_dir"] = DIRECTORY
    name = back_up(one)
    [node] = one.hosts
    for command in ("true", "docker stop influxdb", "docker rm influxdb"):
        one.sh(node, command)
        assert verdicts(status(one)) == [("ok", name)]

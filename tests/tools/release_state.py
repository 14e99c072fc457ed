# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a release's own code to write its stored formats: plan, reports, fingerprints, baselines and state directories.

release.py starts this with the release importable as the collection. The inputs are in tests/fixtures/released.
"""

import json
import shutil
import subprocess
import sys
import tarfile
import tempfile
from importlib import import_module
from pathlib import Path

import py
import pytest

from dbfleet_lab.loopback.influxd import Influxd, default_binary

COLLECTION = "ansible_collections.dbfleet.upgrade"


def released(name):
    return import_module(f"{COLLECTION}.{name}")


def run_operation(name, **arguments):
    call = {"module": name, "arguments": arguments, "check_mode": False, "stops_at": []}
    [result] = released("plugins.module_utils._operations.calls").run_calls([call], False)
    assert not result.get("failed"), result
    return result


def write_plan_and_reports(tree, dest, scratch):
    inputs = json.loads((dest.parent / "fleet.json").read_text())
    released("plugins.plugin_utils._engine.planning").plan_run(
        **inputs, dest=str(scratch / "plan.json"), check_mode=False
    )
    shutil.copyfile(scratch / "plan.json", dest / "plan.json")
    for name in ("green", "mixed", "rollback"):
        inputs = json.loads((tree / "tests/fixtures/report" / f"{name}.json").read_text())
        released("plugins.plugin_utils._engine.reporting").write_run(str(scratch), check_mode=False, **inputs)
        (dest / f"report-{name}.json").write_text(json.dumps(json.loads((scratch / "report.json").read_text())) + "\n")


def write_fingerprints(dest, scratch):
    with Influxd(Path(tempfile.mkdtemp(dir=scratch)), default_binary()) as server:
        server.query("CREATE DATABASE db")
        server.write("db", (dest.parent / "points.txt").read_text())
        for level in ("series", "points"):
            result = run_operation("influxdb_fingerprint", host=server.host, port=server.port, level=level)
            (dest / f"fingerprint-{level}.json").write_text(json.dumps(result["fingerprint"]) + "\n")
    legacy = released("tests.unit.plugins.module_utils._operations.test_influxdb_legacy_fingerprint")
    simulator = legacy.Running(tempfile.mkdtemp(dir=scratch), "0.7.3")
    legacy.fill(simulator)
    (dest / "fingerprint-legacy.json").write_text(json.dumps(simulator.fingerprint()["fingerprint"]) + "\n")
    simulator.stop()


def write_nodes(dest, scratch):
    """Archive the unit tests' fake node after a finished swap, and after one that was killed while the service was down."""
    swaps = released("tests.unit.plugins.module_utils._swap.test_forward")
    for name, failing in (("finished", {}), ("interrupted", {"start": swaps.Killed()})):
        host = swaps.Host(tempfile.mkdtemp(dir=scratch))
        host.failing = failing
        state = {"state_dir": host.path("state"), "run_id": "released"}
        run_operation("node_lock", **state, target=swaps.NEW, path="influxdb", user="ops", controller={"host": "ci"})
        run_operation("node_journal", **state, phase="upgrade", state="started")
        assert swaps.killed_swap(host, None, run="released") == bool(failing)
        host.put(
            "host.json", json.dumps({key: getattr(host, key) for key in ("folder", "version", "running", "wanted")})
        )
        with tarfile.open(dest / f"node-{name}.tar.gz", "w:gz") as archive:
            archive.add(host.folder, ".")


def write_snapshot(dest, directory):
    """Archive a server together with the snapshot of a restart that has no verdict yet."""
    with Influxd(directory / "server", default_binary()) as server:
        server.query("CREATE DATABASE db")
        server.write("db", (dest.parent / "points.txt").read_text())
        server.flush()
        change = released("tests.integration.change").Change(server, directory / "backup")
        change.check()
        change.restart()
    pack(directory, dest / "snapshot.tar.gz")
    change.conclude()


def pack(directory, archive):
    """The file origin lets a test replace the paths in the records."""
    (directory / "origin").write_text(str(directory))
    subprocess.run(["tar", "-czSf", archive, "--exclude=influxd.log", "-C", directory, "."], check=True)


def write_service_baseline(dest, directory):
    """Archive a server together with the baseline of its service."""
    tests = released("tests.integration.test_service")
    with Influxd(directory / "server", default_binary(), {"http": {"auth-enabled": True}}, tests.ADMIN) as server:
        server.query("CREATE USER {} WITH PASSWORD '{}' WITH ALL PRIVILEGES".format(*tests.ADMIN))
        server.query("CREATE DATABASE db")
        server.query(tests.QUERY.format("rollup"))
        tests.Service(server, directory / "backup").call("recorded")
    (directory / "ports").write_text(f"{server.port} {server.rpc_port}")
    pack(directory, dest / "service.tar.gz")


def write_influxdb2(dest, directory):
    """Archive the unit tests' fake servers after an upgrade of 2.x and after a conversion, and servers.json of each."""
    unit, root = "tests.unit.plugins.", py.path.local(directory).ensure_dir()
    upgraded = released(unit + "module_utils._influxdb.v2.test_downgrade").Server(root / "upgraded", 7)
    dirs = {**upgraded.dirs, **{part: str(upgraded.root.ensure_dir("süd", part)) for part in ("data", "wal")}}
    snapshot = released("plugins.module_utils._influxdb.snapshot.snapshot")
    snapshot.Builder(dirs, str(upgraded.root / "backup")).finish(snapshot.UPGRADE)
    upgraded.migrate()

    servers = released(unit + "module_utils._influxdb.conversion.servers")
    with pytest.MonkeyPatch.context() as patch:
        servers.simulate(patch, root.dirpath())
        servers.Server(root.mkdir("converted")).convert().write_under_v2()

    steps = released(unit + "plugin_utils._products.influxdb2.test_steps")
    for change, version in ((steps.UPGRADE, "2.7.12"), (steps.CONVERSION, "1.8.10")):
        db, modules = steps.checked(steps.inspected(version))
        steps.change.back_up(db)
        [saved] = [one for one in modules.arguments("node_note") if one["path"].endswith("servers.json")]
        root.join("backup", change["id"], "servers.json").write(saved["content"], ensure=True)
    pack(directory, dest / "influxdb2.tar.gz")


def main(tree, dest):
    with tempfile.TemporaryDirectory() as scratch:
        write_plan_and_reports(tree, dest, Path(scratch))
        write_fingerprints(dest, scratch)
        write_nodes(dest, scratch)
        write_snapshot(dest, Path(scratch, "snapshot"))
        write_service_baseline(dest, Path(scratch, "service"))
        write_influxdb2(dest, Path(scratch, "influxdb2"))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))

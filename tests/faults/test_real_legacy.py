# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What only real InfluxDB 0.7 and 0.11 show, and the vendor's procedures as playbooks of modules."""

from __future__ import annotations

import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

import pytest
from conftest import LAB, TESTS, Fleet, packages
from influxdb_legacy_fleet import LATER, NEW, OLD, SHARED, Legacy, back, done, fill, rollback
from runs import Run
from triggers import Moment, after, is_in, kill_at, step

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_legacy_clients import FAILED
from dbfleet_lab.datasets.influxdb_legacy_fixture import END
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.skipif(
    not {OLD, NEW} <= set(vendor_packages.versions("influxdb_legacy")),
    reason=f"needs real packages of {OLD} and {NEW} in DBFLEET_LAB_PACKAGES",
)

BATCH = 200
UP_TO_THE_STOP = (
    step("influxdb_legacy.turn_clients_away"),
    step("influxdb_legacy.restart"),
    step("influxdb_legacy.swap"),
)


def start(fleet: Callable[..., Any], nodes: int = 1) -> Legacy:
    cluster = ("--cluster", "one") if nodes > 1 else ()
    one: Legacy = fleet("--product", "influxdb_legacy", "--nodes", str(nodes), *cluster, "--data", "none", kind=Legacy)
    fill(one.influx())
    wait_until("every member can query the others' shards", lambda: bool(one.holdings()), 60)
    return one


def write(one: Legacy, series: str, times: list[int], column: str = "v", database: str = "metrics") -> None:
    content = {"name": series, "columns": ["time", column], "points": [[moment, 1] for moment in times]}
    one.influx().post(f"/db/{database}/series", [content], time_precision="s")


@contextmanager
def flood(one: Legacy, *tasks: Moment) -> Iterator[dict[str, int]]:
    """Four clients write as fast as they can during these tasks. Yield the acknowledged points of each series."""
    acknowledged, ended = dict.fromkeys("abcd", 0), threading.Event()

    def client(series: str, node: str) -> None:
        influx = one.influx(node)
        while not ended.is_set():
            if not is_in(one.latest, *tasks):
                ended.wait(0.05)
                continue
            # A member replays all that its peers accept while it starts. At full speed, each start is longer than the last.
            if any(is_in(one.latest, step("influxdb_legacy.restart", other)) for other in one.hosts if other != node):
                ended.wait(0.2)
            with suppress(*FAILED):
                influx.post(
                    "/db/metrics/series", [{"name": series, "columns": list("wxyz"), "points": [[1, 2, 3, 4]] * BATCH}]
                )
                acknowledged[series] += BATCH
                continue
            ended.wait(0.05)

    nodes = list(one.hosts) * 4
    threads = [threading.Thread(target=client, args=pair) for pair in zip(acknowledged, nodes, strict=False)]
    for thread in threads:
        thread.start()
    try:
        yield acknowledged
    finally:
        ended.set()
        for thread in threads:
            thread.join()


@pytest.mark.parametrize("nodes", [1, 3])
def test_every_acknowledged_write_arrives(fleet: Callable[..., Any], nodes: int) -> None:
    one = start(fleet, nodes)
    with flood(one, *UP_TO_THE_STOP) as acknowledged:
        run = one.run(influxdb_legacy_pause="0s")
    arrived(one, run, acknowledged)


@pytest.mark.skipif(
    LATER not in vendor_packages.versions("influxdb_legacy"),
    reason=f"needs the real package of {LATER} in DBFLEET_LAB_PACKAGES",
)
def test_every_write_that_0_8_acknowledged_arrives(fleet: Callable[..., Any]) -> None:
    one = start(fleet)
    assert one.run().code == 0
    with flood(one, step("influxdb_legacy.swap")) as acknowledged:
        run = one.run(
            fleet_target_version=LATER, fleet_package={"file": str(packages() / f"influxdb_{LATER}_amd64.deb")}
        )
    arrived(one, run, acknowledged)


def test_a_cluster_is_rolled_back(fleet: Callable[..., Any]) -> None:
    one = start(fleet, 3)
    # A member garbles these names when it forwards a query.
    for column in ("in", "used %"):
        write(one, "disk/var", [END - 1], column)
    before = one.holdings()
    done(one, one.run(), before)
    run = rollback(one)
    assert run.code == 0, run.text[-6000:]
    back(one, before)


def arrived(one: Legacy, run: Run, acknowledged: dict[str, int]) -> None:
    assert run.code == 0, run.text[-6000:]
    stored = {
        name: one.influx().query("metrics", f"select count(w) from {name}")[0]["points"][0][1] for name in acknowledged
    }
    print(f"acknowledged: {acknowledged}, stored: {stored}, downtime: {run.nodes['influx1']['outcome']['downtime']}")
    assert sum(acknowledged.values()) > 10_000
    assert [name for name in stored if stored[name] < acknowledged[name]] == []


@pytest.mark.parametrize("playbook", ["", "recover"])
def test_a_run_that_is_killed_while_clients_are_turned_away(fleet: Callable[..., Any], playbook: str) -> None:
    one = start(fleet)
    before, config = one.holdings(), one.sh("influx1", f"cat {SHARED}/config.toml")
    kill_at(one.start(), after(step("influxdb_legacy.restart")))
    run = one.run(playbook=playbook, fleet_hosts="all")
    back(one, before) if playbook else done(one, run, before)
    assert one.sh("influx1", f"cat {SHARED}/config.toml") == config


def test_errors_of_clients_do_not_fail_the_migration(fleet: Callable[..., Any]) -> None:
    one = start(fleet)
    write(one, "many", list(range(END - 40_000, END)))
    before, run = one.holdings(), one.start(influxdb_legacy_pause="1s")
    while run.is_running:
        with suppress(*FAILED):
            one.influx().post("/db", {"name": "metrics"})
        with suppress(*FAILED):
            one.influx().query("metrics", "select nothing from many")
        time.sleep(0.2)
    done(one, run, before)
    assert "Cannot create database metrics" in one.sh(
        "influx1", f"sed -n '/Starting Migration/,/Migrating 00001/p' {SHARED}/log.txt"
    )
    assert rollback(one).code == 0
    back(one, before)


def test_what_would_fail_after_the_switch_is_refused_before_the_stop(fleet: Callable[..., Any]) -> None:
    one = start(fleet)
    year = [END - number * 5 * 86400 for number in range(73)]
    for number in range(20):
        one.influx().post("/db", {"name": f"db{number}"})
        write(one, "cpu", year, database=f"db{number}")
    unmigratable = ["disk.C:\\", "win\\cpu", 'say "hi"', "a~b"]
    for name in (*unmigratable, "it's a/b é", "[x] %s", "two\nlines"):
        write(one, name, year[-1:])
    write(one, "tilde", year[-1:], "c~d")
    write(one, "forecast", [int(time.time()) + 600 * number for number in range(2, 7)])
    one.sh("influx1", "runuser -u influxdb -- prlimit --nofile=1024 --pid $(pgrep -u influxdb -x influxdb)")

    refused = one.run()
    assert one.versions() == [OLD] and re.search(r"\b5 points .*forecast", refused.message("future-points"))
    listed = refused.message("series-names").partition(": ")[2]
    assert sorted(listed.replace(" (database metrics)", "").split(", ")) == sorted([*unmigratable, "tilde"])
    print(refused.message("open-files"))

    for statement in ("delete from /^(disk|win|say)/", 'drop series "a~b"', "drop series tilde"):
        one.influx().query("metrics", statement)
    one.sh("influx1", f"sed -i 's/^max-open-shards = 0/max-open-shards = 100/' {SHARED}/config.toml")
    run = one.run(fleet_accept=["future-points"], influxdb_legacy_pause="0s")
    assert (run.code, one.versions()) == (0, [NEW]), run.text[-6000:]
    print(one.sh("influx1", f"ls {SHARED}/data/db/shard_db_v2 | wc -l"))


def run_example(one: Fleet, name: str, package: str, **variables: Any) -> None:
    """Run an example in check mode and twice for real. Only the first real run may change the node.

    Before that, a mistyped path must not stop the server.
    """
    node = next(iter(one.hosts))
    subprocess.run(
        [LAB, "exec", one.name, node, "--", "sh", "-c", "cat > /root/new.deb"],
        input=(packages() / package).read_bytes(),
        check=True,
    )
    example = {"playbook": str(TESTS.parent / "docs" / "examples" / name), "package": "/root/new.deb", **variables}
    process = one.sh(node, one.processes)
    for mistyped in sorted({"package", "config"} & set(example)):
        run = one.run(**{**example, mistyped: "/root/mistyped"})
        assert (run.recap("failures"), one.sh(node, one.processes)) == ({node: 1}, process), run.text[-6000:]

    changes = []
    for options in (["--check"], [], []):
        run = one.run(*options, **example)
        assert run.code == 0, run.text[-6000:]
        changes.append(sum(run.recap("changed").values()))
    assert changes[0] > 0 and changes[1] > 0 and changes[2] == 0


def test_the_vendors_procedure_for_0_7(fleet: Callable[..., Any]) -> None:
    one = start(fleet)
    before = one.holdings()
    run_example(one, "legacy_upgrade.yml", f"influxdb_{NEW}_amd64.deb", admin_password="root")
    assert (one.versions(), one.holdings()) == ([NEW], before)


@pytest.mark.skipif(
    not {"0.11.1", "1.4.3"} <= set(vendor_packages.versions("influxdb")),
    reason="needs real packages of 0.11.1 and 1.4.3 in DBFLEET_LAB_PACKAGES",
)
def test_the_vendors_procedure_for_0_11(fleet: Callable[..., Any]) -> None:
    one = fleet("--version", "0.11.1", "--nodes", "1")
    questions = ("SHOW USERS", "SHOW DATABASES", "SELECT * FROM metrics..cpu")

    def answers() -> list[Any]:
        influx = Influx(one.address("influx1"))
        return [sorted(str(row) for chunk in influx.query(text) for row in chunk["values"]) for text in questions]

    while "_internal" not in str(answers()):  # the server creates it some seconds after its start
        time.sleep(1)
    time.sleep(2)
    before = answers()
    directories = {"meta": {"dir": "meta"}, "data": {"dir": "data", "wal-dir": "wal"}}
    lines = [
        line
        for name, keys in directories.items()
        for line in (f"[{name}]", *(f'{key} = "/var/lib/influxdb/{keys[key]}"' for key in keys))
    ]
    one.sh("influx1", "echo 'reporting-disabled = true\n" + "\n".join(lines) + "' > /root/new.conf")
    run_example(one, "metastore_upgrade.yml", "influxdb_1.4.3_amd64.deb", config="/root/new.conf")
    assert Influx(one.address("influx1")).wait() == "1.4.3"
    assert [sorted(set(old) ^ set(new))[:5] for old, new in zip(before, answers(), strict=True)] == [[], [], []]

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrations into a cluster with interrupted runs, clients that keep writing, and failing data nodes."""

from __future__ import annotations

import signal
from collections.abc import Callable
from typing import Any

import influxdb_to_enterprise_fleet
import pytest
from influxdb_to_enterprise_fleet import ADMIN, Server, finished, production_server
from runs import FindingId, Run, phrase
from triggers import kill_at, step, wait_for
from vendor_versions import needs_real_cluster

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.shell import LabError

server = influxdb_to_enterprise_fleet.server


@pytest.mark.sample
def test_a_server_that_a_client_still_writes_to_stays_in_use(server: Server) -> None:
    """First it writes to the server alone, then to both sides, by two clients at one address."""
    alone = Writer(server.address("old1"), user=ADMIN[0], password=ADMIN[1], interval=0.1)
    with alone:
        waiting = server.move(influxdb_to_enterprise_finish=True).wait()
        assert (waiting.code, waiting.statuses()) == (0, {"old1": "waiting"})
        assert phrase("write to the cluster too") in waiting.nodes["old1"]["reason"]
        with Writer(server.data_nodes()[0].address, interval=0.1):
            failed = server.move(influxdb_to_enterprise_finish=True).wait()
    assert failed.code != 0
    assert server.state().split() == ["active", "enabled"]
    finished(server, server.move(influxdb_to_enterprise_finish=True).wait())
    rows = [
        node.query("SELECT count(value) FROM metrics..acknowledged")[0]["values"][0][1] for node in server.data_nodes()
    ]
    assert min(rows) >= len(alone.acknowledged)


def test_writes_that_no_check_has_seen_are_copied_after_the_stop(server: Server) -> None:
    """The controller is paused between its last check and the stop. Another client's surplus must not hide them."""
    run = server.move(influxdb_to_enterprise_finish=True)
    wait_for(run, step("influxdb_to_enterprise.record_stop"))
    run.process.send_signal(signal.SIGSTOP)
    try:
        for side, name, count in (
            (Influx(server.address("old1"), ADMIN), "unseen", 213),
            (server.data_nodes()[0], "other", 500),
        ):
            side.write("metrics", "autogen", [f"events,client={name},n={n} value=1i" for n in range(count)])
    finally:
        run.process.send_signal(signal.SIGCONT)
    finished(server, run.wait())
    for node in server.data_nodes():
        assert len(node.query("SELECT value FROM metrics..events WHERE client = 'unseen'")[0]["values"]) == 213


def test_the_last_job_runs_again_while_the_server_is_dismantled(server: Server) -> None:
    def repeat() -> Run:
        return server.move(influxdb_to_enterprise_finish=True).wait()

    finished(server, repeat())
    old, new = Influx(server.address("old1"), ADMIN), server.data_nodes()[0]
    new.query("DROP DATABASE metrics")
    databases = new.query("SHOW DATABASES")
    server.sh("old1", "systemctl start influxdb")
    old.wait()
    old.query("CREATE DATABASE late")
    old.write("late", "autogen", ["orders value=1"])
    assert repeat().is_stopped_by("late-writes")
    for command in (
        "systemctl restart influxdb",
        "systemctl stop influxdb; dpkg -P influxdb; rm -rf /var/lib/influxdb",
    ):
        server.sh("old1", command)
        again = repeat()
        assert (again.code, again.statuses()) == (0, {"old1": "nothing"}), again.text
    assert new.query("SHOW DATABASES") == databases


def test_a_killed_run_resumes(server: Server) -> None:
    run = server.move(influxdb_to_enterprise_finish=True)
    wait_for(run, step("influxdb_to_enterprise.transfer"))
    server.act_when(run, "old1", "test -e /var/lib/dbfleet/transfer/began.json")
    run.kill()
    assert server.state().split() == ["active", "enabled"]
    kill_at(server.move(influxdb_to_enterprise_finish=True), step("influxdb_to_enterprise.compare"))
    assert server.state().split() == ["active", "enabled"]
    finished(server, server.move(influxdb_to_enterprise_finish=True).wait())


@pytest.mark.sample
def test_a_run_killed_after_the_stop_resumes_and_restarts_the_server_on_a_difference(server: Server) -> None:
    """The last run also has to copy a point that was written after the previous comparison."""
    old, new = Influx(server.address("old1"), ADMIN), server.data_nodes()[0]
    old.write("metrics", "autogen", ['orders state="open" 1'])
    stopped = step("influxdb_to_enterprise.require_same_metadata")
    kill_at(server.move(influxdb_to_enterprise_finish=True), stopped)
    assert server.state().split() == ["inactive", "enabled"]
    new.write("metrics", "autogen", ['orders state="paid" 1'])
    failed = server.move(influxdb_to_enterprise_finish=True).wait()
    assert failed.error_of("influxdb_to_enterprise.restart_server")
    assert failed.statuses() == {"old1": "failed"}
    assert server.state().split() == ["active", "enabled"]
    old.wait()
    old.write("metrics", "autogen", ['orders state="late" 2'])
    finished(server, server.move(influxdb_to_enterprise_finish=True, fleet_accept=["values-different"]).wait())
    assert [row[1] for row in new.query("SELECT state FROM metrics..orders")[0]["values"]] == ["paid", "late"]


FILL = """\
systemctl stop influxdb
mv /var/lib/influxdb /dev/shm/influxdb
ln -s /dev/shm/influxdb /var/lib/influxdb
systemctl start influxdb
cat /dev/zero > /dev/shm/filled || true"""


def test_a_full_data_node_is_named_and_the_next_run_resumes(server: Server) -> None:
    """/dev/shm is a disk of 64 MB in each container."""
    assert server.cluster
    waiting = server.move().wait()
    assert (waiting.code, waiting.statuses()) == (0, {"old1": "waiting"})
    server.cluster.sh("data2", FILL)
    late = [f"late,host=h{number % 100} value={number} {1423440000000000000 + number}" for number in range(20000)]
    Influx(server.address("old1"), ADMIN).write("metrics", "autogen", late)
    full = server.move().wait()
    assert full.code != 0
    assert (
        f"http://{server.data_nodes()[1].address}:8086 {phrase('cannot store writes')}" in full.nodes["old1"]["reason"]
    )
    server.cluster.sh("data2", "rm /dev/shm/filled; systemctl restart influxdb")
    finished(server, server.move(influxdb_to_enterprise_finish=True).wait())


DAMAGE = """\
influxd backup -database metrics -since 2200-01-01T00:00:00Z $(mktemp -d)
printf XXXX | dd of=$(ls /var/lib/influxdb/data/metrics/autogen/*/*.tsm | head -1) bs=1 seek=5 conv=notrunc"""


def test_a_damaged_shard_stops_the_source_only_if_accepted(server: Server) -> None:
    server.sh("old1", DAMAGE)
    run = server.move(influxdb_to_enterprise_finish=True).wait()
    assert FindingId("verification-partial") in run.nodes["old1"]["reason"], run.text
    assert server.state().split() == ["active", "enabled"]

    accepted = server.move(fleet_accept=["verification-partial"], influxdb_to_enterprise_finish=True).wait()
    assert (accepted.code, accepted.nodes["old1"]["data"]) == (0, "partly"), accepted.text
    assert server.state().split() == ["inactive", "disabled"]


@needs_real_cluster
def test_production_data_with_authentication_and_a_client_that_switches(fleet: Callable[..., Any]) -> None:
    """No user's password is given."""
    server, model = production_server(fleet)
    old = Influx(server.address("old1"), ADMIN)
    with Clients(old, model, ("write", "overwrite", "backfill")):
        first = server.move(influxdb_to_enterprise_passwords={}).wait()
    assert (first.code, first.statuses()) == (0, {"old1": "waiting"}), first.text
    new = [Influx(node.address, ADMIN) for node in server.data_nodes()]
    with Clients(Influx(new[0].address, ("telegraf", production.USERS["telegraf"])), model, ("write",)) as client:
        finished(server, server.move(influxdb_to_enterprise_passwords={}, influxdb_to_enterprise_finish=True).wait())
    assert client.acknowledged["write"] > 10
    assert [production.differences(node, model) for node in new] == [[], []]
    with pytest.raises(LabError, match="authorization failed"):
        Influx(new[0].address, (ADMIN[0], "wrong")).query("SHOW USERS")

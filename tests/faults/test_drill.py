# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A drill beside the running original. Its peers judge: they record the address of each client."""

from __future__ import annotations

import engines
import pytest
from backups import ACCEPTED, RESTORE, accepting, back_up, blockers, causes, column, step_with
from couchdb_fleet import Cluster, package
from drill_originals import SECRET, Original, Original1, Original2
from histories.host import Host
from influxdb2_fleet import NODE, SETUP, V1, Fleet2
from new_machine import COUCH_LOGIN, NEW_NODE, carry_backups, empty_machines
from outcomes import succeeded
from runs import phrase
from vendor_versions import needs

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.datasets.influxdb2_fixture import TOKEN
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

DRILL = {"fleet_restore_drill": True}
KILL_JOB = """kill -9 $(grep -o '"pid": *[0-9]*' /var/lib/dbfleet/swap.lock | tr -dc 0-9)"""


class OriginalCouch(Original):
    paths = ("/pushed", "/filtered", "/own")
    named = ('replication "_replicator/push"', 'replication "_replicator/pull"', "1 replication within one server")
    quiet_seconds = 20

    def prepare(self):
        couch = self.one.couch(self.node)
        couch.put("sent")
        own = f"http://{':'.join(COUCH_LOGIN.values())}@127.0.0.1:5984/sent"
        peer = f"http://user:{SECRET}@{self.peer}"
        jobs = {
            "push": {"source": own, "target": f"{peer}/pushed"},
            "pull": {"source": f"{peer}/filtered", "target": own, "filter": "only/some"},
            "within": {"source": f"{peer}/own", "target": f"{peer}/own-copy"},
        }
        for name, job in jobs.items():
            couch.put("_replicator", name, body={**job, "continuous": True})

    def write(self, address):
        couch = Couch(address, couch_fixture.ADMIN)
        wait_until("it takes a write", lambda: couch.post("sent", body={}), 120)


def with_backup(original, new):
    """Let the original send, back it up, and return the address of the spare, which has that backup."""
    original.prepare()
    original.await_all(original.one.address(original.node))
    back_up(original.one)
    carry_backups(original.one, original.node, new, NEW_NODE)
    new.variables["fleet_backup_host"] = original.node
    return new.address(NEW_NODE)


def play(original, new, restart):
    """Drill, restart the copy, and end the drill, after which the same peers do get its requests."""
    address = with_backup(original, new)
    blocked = new.run(**ACCEPTED)
    assert causes(blocked) == ["copy-sends"]
    assert [name for name in original.named if name not in blockers(blocked)["copy-sends"]] == []

    drilled = succeeded(new.run(**ACCEPTED, **DRILL))
    assert [name for name in original.named if name not in blockers(drilled)["drill"]] == []
    assert phrase("This is a drill") in column(drilled, "reason")[0]
    assert not {"peers-skipped", "copy-sends"} & set(blockers(drilled))
    original.require_silence(address)
    assert column(new.run(**RESTORE, **DRILL), "status") == ["nothing"]
    restart()
    original.require_silence(address)

    assert [entry["is_drill"] for entry in new.run(playbook="status").status_nodes] == [True]
    ending = step_with(drilled, phrase("real server"))
    assert "fleet_restore_drill=false" in ending
    assert "fleet_backup_name" not in ending  # the original may have newer backups by then
    assert causes(new.run(**ACCEPTED)) == ["drill"]
    ended = succeeded(new.run(**accepting("copy-sends", "peers-skipped"), fleet_restore_drill=False))
    original.await_all(address)
    assert [entry["is_drill"] for entry in new.run(playbook="status").status_nodes] == [False]
    assert not [run for run in (blocked, drilled, ended) if run.exposed(SECRET)]


def influxdb(fleet):
    old = fleet("--version", V1, "--auth", kind=Fleet2, **SETUP)
    old.restart("echo INFLUXDB_SUBSCRIBER_ENABLED=true >> /etc/default/influxdb")
    return Original1(old), empty_machines(fleet, "--restartable", kind=Fleet2, **SETUP)


def test_influxdb(fleet):
    original, new = influxdb(fleet)
    host = Host(NEW_NODE, container_name(new.name, NEW_NODE), new.address(NEW_NODE))
    host.pin_address()
    play(original, new, restart=host.crash)
    assert not new.sh(NEW_NODE, "find /etc -name '*drill*'")


def test_a_drill_after_a_real_restore_its_backup_and_its_undo(fleet):
    original, new = influxdb(fleet)
    address = with_backup(original, new)
    effects = original.one.effects(NODE)
    assert causes(original.one.run(**ACCEPTED, **DRILL)) == ["drill"]
    assert original.one.effects(NODE) == effects
    assert "copy-sends" not in blockers(original.one.run(**RESTORE))

    succeeded(new.run(**accepting("copy-sends")))
    run = new.start(**ACCEPTED, **DRILL)
    new.act_when(run, NEW_NODE, "test -e /etc/systemd/system/influxdb.service.d/zz-dbfleet-drill.env", KILL_JOB)
    run.kill()
    original.one.sh(NODE, ": > /root/requests")
    resumed = succeeded(new.run(**ACCEPTED))
    assert phrase("This is a drill") in column(resumed, "reason")[0]
    original.require_silence(address)

    back_up(new)
    assert "backup-held" in blockers(new.run(**RESTORE, fleet_backup_host=NEW_NODE, fleet_restore_drill=False))
    succeeded(new.run(**ACCEPTED, fleet_backup_name="undo"))
    original.await_all(address)
    assert not new.sh(NEW_NODE, "find /etc -name '*drill*'")


def test_a_start_script_that_defeats_the_hold_fails_the_drill(fleet):
    original, new = influxdb(fleet)
    start = "/usr/bin/env INFLUXDB_SUBSCRIBER_ENABLED=true /usr/bin/influxd -config /etc/influxdb/influxdb.conf"
    drop_in = f"[Service]\\nType=simple\\nPIDFile=\\nExecStart=\\nExecStart={start}\\n"
    directory = "/etc/systemd/system/influxdb.service.d"
    original.one.restart(f"mkdir -p {directory}; printf '{drop_in}' > {directory}/own.conf")
    with_backup(original, new)

    run = new.run(**ACCEPTED, **DRILL)
    assert causes(run) == ["drill"]
    assert 'subscription "alerts"' in column(run, "reason")[0]
    assert not new.sh(NEW_NODE, "systemctl start influxdb; pgrep -x influxd || true")


@pytest.mark.skipif(OLD not in vendor_packages.versions("influxdb2"), reason=f"needs {OLD} in DBFLEET_LAB_PACKAGES")
def test_influxdb2(fleet):
    old = fleet("--product", "influxdb2", "--version", OLD, "--data", "none", kind=Fleet2)
    new = empty_machines(fleet, kind=Fleet2, influxdb_token=TOKEN)
    play(Original2(old), new, lambda: new.sh(NEW_NODE, "systemctl restart influxdb"))


@needs("3.5.2")
def test_couchdb(fleet):
    variables = {"fleet_rollback_package": package("3.5.2")}
    old = fleet("--product", "couchdb", "--version", "3.5.2", kind=Cluster, **variables)
    new = empty_machines(fleet, "--product", "couchdb", kind=Cluster, **COUCH_LOGIN)
    play(OriginalCouch(old, "db1"), new, lambda: new.sh(NEW_NODE, "systemctl restart couchdb"))


@engines.needs_engines
@pytest.mark.parametrize(
    ("version", "kind", "define"),
    [(V1, Original1, engines.podman_run), (V1, Original1, engines.compose), (OLD, Original2, engines.compose)],
    ids=["plain", "compose", "compose-2"],
)
def test_container(fleet, version, kind, define):
    old = engines.influxdb(fleet, version, version, define)
    new = empty_machines(fleet, "--image", "engines", kind=Fleet2, **old.variables)
    restart = f"{old.definition.again}; {old.definition.engine} restart influxdb"
    play(kind(old), new, lambda: new.sh(NEW_NODE, restart))

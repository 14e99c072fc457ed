# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The playbook restart, on each further kind of installation."""

import json
import os
import sys
from pathlib import Path

import archive_installs as archives
import influxdb_enterprise_fleet as enterprise
import pytest
from cloudant_local_fleet import Local
from conftest import Fleet, succeed
from influxdb2_fleet import NODE, V1
from restarts import V1_CONFIG, begin_restart, hook_file, host_of, require, restart
from triggers import after, kill_at, step

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN

MACHINE = Path(__file__).parents[2] / "molecule/influxdb_container/machine.py"
COUNTING_HOOK = {"shell": "echo ran >> /root/hook-runs"}


def server_pids(one):
    return [one.sh(node, "pgrep -o -x influxd") for node in one.hosts]


def is_refused_then_resumed(one, tmp_path, config=V1_CONFIG):
    """Give a single InfluxDB an invalid setting, then a valid one, and kill the controller while it is stopped."""
    before = server_pids(one)
    one.sh(NODE, f"cp {config} /root/valid.conf")
    host_of(one, NODE).set_key(config, "retention", "check-interval", '"often"')
    assert restart(one).is_stopped_by("restart-fails")
    assert server_pids(one) == before

    one.sh(NODE, f"cat /root/valid.conf > {config}")
    host_of(one, NODE).set_key(config, "retention", "check-interval", '"47m"')
    hook = hook_file(tmp_path, COUNTING_HOOK)
    kill_at(begin_restart(one, fleet_hook_while_stopped=hook), after(step("fleet.record_hook")))
    assert one.version(NODE) == ""
    run = restart(one, fleet_hook_while_stopped=hook)
    require(run, "done")
    assert (run.nodes[NODE]["data"], one.sh(NODE, "cat /root/hook-runs")) == ("same", "ran")
    require(restart(one, fleet_hook_while_stopped=hook), "nothing")


def test_influxdb_0_11(fleet, tmp_path):
    """The simulator does not open two of its configured ports, so each restart seems to open them."""
    one = fleet("--version", "0.11.1", "--data", "none", fleet_accept="access-network")
    server = Influx(one.address(NODE))
    server.query("CREATE DATABASE metrics")
    server.write("metrics", "default", ["cpu value=1 1"])
    is_refused_then_resumed(one, tmp_path)


def test_an_rpm_host_with_an_init_script(fleet, tmp_path):
    is_refused_then_resumed(fleet("--image", "centos6"), tmp_path)


@archives.needs_binaries
def test_an_archive(fleet, tmp_path):
    one = fleet("--version", "none", influxdb_admin_user=ADMIN[0], influxdb_admin_password=ADMIN[1])
    archives.unpack(one, NODE, archives.pack(tmp_path, "influxdb", V1))
    archives.start(one, NODE, "influxdb", "influxd", archives.DATA.format(auth=""))
    server = Influx(one.address(NODE), ADMIN)
    server.wait(60)
    model = production.load(server)
    is_refused_then_resumed(one, tmp_path, "/opt/influxd.conf")
    assert production.differences(server, model) == []


def test_influxdb_cluster(fleet, tmp_path):
    cluster = fleet(*enterprise.OPTIONS, "--balancers", "1", kind=enterprise.Cluster)
    data1 = host_of(cluster, "data1")
    data1.sh(f"cp {V1_CONFIG} /root/valid.conf")
    data1.set_key(V1_CONFIG, "http", "bind-address", '":8087"')
    assert restart(cluster, "--check").is_stopped_by("restart-isolates", "data1")

    data1.sh(f"cat /root/valid.conf > {V1_CONFIG}")
    cluster.sh("meta2", "touch /etc/influxdb/influxdb-meta.conf")
    hook = hook_file(tmp_path, COUNTING_HOOK)
    with cluster.clients():
        kill_at(begin_restart(cluster, fleet_hook_while_stopped=hook), after(step("fleet.record_hook", "data1")))
        run = restart(cluster, fleet_hook_while_stopped=hook)
        require(run, "done", "nothing", "nothing", "nothing", "nothing")
    assert run.nodes["data1"]["data"] == "same"
    assert [cluster.sh(node, "cat /root/hook-runs") for node in ("meta2", "data1")] == ["ran", "ran"]
    assert cluster.sh("data1", "grep -c balancers /var/lib/dbfleet/change.json || true") == "0"
    require(restart(cluster, fleet_hook_while_stopped=hook), *["nothing"] * 5)


def test_cloudant_local(fleet, tmp_path):
    two = fleet("--product", "cloudant", "--nodes", "2", "--balancers", "1", kind=Local)
    ini = "/opt/cloudant/etc/local.ini"
    documents = two.documents()
    two.sh("db1", f"cp {ini} /root/valid.ini")
    host_of(two, "db1").set_key(ini, "couchdb", "database_dir", "/srv/empty")
    assert restart(two, "--check").is_stopped_by("data-hidden", "db1")

    two.sh("db1", f"cat /root/valid.ini > {ini}")
    host_of(two, "db1").set_key(ini, "couchdb", "max_dbs_open", "777")
    settings = {"fleet_hook_while_stopped": hook_file(tmp_path, COUNTING_HOOK), "fleet_restart_all": "patches"}
    kill_at(begin_restart(two, **settings), after(step("fleet.record_hook", "db1")))
    require(restart(two, **settings), "done", "done")
    require(restart(two, **settings), "nothing", "nothing")
    assert (two.up(), two.documents(), two.left_behind()) == (["ok", "ok"], documents, "")


def test_a_balancer_of_cloudant_local(fleet, tmp_path):
    one = fleet("--product", "cloudant", "--nodes", "1", "--balancers", "1", "--data", "none", kind=Local)
    hook = hook_file(tmp_path, COUNTING_HOOK)
    settings = {"fleet_hosts": "cloudant_lb", "fleet_accept": "last-balancer", "fleet_hook_while_stopped": hook}
    one.sh("lb1", "echo '# edited' >> /etc/haproxy/haproxy.cfg")
    require(restart(one, **settings), "done")
    require(restart(one, **settings), "nothing")


@pytest.fixture
def compose_project(tmp_path):
    """The project of the Molecule scenario, on the machine's own podman: no container is privileged."""
    (tmp_path / "inventory").mkdir()

    def machine(command):
        succeed(["env", f"MOLECULE_EPHEMERAL_DIRECTORY={tmp_path}", sys.executable, "-B", str(MACHINE), command])

    try:
        machine("create")
        machine("deploy")
        yield Fleet("compose", tmp_path / "inventory/machine.yml", tmp_path)
    finally:
        machine("destroy")


@pytest.mark.skipif(os.geteuid() != 0, reason="edits root's Compose file")
def test_a_container(compose_project, tmp_path):
    one = compose_project
    variables = one.hosts[NODE]
    site = Path(variables["fleet_state_dir"]).parent

    def podman(*arguments):
        return succeed([str(site / "enter"), "podman", *arguments]).strip()

    def container():
        return json.loads(podman("inspect", variables["fleet_container"]))[0]

    def edit(text):
        podman("exec", variables["fleet_container"], "sh", "-c", f"printf '{text}' > {V1_CONFIG}")

    first = container()
    original = podman("exec", variables["fleet_container"], "cat", V1_CONFIG)
    edit(original + '\n[retention]\ncheck-interval = "often"\n')
    assert restart(one).is_stopped_by("restart-fails")
    assert container()["State"]["Pid"] == first["State"]["Pid"]

    # A file that only the container has survives, because the container does.
    edit(original + '\n[retention]\ncheck-interval = "47m"\n')
    hook = hook_file(tmp_path, {"debug": {"msg": "stopped"}})
    kill_at(begin_restart(one, fleet_hook_while_stopped=hook), after(step("fleet.record_hook")))
    assert not container()["State"]["Running"]
    run = restart(one, fleet_hook_while_stopped=hook)
    require(run, "done")
    assert (run.nodes[NODE]["data"], container()["Id"]) == ("same", first["Id"])
    require(restart(one), "nothing")

    file = site / "project/compose.yml"
    deployed = file.read_text()
    key = "    environment:\n"
    file.write_text(deployed.replace(key, key + "      INFLUXDB_HTTP_MAX_ROW_LIMIT: 4711\n"))
    assert restart(one, "--check").is_stopped_by("container-pending")

    file.write_text(deployed.replace(key, "    labels: {team: metrics}\n" + key))
    require(restart(one, fleet_accept="container-pending,container-edited"), "done")
    assert container()["Config"]["Labels"]["team"] == "metrics"
    require(restart(one), "nothing")

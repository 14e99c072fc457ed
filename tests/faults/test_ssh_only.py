# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs with no port open but SSH, and with passwords that also occur in the data."""

from __future__ import annotations

import json
import socket
from contextlib import contextmanager

import couchdb_fleet as couchdb
import defaults
import haproxy_fleet as haproxy
import influxdb_enterprise_fleet as enterprise
import influxdb_legacy_fleet as legacy
import new_cluster_fleet as new_cluster
import pytest
import yaml
from conftest import installation, own_hosts
from runs import phrase

from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.provisioning.haproxy import STATISTICS

ON_LOOPBACK = (
    "sed -i '/^\\[http\\]/a bind-address = \"127.0.0.1:8086\"' /etc/influxdb/influxdb.conf;"
    " service influxdb restart >/dev/null 2>&1; curl -sk --retry 20 --retry-connrefused https://127.0.0.1:8086/ping"
)


def inventory(one):
    return yaml.safe_load(one.inventory.read_text(encoding="utf-8"))


@contextmanager
def only_ssh(one, port):
    """Make the nodes drop every packet to the controller that is not from port 22."""
    hosts = own_hosts(one.inventory)
    rules = (
        "set -e; controller=$(ip route show default | cut -d' ' -f3);"
        " ip rule {0} pref 1 to $controller ipproto tcp sport 23-65534 blackhole"
    )
    for name in hosts:
        one.sh(name, rules.format("add"))
    with pytest.raises(TimeoutError):
        socket.create_connection((list(hosts.values())[0]["ansible_host"], port), 1)
    yield
    for name in hosts:
        one.sh(name, rules.format("del"))


def succeeded(run):
    """Check the exit code, and that neither the output nor a report holds a secret."""
    assert run.code == 0, run.text[-6000:]
    reports = "".join(path.read_text(encoding="utf-8") for path in run.reports.glob("*.*"))
    assert "NO_LOG_PARAMETER" not in reports
    for secret in (ADMIN[1], STATISTICS[1]):
        # Ansible itself echoes its command line.
        assert [
            line[:300]
            for line in (run.console + reports).splitlines()
            if secret in line and not line.startswith("extra_vars")
        ] == []
    return run


def query(one, node, password, statement):
    return one.sh(node, f'curl -fsk -u admin:{password} https://127.0.0.1:8086/query --data-urlencode "q={statement}"')


def test_influxdb_on_loopback_behind_a_bastion(fleet):
    """influx2 has only Python 2.7, a name that only the bastion resolves, and no TCP forwarding."""
    one = fleet("--mix", "debian12=1,oldhost=1", "--auth", "--https", "--net-admin")
    tree = inventory(one)
    hosts, common = tree["influxdb"]["hosts"], tree["influxdb"]["vars"]
    for node, password in {"influx1": "1234", "influx2": "metrics"}.items():
        query(one, node, ADMIN[1], f"SET PASSWORD FOR admin = '{password}'")
        query(one, node, password, "CREATE DATABASE db1234")
        hosts[node]["influxdb_admin_password"] = password
        one.sh(node, ON_LOOPBACK if node == "influx2" else "true")
    one.sh("influx2", "echo AllowTcpForwarding no >> /etc/ssh/sshd_config; service ssh reload")
    jump = f"ssh -i {common['ansible_ssh_private_key_file']} {common['ansible_ssh_args']} -W %h:%p root@{one.address('influx1')}"
    hosts["influx2"].update(ansible_host="influx2", ansible_ssh_common_args=f"-o ProxyCommand='{jump}'")
    one.inventory.write_text(yaml.safe_dump(tree), encoding="utf-8")
    with only_ssh(one, 8086):
        run = succeeded(one.run())
        assert run.statuses() == {"influx1": "done", "influx2": "done"}
        assert [node["data"] for node in run.nodes.values()] == ["same", "same"]
        for playbook in ("rollback", "recover", "cleanup"):
            succeeded(one.run("--check", playbook=playbook, fleet_hosts="influx2"))
    for node in hosts:
        assert "1.4.3" in one.sh(node, "curl -skI https://127.0.0.1:8086/ping")


@pytest.mark.parametrize("core", [defaults.OLDEST_CORE, "2.19", defaults.CORE])
def test_routes(fleet, tmp_path, core):
    """Each query returns the databases of the right node, or is refused."""
    one = fleet("--nodes", "2", "--auth", "--https")
    tree = inventory(one)
    hosts = tree["influxdb"]["hosts"]
    for node in hosts:
        query(one, node, ADMIN[1], f"CREATE DATABASE of_{node}")
        one.sh(node, ON_LOOPBACK)
    # As with Vagrant, the SSH address is the controller's loopback. A decoy listens there.
    with socket.create_server(("127.31.0." + core[2:], 8086)) as decoy:
        address = decoy.getsockname()[0]
        hosts["influx1"].update(ansible_host=address, ansible_ssh_common_args=f"-o HostName={one.address('influx1')}")
        del hosts["influx2"]["ansible_python_interpreter"]
        # The lab names the system's Python, which lacks the libraries.
        tree["all"]["hosts"]["localhost"]["ansible_python_interpreter"] = "{{ ansible_playbook_python }}"
        one.inventory.write_text(yaml.safe_dump(tree), encoding="utf-8")
        login = {
            "ssl": True,
            "username": ADMIN[0],
            "password": "{{ influxdb_admin_password }}",
            "ca_path": "{{ influxdb_ca_path }}",
        }
        cases = [
            ({"host": address, "validate_certs": False}, "'of_influx1' not in result | to_json"),
            ({"host": one.address("influx2")}, "'of_influx2' not in result | to_json"),
            ({"host": "influx1"}, "'of_influx1' not in result | to_json"),
            ({"host": address}, "result.reason != 'tls'"),
            ({"host": "influx1", "ca_path": "/etc/ssl/certs/ca-certificates.crt"}, "result.reason != 'tls'"),
            ({"host": "influx2", "port": 8087}, "'refused, through SSH to influx2' not in result.msg"),
        ]
        tasks = [
            {"dbfleet.upgrade.influxdb_info": login | arguments, "register": "result", "failed_when": wrong}
            for arguments, wrong in cases
        ]
        # With an environment, the module runs in a separate process.
        tasks += [task | {"environment": {"LANG": "C"}} for task in tasks[:2]]
        play = {"hosts": "influx1", "gather_facts": False, "tasks": [{"delegate_to": "localhost", "block": tasks}]}
        playbook, output = tmp_path / "play.yml", tmp_path / "output"
        playbook.write_text(json.dumps([play]), encoding="utf-8")
        there = installation(core)
        code = there.start([there.tools / "ansible-playbook", "-vvvv", "-i", one.inventory, playbook], output).wait()
        text = output.read_text(encoding="utf-8")
        assert code == 0, text[-4000:]
        assert ADMIN[1] not in text and "DEPRECATION" not in text
        decoy.setblocking(False)
        with pytest.raises(BlockingIOError):
            decoy.accept()


def test_couchdb_cluster(fleet):
    options = ("--product", "couchdb", "--nodes", "3", "--balancers", "1", "--net-admin")
    one = fleet(*options, kind=couchdb.Cluster, fleet_rollback_package=couchdb.package(couchdb.OLD))
    for node in one.hosts:
        one.set(node, "admins", "operator", "couchdb")
    with only_ssh(one, 5984):
        run = one.run("-vvv", cloudant_db_admin_user="operator", cloudant_db_admin_password="couchdb")
    couchdb.done(one, run)
    succeeded(run)


def test_load_balancers(fleet):
    one = fleet("--product", "couchdb", "--balancers", "2", "--data", "none", "--net-admin")
    packages = {"fleet_package": haproxy.package("2.6.13"), "fleet_rollback_package": haproxy.package("2.6.12")}
    with only_ssh(one, 5984):
        run = succeeded(
            one.run("-vvv", playbook="cloudant_lb", fleet_target_version="2.6.13", fleet_hosts="lb1", **packages)
        )
    assert haproxy.version(one, "lb1") == "2.6.13"
    assert any(phrase("was polled") in note for note in run.nodes["lb1"]["swap"]["notes"])


def test_check_of_a_move_to_a_new_cluster(fleet):
    options = ("--product", "couchdb", "--nodes", "2", "--cluster", "old,new", "--data", "none", "--net-admin")
    one = fleet(*options, kind=new_cluster.Move, cloudant_new_admin_user=ADMIN[0], cloudant_new_admin_password=ADMIN[1])
    one.old.put("accounts")
    with one.inventory.open("a", encoding="utf-8") as stream:
        stream.write("cloudant_new:\n  hosts:\n    db2: {}\n")
    with only_ssh(one, 5984):
        succeeded(one.run("--check", "-vvv"))


def test_check_of_the_enterprise_playbooks(fleet):
    options = ("--balancers", "1", "--data", "none", "--net-admin")
    cluster = fleet(*enterprise.OPTIONS, *options, kind=enterprise.Cluster, **enterprise.ROLLBACK)
    server = fleet("--version", "1.8.10", "--auth", "--prefix", "old", "--net-admin")
    settings = {
        "influxdb_to_enterprise_passwords": dict.fromkeys(("admin", "reader", "writer", "we ird"), "admin"),
        "fleet_accept": ["access-anonymous"],  # the simulator has no authentication
    }
    with only_ssh(cluster, 8091), only_ssh(server, 8086):
        runs = [
            cluster.run("--check", "-vvv"),
            cluster.run("--check", "-vvv", playbook="influxdb_rebalance"),
        ]
        server.count = cluster.count  # the fleets share a directory
        runs.append(
            server.run("--check", "-vvv", "-i", str(cluster.inventory), playbook="influxdb_to_enterprise", **settings)
        )
    for run in runs:
        succeeded(run)


def test_check_of_the_other_playbooks(fleet):
    one = fleet("--auth", "--net-admin")
    with only_ssh(one, 8086):
        for playbook in ("fleet", "rehearse", "status"):
            succeeded(one.run("--check", "-vvv", playbook=playbook))


def test_legacy_cluster(fleet):
    options = ("--product", "influxdb_legacy", "--nodes", "2", "--cluster", "one", "--data", "none", "--net-admin")
    two = fleet(
        *options, kind=legacy.Legacy, influxdb_legacy_admin_user="admin", influxdb_legacy_admin_password="admin"
    )
    legacy.fill(two.influx())
    two.influx().post("/cluster_admins", {"name": "admin", "password": "admin"})
    before = two.holdings()
    with only_ssh(two, 8086):
        limited = two.run("--limit", "influx1")
        assert limited.code != 0
        assert "influx1" in limited.message("cluster-members")
        run = succeeded(two.run())
    legacy.done(two, run, before)
    with only_ssh(two, 8086):
        succeeded(legacy.rollback(two))
    legacy.back(two, before)

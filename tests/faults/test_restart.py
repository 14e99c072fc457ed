# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The playbook restart, on real servers under writers."""

import json
import ssl
import threading
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import median

import haproxy_fleet as balancers
import influxdb2_fleet
import pytest
import yaml
from conftest import packages
from couchdb_fleet import NODES, Cluster, is_whole, noticed_nothing
from influxdb2_fleet import NEW, NODE, OLD, V1, needs_real_servers
from restarts import V1_CONFIG, V2_CONFIG, begin_restart, hook_file, host_of, require, restart
from triggers import after, kill_at, step

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.containers import keys
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.provisioning.influxdb import TLS_FOLDER
from dbfleet_lab.shell import wait_until

EXAMPLE = Path(__file__).parents[2] / "docs/examples/hooks/patch_and_reboot.yml"
COUCHDB = "3.3.1"
INI = "/opt/couchdb/etc/local.ini"
HAPROXY_CONFIG = "/etc/haproxy/haproxy.cfg"


def pids(one, service):
    return [one.sh(node, f"systemctl show {service} -P MainPID") for node in one.hosts]


def reboot_hook(directory):
    """Return the example's reboot. A container has its host's boot id, and the lab has no updates."""
    task = yaml.safe_load(EXAMPLE.read_text())[-1]
    task["ansible.builtin.reboot"].update(
        boot_time_command="cut -d' ' -f22 /proc/1/stat", reboot_command="/bin/systemctl reboot"
    )
    return hook_file(directory, task)


@contextmanager
def booting(one, nodes=()):
    """Start each container again that shuts down during the block. Yield the names of those, in order."""
    hosts = [host_of(one, node) for node in nodes or one.hosts]
    for host in hosts:
        host.pin_address()
    booted = []
    has_ended = threading.Event()

    def watch():
        while not has_ended.wait(2):
            for host in hosts:
                if host.podman.run("inspect", "-f", "{{.State.Running}}", host.container).stdout.strip() == "false":
                    host.crash()
                    booted.append(host.name)

    thread = threading.Thread(target=watch, daemon=True)
    thread.start()
    try:
        yield booted
    finally:
        has_ended.set()
        thread.join(60)


def couchdb(fleet, nodes, *options):
    balancer_count = str(int(nodes > 1))
    options = ("--version", COUCHDB, "--nodes", str(nodes), "--balancers", balancer_count, *options)
    return fleet("--product", "couchdb", *options, kind=Cluster)


def write_ini(one, node, text):
    """Add text to the node's original local.ini."""
    one.sh(node, f"cp -n {INI} /root/local.ini; cat /root/local.ini > {INI}; printf '\\n{text}\\n' >> {INI}")


def limit_of(one, node):
    return one.couch(node).get("_node", "_local", "_config", "couchdb").get("max_dbs_open")


def test_couchdb_members_get_a_setting_and_reboot_in_turn(fleet, tmp_path):
    three = couchdb(fleet, 3, "--restartable")
    settings = {"fleet_hook_while_stopped": reboot_hook(tmp_path)}
    for node in NODES:
        write_ini(three, node, "[couchdb]\\nmax_dbs_open = 777")
    with booting(three) as booted:
        wait_until("the members are connected", lambda: all(len(seen[0]) == 3 for seen in three.members()))
        with three.load() as load:
            require(restart(three, **settings), "done", "done", "done")
            before = pids(three, "couchdb")
            require(restart(three, **settings), "nothing", "nothing", "nothing")
    print(f"{load.writes} writes, {load.reads} reads, {len(load.retried)} retried")
    assert booted == list(NODES)
    assert pids(three, "couchdb") == before
    assert [limit_of(three, node) for node in NODES] == ["777"] * 3
    noticed_nothing(load, three.couches())
    is_whole(three, COUCHDB)


def test_a_couchdb_member_whose_controller_was_killed_returns_with_the_same_command(fleet):
    three = couchdb(fleet, 3)
    write_ini(three, "db2", "[couchdb]\\nmax_dbs_open = 777")
    with three.load() as load:
        kill_at(begin_restart(three), after(step("fleet.restart_server", "db2")))
        assert three.up() == ["ok", "maintenance_mode", "ok"]
        before = pids(three, "couchdb")
        recovery = three.run(playbook="recover", fleet_hosts="db2")
        assert recovery.code
        assert recovery.is_stopped_by("restart-unfinished"), recovery.text
        require(restart(three), "nothing", "done", "nothing")
    assert pids(three, "couchdb") == before
    assert limit_of(three, "db2") == "777"
    noticed_nothing(load, three.couches())
    is_whole(three, COUCHDB)


def test_a_single_couchdb_keeps_its_process_until_its_configuration_is_safe(fleet):
    one = couchdb(fleet, 1)
    before = pids(one, "couchdb")
    unsafe = "[chttpd]\\nadmin_only_all_dbs = false\\n[couchdb]\\ndatabase_dir = /tmp"
    write_ini(one, "db1", unsafe + "\\n[chttpd]\\nauthentication_handlers = {broken")
    run = restart(one)
    for id_ in ("restart-fails", "access-anonymous", "data-hidden"):
        assert run.is_stopped_by(id_), run.text
    assert pids(one, "couchdb") == before

    write_ini(one, "db1", "[couchdb]\\nmax_dbs_open = 777")
    require(restart(one), "done")
    assert limit_of(one, "db1") == "777"
    is_whole(one, COUCHDB)


def test_haproxy_is_restarted_while_its_peer_serves(fleet):
    pair = balancers.start(fleet)
    for node in ("lb1", "lb2"):
        pair.sh(node, "cp -p /usr/sbin/haproxy /usr/sbin/new; mv /usr/sbin/new /usr/sbin/haproxy")
    pair.sh("lb2", "echo 'listen extra\n bind :7000' >> /etc/haproxy/haproxy.cfg")
    assert restart(pair, "--check", fleet_hosts="cloudant_lb").is_stopped_by("access-network", "lb2")
    settings = {"fleet_hosts": "cloudant_lb", "fleet_accept": "access-network"}
    with Load(Couch(balancers.address(pair), ADMIN)) as load:
        require(restart(pair, **settings), "done", "done")
    require(restart(pair, **settings), "nothing", "nothing")
    assert load.writes > 100
    assert [balancers.running(pair, node) for node in ("lb1", "lb2")] == [["active", "active"]] * 2
    assert ":7000" in pair.sh("lb2", "ss -ltn")


def test_haproxy_is_refused_if_it_would_lose_tls_or_its_login(fleet, tmp_path):
    pair = balancers.start(fleet)
    pem = keys.certificate(Cache.of_user(), tmp_path, "lb1", "127.0.0.1")
    pair.sh("lb1", f"cat > /etc/haproxy/site.pem <<'END'\n{pem.certificate}{pem.key}END")
    secure = "listen secure\n bind 127.0.0.1:7443 ssl crt /etc/haproxy/site.pem"
    pair.sh("lb1", f"echo '{secure}' >> {HAPROXY_CONFIG}; systemctl restart haproxy; sleep 1")
    pair.sh("lb1", f"sed -i '/stats auth/d; s/ ssl crt.*//' {HAPROXY_CONFIG}")
    pair.sh("lb2", f"sed -i '/stats auth/s/$/-new/' {HAPROXY_CONFIG}")
    run = restart(pair, "--check", fleet_hosts="cloudant_lb")
    for id_, node in (("access-unencrypted", "lb1"), ("access-anonymous", "lb1"), ("restart-locks-out", "lb2")):
        assert run.is_stopped_by(id_, node), run.text


def test_a_rebooted_balancer_gets_traffic_once_it_is_verified_or_abandoned(fleet, tmp_path):
    pair = fleet("--product", "couchdb", "--balancers", "2", "--data", "none", "--restartable")
    reboot = json.loads(Path(reboot_hook(tmp_path)).read_text())
    is_deferred = {"shell": "systemctl is-system-running --wait; ! systemctl is-active keepalived"}
    hook = hook_file(tmp_path, *reboot, is_deferred)
    settings = {"fleet_hosts": "lb1", "fleet_hook_while_stopped": hook, "cloudant_lb_boot_delay": 45}
    leftovers = "find /etc/systemd/system -name 'dbfleet-deferred*'"
    with booting(pair, ["lb1"]):
        require(restart(pair, fleet_restart_all="first", **settings), "done")
        assert (balancers.running(pair, "lb1"), pair.sh("lb1", leftovers)) == (["active", "active"], "")

        run = pair.start(playbook="restart", fleet_restart_all="second", **settings)
        kill_at(run, after(step("fleet.record_hook")))
    assert balancers.running(pair, "lb1") == ["active", "inactive"]
    wait_until("keepalived starts by itself", lambda: balancers.holds(pair, "lb1"), 120)
    assert pair.sh("lb1", leftovers) == ""
    require(restart(pair, fleet_restart_all="second", **settings), "done")
    assert balancers.running(pair, "lb1") == ["active", "active"]


def test_the_example_hook_leaves_the_hold_as_it_found_it(fleet, tmp_path):
    """The lab has no updates, so the task that installs them only requires the hold, and fails on the last node."""
    two = fleet("--nodes", "2", "--data", "none", database_package="influxdb", fleet_restart_all="patches")
    update = yaml.safe_load(EXAMPLE.read_text())[0]
    update["block"][-1] = {"shell": "apt-mark showhold | grep -x influxdb && test ! -e /root/fails"}
    held, free = two.hosts
    two.sh(held, "apt-mark hold influxdb")
    two.sh(free, "touch /root/fails")
    require(restart(two, fleet_hook_while_stopped=hook_file(tmp_path, update)), "done", "failed")
    assert [two.sh(node, "apt-mark showhold") for node in (held, free)] == ["influxdb", ""]


@pytest.mark.parametrize("major", [1, pytest.param(2, marks=needs_real_servers)])
def test_influxdb_gets_a_new_certificate_and_port_and_loses_https_only_if_accepted(fleet, tmp_path, major):
    if major == 1:
        one = fleet("--version", V1, "--auth", "--https")
        move = f"sed -i '/^\\[http\\]/,/^\\[/{{/bind-address/d}}; /^\\[http\\]/a bind-address = \":8087\"' {V1_CONFIG}"
        disable_https = f"sed -i '/https-enabled/s/true/false/' {V1_CONFIG}"
    else:
        one = influxdb2_fleet.start(fleet, NEW, "--https")
        move = f"sed -i /http-bind-address/d {V2_CONFIG}; echo 'http-bind-address = \":8087\"' >> {V2_CONFIG}"
        disable_https = f"sed -i /^tls-/d {V2_CONFIG}"
    renewed = keys.certificate(Cache.of_user(), tmp_path, NODE, one.address(NODE))
    one.sh(NODE, f"printf %s '{renewed.certificate}' > {TLS_FOLDER}/server.pem")
    assert restart(one, "--check").is_stopped_by("restart-fails")  # with the old key

    one.sh(NODE, f"printf %s '{renewed.key}' > {TLS_FOLDER}/server.key")
    require(restart(one), "done")
    assert ssl.get_server_certificate((one.address(NODE), 8086)) == renewed.certificate

    one.sh(NODE, f"{move}; {disable_https}")
    run = restart(one)
    assert run.is_stopped_by("access-unencrypted"), run.text
    require(restart(one, fleet_accept="access-unencrypted,access-network"), "done")
    one.sh(NODE, "curl -sf http://localhost:8087/ping")
    require(restart(one), "nothing")


def test_a_new_shared_secret_needs_a_decision(fleet):
    one = fleet("--version", V1, "--auth")
    host_of(one, NODE).set_key(V1_CONFIG, "http", "shared-secret", '"lab-signing-pw"')
    run = restart(one)
    assert run.is_stopped_by("access-settings"), run.text
    assert "lab-signing-pw" not in run.text
    require(restart(one, fleet_accept="access-settings"), "done")
    require(restart(one), "nothing")


def plain_restart_seconds(one, node):
    with one.prober(node) as prober:
        time.sleep(0.5)
        one.sh(node, "systemctl restart influxdb")
        wait_until("it responds", lambda: one.version(node))
        time.sleep(0.5)
    return prober.downtime


@needs_real_servers
def test_of_two_influxdb_servers_the_one_with_an_invalid_setting_keeps_its_process(fleet):
    two = fleet("--version", V1, "--nodes", "2", "--data", "production", "--size", "full")
    good, bad = two.hosts
    with ExitStack() as stack:
        writers = [stack.enter_context(two.writer(node)) for node in two.hosts]
        for node in two.hosts:
            two.sh(node, "curl -sf localhost:8086/query -d 'q=CREATE DATABASE metrics'")
        host_of(two, good).set_key(V1_CONFIG, "http", "max-row-limit", "4711")
        host_of(two, bad).set_key(V1_CONFIG, "data", "cache-max-memory-size", '"plenty"')
        before = pids(two, "influxdb")
        assert restart(two).is_stopped_by("restart-fails", bad)
        assert pids(two, "influxdb") == before

        # In turns, because the machine's load changes a start's time more than the playbook does.
        ours, plain = [], []
        for turn in range(3):
            with two.prober(good) as prober:
                require(restart(two, fleet_skip_refused=1, fleet_restart_all=f"turn-{turn}"), "done", "refused")
            assert len(prober.outages) == 1
            assert "4711" in two.sh(good, "curl -s localhost:8086/query -d 'q=SHOW DIAGNOSTICS'")
            ours.append(prober.downtime)
            plain.append(plain_restart_seconds(two, good))
    print(f"down for {ours} s, and {plain} s in a plain restart")
    assert pids(two, "influxdb")[1] == before[1]
    assert [writer.lost() for writer in writers] == [[], []]
    assert median(ours) <= 1.2 * median(plain)


@needs_real_servers
def test_influxdb_is_refused_if_it_would_be_opened_or_lose_its_data(fleet):
    one = fleet("--version", V1, "--auth")
    host = host_of(one, NODE)
    before = pids(one, "influxdb")
    host.set_key(V1_CONFIG, "http", "auth-enabled", "false")
    host.sh(f"sed -i s,/var/lib/influxdb/data,/var/lib/influxdb/other, {V1_CONFIG}")
    run = restart(one)
    assert run.is_stopped_by("access-anonymous"), run.text
    assert run.is_stopped_by("data-hidden"), run.text
    assert pids(one, "influxdb") == before
    require(restart(one, fleet_accept="access-anonymous,access-settings,data-hidden"), "done")


@needs_real_servers
def test_influxdb_2_survives_a_killed_controller_and_can_still_be_rolled_back(fleet, tmp_path):
    one = influxdb2_fleet.start(fleet, OLD)
    assert one.run().code == 0
    hook = hook_file(tmp_path, {"shell": "! pgrep -x influxd && echo ran >> /root/hook-runs"})
    one.sh(NODE, f"echo 'query-concurrency = 7' >> {V2_CONFIG}; echo 'query-queue-size = 0' >> {V2_CONFIG}")
    assert restart(one).is_stopped_by("restart-fails")
    one.sh(NODE, f"sed -i '/query-queue-size/s/0/70/' {V2_CONFIG}")
    with one.load():
        kill_at(begin_restart(one, fleet_hook_while_stopped=hook), after(step("fleet.record_hook")))
        assert one.version(NODE) == ""
        again = restart(one, fleet_hook_while_stopped=hook)
    require(again, "done")
    assert again.nodes[NODE]["data"] == "same"
    assert one.sh(NODE, "cat /root/hook-runs; ls /var/lib/dbfleet/restart/influxdb") == "ran\nservice.json"
    one.require(NEW)

    run = one.roll_back()
    assert run.code == 0, run.text
    one.require(OLD)


@needs_real_servers
def test_a_hook_that_fails_or_changes_the_version_holds_the_other_nodes(fleet, tmp_path):
    two = fleet("--version", V1, "--nodes", "2", fleet_restart_all="patches")
    untouched = pids(two, "influxdb")[1]
    failing = hook_file(tmp_path, {"command": "false"})
    require(restart(two, fleet_hook_while_stopped=failing), "failed", "held")
    assert two.version(NODE) == V1

    package = min(packages().glob("influxdb_1.12.4*.deb"))
    copy = {"copy": {"src": str(package), "dest": "/root/new.deb"}}
    upgrading = hook_file(tmp_path, copy, {"command": "dpkg --force-confold -i /root/new.deb"})
    run = restart(two, fleet_hook_while_stopped=upgrading)
    require(run, "failed", "held")
    assert "version-changed" in run.nodes[NODE]["reason"]
    assert restart(two, fleet_hook_while_stopped=upgrading).is_stopped_by("version-changed")
    assert pids(two, "influxdb")[1] == untouched

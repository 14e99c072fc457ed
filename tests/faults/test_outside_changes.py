# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Something else changes the installed version. status says so, and each remedy leads to a node that serves all its writes."""

from __future__ import annotations

import re
import subprocess

import pytest
from conftest import TESTS, installation, packages
from couchdb_fleet import Cluster
from histories import owner
from histories.host import Host
from influxdb2_fleet import NODE, V1, needs_real_servers, start, target, verified
from runs import FindingId, phrase
from vendor_versions import needs

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.packaging import influxdb2_packages
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

APT = "DEBIAN_FRONTEND=noninteractive apt-get -qy --allow-downgrades -o Dpkg::Options::=--force-confold"
GUARD = "/var/lib/influxdb/meta/node.json"
WRITE = "curl -sf -u admin:lab-admin-pw 'http://127.0.0.1:8086/write?db=telemetry' --data-binary '{} v=1'"
RESTART = "systemctl restart influxdb; curl -sf --retry 30 --retry-delay 1 --retry-connrefused localhost:8086/ping"
NAME_CONTAINERS = """
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import command, containers
print(*containers.names("influxd", command.run_command))
"""


def upload(one, version):
    name = influxdb2_packages.file_name(version) if version.startswith("2.") else f"influxdb_{version}_amd64.deb"
    one.sh(NODE, "mkdir -p /srv/repo")
    subprocess.run(
        ["podman", "cp", (packages() / name).resolve(), f"dbfleet-{one.name}-{NODE}:/srv/repo/{name}"], check=True
    )
    return f"/srv/repo/{name}"


def install(one, version):
    one.sh(NODE, f"{APT} install {upload(one, version)}; systemctl daemon-reload")


def restart(one, error=""):
    """error is what the log must say if the start is to fail."""
    one.sh(NODE, "systemctl stop influxdb; systemctl reset-failed; systemctl start --no-block influxdb")
    if error:
        wait_until(f"{error} in the log", lambda: error in one.sh(NODE, "journalctl -u influxdb -n 200 -o cat"), 60)
    else:
        one.client().wait(60)
        one.sh(NODE, "systemctl start influxdb")


def status(one, state):
    run = one.run(playbook="status", fleet_status_strict=True)
    [node] = run.status_nodes
    assert (node["state"], run.code == 0) == (state, state == "consistent"), run.text
    return node


def refused(run, id_):
    assert run.code != 0, run.text
    assert run.nodes[NODE]["status"] in ("refused", "nothing"), run.text
    return run.message(id_)


def upgraded(fleet, source, version):
    one = start(fleet, source)
    with one.load():
        verified(one.run(**target(version)))
    return one


@pytest.mark.sample
def test_a_pinned_version_returns_and_the_rollback_finishes_the_job(fleet):
    one = upgraded(fleet, OLD, NEW)
    install(one, OLD)
    node = status(one, "downgraded")
    assert [node[key] for key in ("installed_version", "running_version", "rollback_to")] == [OLD, NEW, OLD]
    assert (node["health"], node["survives_restart"]) == ("degraded", False)
    restart(one, "migration")
    assert FindingId("change-undone") in one.run(playbook="cleanup").error_of("cleanup.remove")
    refused(one.run(playbook="recover"), "change-undone")
    verified(one.roll_back())
    one.require(OLD)
    status(one, "consistent")


@pytest.mark.parametrize("restarts", [True, False])
def test_1_x_does_not_start_on_stale_data_and_the_rollback_brings_the_newer_points(fleet, restarts):
    one = upgraded(fleet, V1, OLD)
    install(one, V1)
    if restarts:
        restart(one, GUARD)
    node = status(one, "downgraded")
    assert "/var/lib/influxdb/engine/data" in node["drift"][0]["message"]
    assert (node["running_version"], [hop["path"] for hop in node["route"]]) == ("" if restarts else OLD, ["influxdb"])
    assert not one.run(**target(OLD)).findings("v2-directory")
    assert one.run(playbook="cleanup").code != 0
    verified(one.roll_back())
    one.require(V1)
    status(one, "consistent")


def test_after_a_cleanup_1_x_does_not_start_empty_and_2_x_can_be_installed_again(fleet):
    one = upgraded(fleet, V1, OLD)
    assert one.run(playbook="cleanup").code == 0
    install(one, V1)
    restart(one, GUARD)
    assert "/var/lib/influxdb/engine/data" in refused(one.roll_back(), "change-undone")
    assert f"influxdb2 {OLD}" in status(one, "downgraded")["drift"][0]["remedy"]
    install(one, OLD)
    restart(one)
    one.require(OLD)
    status(one, "consistent")


@needs_real_servers
def test_the_manual_merges_the_writes_to_both_versions(fleet):
    one = upgraded(fleet, V1, OLD)
    one.sh(NODE, WRITE.format("under_2") + f"; rm -r {GUARD}")
    install(one, V1)
    restart(one)
    one.sh(NODE, WRITE.format("under_1"))
    buckets = "\n".join(status(one, "diverged")["buckets"])
    for run in (one.run(**target(OLD)), one.roll_back(), one.run(playbook="recover")):
        assert "/var/lib/influxdb/engine/data" in refused(run, "data-diverged")
    assert FindingId("data-diverged") in one.run(playbook="cleanup").error_of("cleanup.remove")

    script = re.search(r"(?s)If 1.x returns\n.*?```sh\n(.*?)```", (TESTS.parent / "docs/influxdb2.md").read_text())[1]
    one.sh(
        NODE,
        f"set -e; echo '{buckets}' > buckets.txt; export INFLUX_USERNAME=admin INFLUX_PASSWORD=lab-admin-pw\n{script}",
    )
    verified(one.roll_back(influxdb_rollback_data="snapshot"))
    query = "influx -username admin -password lab-admin-pw -database telemetry -format csv -execute"
    assert re.findall("under_.", one.sh(NODE, f"{query} 'SELECT v FROM /under/'")) == ["under_1", "under_2"]
    one.sh(NODE, f"{query} 'DROP MEASUREMENT under_1; DROP MEASUREMENT under_2'")
    one.require(V1)
    status(one, "consistent")


def test_one_run_finishes_what_a_system_update_began(fleet):
    one = start(fleet, OLD)
    old = upload(one, OLD)
    one.sh(
        NODE,
        f"cd /srv/repo; {{ dpkg-deb -f {old}; echo Filename: ./$(basename {old}); echo Size: $(stat -c %s {old});"
        f" echo SHA256: $(sha256sum < {old} | cut -c-64); }} > Packages; rm -f /etc/apt/sources.list.d/*;"
        " echo 'deb [trusted=yes] copy:/srv/repo ./' > /etc/apt/sources.list; apt-get -q update; apt-get clean",
    )
    install(one, NEW)
    node = status(one, "replaced")
    assert (node["installed_version"], node["running_version"]) == (NEW, OLD)
    refused(one.run(**target(OLD)), "package-mismatch")
    with one.load():
        verified(one.run())
    one.require(NEW)
    verified(one.roll_back())
    one.require(OLD)

    install(one, NEW)
    restart(one)
    status(one, "bypassed")
    run = one.run()
    assert run.statuses() == {NODE: "nothing"} and run.report["handback"], run.text
    handback = run.nodes[NODE]["handback"]
    assert handback["package"] == "influxdb2" and handback["version"].startswith(NEW)
    status(one, "consistent")

    # The backup of the undone upgrade is older than this bucket.
    api.create_policy(one.client(), influxdb2_fixture.set_up(one.client()), "later", "autogen")
    metadata = api.metadata(one.client())
    with one.load():
        verified(one.roll_back())
    one.require(OLD)
    assert api.metadata(one.client()) == metadata


def test_a_rollback_fails_until_a_downgrade_that_it_cannot_verify_is_recorded(fleet):
    one = fleet("--data", "none", fleet_hosts="influxdb")
    upgrade = one.run()
    assert [upgrade.code, one.run(playbook="cleanup").code] == [0, 0]
    install(one, "1.3.9")
    one.sh(NODE, RESTART)
    goals = [{}, {"fleet_rollback_run": upgrade.report["run"]["id"]}]
    for goal in goals:
        refused(one.run(playbook="rollback", **goal), "change-undone")

    adoption = one.run(**target("1.3.9", "influxdb_1.3.9_amd64.deb"))
    assert (adoption.code, adoption.statuses()) == (0, {NODE: "nothing"}), adoption.text
    for goal in goals:
        rollback = one.run(playbook="rollback", **goal)
        assert (rollback.code, rollback.statuses()) == (0, {NODE: "nothing"}), rollback.text


def test_the_rollback_of_a_run_fails_after_a_further_upgrade_from_outside(fleet):
    one = fleet("--data", "none", fleet_hosts="influxdb")
    upgrade = one.run()
    verified(upgrade)
    install(one, V1)
    one.sh(NODE, RESTART)
    refused(one.run(playbook="rollback", fleet_rollback_run=upgrade.report["run"]["id"]), "change-bypassed")


def test_the_rollback_of_an_undone_run_fails_after_an_upgrade_from_outside(fleet):
    one = fleet("--data", "none", fleet_hosts="influxdb")
    undo = {"playbook": "rollback", "fleet_rollback_run": one.run().report["run"]["id"]}
    verified(one.run(**undo))
    repeated = one.run(**undo)
    assert (repeated.code, repeated.statuses()) == (0, {NODE: "nothing"}), repeated.text

    install(one, V1)
    one.sh(NODE, RESTART)
    refused(one.run(**undo), "change-bypassed")


@pytest.mark.parametrize(("source", "installed"), [(V1, [OLD]), (OLD, [NEW, OLD])])
def test_status_says_which_version_reads_the_data(fleet, source, installed):
    one = start(fleet, source)
    one.sh(
        NODE, "systemctl set-environment INFLUXD_REPORTING_DISABLED=true"
    )  # 2.x starts with its default configuration
    for version in installed:
        install(one, version)
        restart(one, "migration" if version == source else "")
    assert phrase("intact in") + " /var/lib/influxdb" in status(one, "stranded")["drift"][0]["message"]
    writer = [source, *installed][-2]
    install(one, writer)
    restart(one)
    one.require(writer)
    status(one, "consistent")


def test_status_names_what_a_restart_of_couchdb_would_change(fleet):
    one = fleet("--product", "couchdb", "--nodes", "1", "--balancers", "0", "--data", "none", kind=Cluster)
    status(one, "consistent")
    one.sh("db1", "sed -i 's/^-name .*/-name couchdb@127.0.0.2/; /^-setcookie/d' /opt/couchdb/etc/vm.args")
    run = one.run(playbook="status", fleet_status_strict=True)
    [node] = run.status_nodes
    assert run.code != 0 and node["survives_restart"] is False, run.text
    assert "couchdb@127.0.0.2" in str(node["drift"]) and "-setcookie" in str(node["drift"])


def test_a_single_couchdb_that_no_longer_starts_is_rolled_back(fleet):
    one = fleet("--product", "couchdb", "--nodes", "1", "--balancers", "0", "--data", "none", kind=Cluster)
    old = one.version("db1")
    verified(one.run())
    one.couch("db1").put("later")
    one.couch("db1").put("later", "a", body={"v": 1})
    one.sh("db1", "systemctl stop couchdb; rm /opt/couchdb/erts-*/bin/erlexec; systemctl start couchdb; sleep 3")
    assert one.run(playbook="rollback", fleet_hosts="db1").findings("verification-partial", "db1")
    run = one.run(playbook="rollback", fleet_hosts="db1", fleet_accept=["verification-partial"])
    assert run.code == 0, run.text
    assert (one.versions(), one.up(), one.couch("db1").get("later", "a")["v"]) == ([old], ["ok"], 1)
    status(one, "consistent")


@needs_real_servers
def test_status_names_the_paths_that_a_system_update_changed(fleet):
    one = start(fleet, OLD)
    one.restart(
        "systemctl set-environment INFLUXD_REPORTING_DISABLED=true; rm /etc/influxdb/config.toml; cd /var/lib/influxdb;"
        " install -d -o influxdb .influxdbv2; mv engine influxd.bolt influxd.sqlite .influxdbv2"
    )
    install(one, NEW)
    assert [found["id"] for found in status(one, "replaced")["drift"]] == ["package-mismatch", "shards-elsewhere"]
    run = one.run()
    assert run.findings("shards-elsewhere") and not run.findings("owners-unchecked")
    install(one, OLD)
    assert one.run(playbook="status").status_nodes[0]["health"] == "degraded"
    restart(one)
    assert "/var/lib/influxdb/.influxdbv2" in str(one.run(playbook="status").status_nodes)
    one.restart("sed -i 's,/var/lib/influxdb,&/.influxdbv2,' /etc/influxdb/config.toml")
    one.require(OLD)
    status(one, "consistent")


def test_a_server_in_a_container_is_named(fleet):
    """To the test machine, a lab node is such a container."""
    one = fleet("--data", "none")
    there = installation(one.core)
    names = subprocess.check_output(
        [there.tools / "python", "-c", NAME_CONTAINERS], env={"PYTHONPATH": there.folder}, text=True
    )
    assert f"dbfleet-{one.name}-{NODE}" in names.split()


@needs("3.5.2")
def test_an_older_couchdb_that_hides_documents_must_be_replaced(fleet):
    one = fleet("--product", "couchdb", "--version", "3.3.1", "--balancers", "0", "--data", "none", kind=Cluster)
    host, couch = Host("db1", f"dbfleet-{one.name}-db1", one.address("db1")), one.couch("db1")
    new = target("3.5.2", "couchdb_3.5.2_amd64.deb")

    def serve(script):
        one.sh("db1", f"{script}; until curl -so /dev/null 127.0.0.1:5984; do sleep 1; done")

    couch.put("kept")
    verified(one.run(**new))
    serve("rm /opt/couchdb/etc/default.d/00-dbfleet-rollback.ini; systemctl restart couchdb")
    couch.put("kept", "a", body={"v": 1})
    assert not status(one, "consistent")["rollback_to"]
    owner.install(host, packages() / "couchdb_3.3.1_amd64.deb")
    serve("systemctl restart couchdb")
    assert (couch.version(), couch.get("kept")["doc_count"]) == ("3.3.1", 0)
    assert status(one, "stranded")["drift"][0]["remedy"].startswith(phrase("stop the service now"))
    assert one.run(**new).findings("data-stranded", "db1")
    one.sh("db1", "systemctl stop couchdb")
    owner.install(host, packages() / "couchdb_3.5.2_amd64.deb")
    serve("systemctl start couchdb")
    assert couch.get("kept", "a")["v"] == 1
    status(one, "consistent")

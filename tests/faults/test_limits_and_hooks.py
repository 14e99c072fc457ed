# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real upgrades with --limit and the example hooks of docs/hooks.md."""

import json
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

import defaults
import pytest
from conftest import TESTS, wait_for_workers
from couchdb_fleet import Cluster
from triggers import kill_at, step

EXAMPLES = TESTS.parent / "docs" / "examples" / "hooks"
FILES = {"before_node": "pause_puppet", "after_node": "smoke_test", "on_failure": "notify", "always": "resume_puppet"}
HOOKS = {f"fleet_hook_{hook}": str(EXAMPLES / f"{name}.yml") for hook, name in FILES.items()}
PUPPET = ("--with", "puppet-agent")
NO_CLOUD_FACTS = "cd /usr/lib/ruby/vendor_ruby/facter/facts/linux && rm -r ec2_* az_* gce.rb cloud"
"""These would query a metadata service."""
PUPPET_LOCK = "cat /var/cache/puppet/state/agent_disabled.lock || true"


@pytest.fixture
def webhook():
    messages = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            messages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
            self.send_response(200)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/", messages
        server.shutdown()


@pytest.mark.parametrize(("product", "core"), [("influxdb", defaults.OLDEST_CORE), ("couchdb", defaults.CORE)])
def test_a_limited_run_with_hooks_is_killed_and_resumed(fleet, product, core):
    if product == "influxdb":
        nodes = fleet(
            *PUPPET, "--nodes", "2", core=core, fleet_cluster="east", smoke_test_url="http://127.0.0.1:8086/debug/vars"
        )
    else:
        nodes = fleet(
            *PUPPET,
            "--product",
            product,
            "--nodes",
            "3",
            kind=Cluster,
            core=core,
            smoke_test_url="http://127.0.0.1:5984/_up",
        )
    other, node = list(nodes.hosts)[:2]
    old = nodes.version(other)
    nodes.sh(node, NO_CLOUD_FACTS)
    killed = nodes.start("--limit", node, **HOOKS)
    kill_at(killed, step("influxdb.verify") if product == "influxdb" else step("cloudant_db.verify"))
    wait_for_workers(nodes)
    assert not killed.report["ok"]

    run = nodes.run("--limit", node, **HOOKS)
    assert (run.code, list(run.nodes)) == (0, [node]), run.text
    assert (nodes.version(node), nodes.version(other)) == (nodes.release[0], old)
    assert "dbfleet" in nodes.sh(node, PUPPET_LOCK)
    assert any("puppet agent --enable" in entry["msg"] for entry in run.log.events("ok") if entry["name"] == "debug")
    assert [phase["status"] for phase in run.nodes[node]["timeline"] if phase["phase"] == "after_node"] == ["ok"]


def test_a_failed_smoke_test_rolls_back_and_notifies(fleet, webhook):
    url, messages = webhook
    one = fleet(*PUPPET, smoke_test_url="http://127.0.0.1:8086/missing", webhook_url=url)
    one.sh("influx1", NO_CLOUD_FACTS)
    run = one.run(**HOOKS, puppet_pinned_version="1.3.9-1")
    assert (run.statuses(), one.version("influx1")) == ({"influx1": "rolled_back"}, "1.3.9"), run.text
    [message] = messages
    assert "influx1: rolled_back" in message and "after_node" in message
    assert not one.sh("influx1", PUPPET_LOCK)
    assert [phase["phase"] for phase in run.nodes["influx1"]["timeline"] if phase["status"] != "ok"] == ["after_node"]

    hooks = {**HOOKS, "fleet_hook_after_node": "", "puppet_pinned_version": "1.3.9-1"}
    assert one.run(**hooks).code == 0 and "dbfleet" in one.sh("influx1", PUPPET_LOCK)
    one.sh("influx1", "puppet agent --enable; puppet agent --disable incident")
    assert one.run(playbook="rollback", fleet_hosts="all", **hooks).code == 0 and "incident" in one.sh(
        "influx1", PUPPET_LOCK
    )


def test_a_node_that_stops_during_the_soak_time_holds_back_its_cluster(fleet, tmp_path):
    two = fleet("--nodes", "2", fleet_cluster="east")
    (tmp_path / "crash.yml").write_text("- raw: systemctl stop influxdb")
    run = two.run(fleet_soak_time=1, fleet_hook_always=str(tmp_path / "crash.yml"))
    assert run.statuses() == {"influx1": "relapsed", "influx2": "held"}, run.text

    limited = two.run("--limit", "influx2")
    assert limited.is_stopped_by("peer-unhealthy"), limited.text
    assert two.version("influx2") == "1.3.9"

    two.sh("influx1", "rm /var/lib/dbfleet/backup/*/proved.json")
    assert "influx1" in two.run("--limit", "influx2", playbook="cleanup").error_of("cleanup.remove")


def test_a_preflight_hook_adds_findings_in_both_directions(fleet, tmp_path):
    """The node requires a terminal for sudo, so every module is copied to it first. sudo starts a login shell."""
    one = fleet("--hardened", "077", "--data", "none", fleet_hook_preflight=str(EXAMPLES / "change_freeze.yml"))
    one.variables["ansible_become_flags"] = "-H -S -n -i"
    one.sh("influx1", "touch /etc/change-freeze; echo 'Defaults requiretty' >> /etc/sudoers.d/lab")
    check = one.run("--check")
    assert check.is_stopped_by("change-freeze"), check.text
    assert check.offered("fleet_accept") == "change-freeze@influx1"
    one.sh("influx1", "test ! -e /var/lib/dbfleet")

    run = one.run("-e", "fleet_accept=change-freeze@influx1")
    assert run.code == 0, run.text
    assert [found["id"] for found in run.nodes["influx1"]["findings"] if found["accepted"]] == ["change-freeze"]
    one.sh("influx1", 'test ! -e /var/lib/dbfleet/bytecode && test -z "$(ls /home/deploy/.ansible/tmp)"')

    (tmp_path / "broken.yml").write_text("- fail: {msg: 'No {{ fleet_direction }}'}\n", encoding="utf-8")
    back = {"playbook": "rollback", "fleet_hosts": "all", "fleet_hook_preflight": str(tmp_path / "broken.yml")}
    refused = one.run(**back)
    assert refused.is_stopped_by("hook-failed") and "No rollback" in refused.message("hook-failed")
    assert one.run("-e", "fleet_hook_preflight=", **back).statuses() == {"influx1": "done"}

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What holds a rollout after its canary was verified, on real servers, and the remedies that let it go on."""

import json
import shlex

from conftest import packages
from runs import FindingId
from vendor_versions import NEW, OLD, needs_influxdb

from dbfleet_lab.provisioning.influxdb import CONFIG

pytestmark = needs_influxdb

WRITE = "curl -s -A agent/1 localhost:8086/write?db=db -d"
CRASH = "systemctl kill -s KILL influxdb; sleep 2; until systemctl -q is-active influxdb; do sleep 1; done; sleep 2"


def test_a_canary_rejects_its_client_and_later_crashes(fleet, tmp_path):
    package = str(min(packages().glob(f"influxdb_{NEW}*.deb")))
    two = fleet("--version", OLD, "--nodes", "2", "--data", "none", fleet_target_version=NEW, fleet_package=package)
    two.sh("influx1", f"curl -sf localhost:8086/query -d 'q=CREATE DATABASE db'; {WRITE} 'm v=1'")
    hook = tmp_path / "reject.yml"
    hook.write_text(json.dumps([{"raw": f"{WRITE} malformed"}]))

    run = two.run(fleet_canary=1, fleet_hook_after_node=str(hook))
    assert run.statuses() == {"influx1": "relapsed", "influx2": "held"}, run.text
    assert run.offered("fleet_accept") == "clients-rejected@influx1"
    run = two.run(fleet_plan_only=True)
    assert run.is_stopped_by("clients-rejected", "influx1"), run.text

    two.sh("influx1", f"{WRITE} 'm v=2'; {CRASH}")
    entry = two.run(fleet_plan_only=True).offered("fleet_accept")
    assert entry.startswith("node-relapsed:")
    run = two.run(fleet_accept=entry)
    assert (run.code, run.nodes["influx2"]["status"]) == (0, "done"), run.text
    assert "node-relapsed" in run.report["verdict"]

    two.sh("influx1", CRASH)
    run = two.run(fleet_accept=entry)
    assert (run.code, "2 times" in run.message("node-relapsed")) == (2, True), run.text
    assert two.run(fleet_accept=run.offered("fleet_accept")).code == 0


def test_without_a_request_log_a_rejected_writer_fails_every_run_until_it_is_fixed(fleet):
    old, new = "1.8.10", "1.12.4"
    package = str(min(packages().glob(f"influxdb_{new}*.deb")))
    one = fleet("--version", old, "--data", "none", fleet_target_version=new, fleet_package=package)
    one.sh(
        "influx1",
        f"sed -i '/^.http.$/a log-enabled = false' {CONFIG}; systemctl restart influxdb; echo us > /tmp/precision;"
        " curl -sf --retry 9 --retry-connrefused localhost:8086/query -d 'q=CREATE DATABASE db'",
    )
    write = "curl -s \"localhost:8086/write?db=db&precision=$(cat /tmp/precision)\" -d 'm v=1'"
    one.sh("influx1", f"systemd-run sh -c {shlex.quote(f'while sleep 0.5; do {write}; done')}")

    run = one.run()
    assert (run.code, run.statuses()) == (2, {"influx1": "relapsed"}), run.text
    run = one.run()
    assert run.is_stopped_by("clients-rejected", "influx1"), run.text
    assert FindingId("clients-rejected") in one.run(playbook="cleanup").error_of("cleanup.remove")

    one.sh("influx1", "echo u > /tmp/precision")
    run = one.run()
    assert (run.code, run.statuses()) == (0, {"influx1": "nothing"}), run.text


def test_a_host_that_is_ahead_keeps_its_version(fleet):
    package = str(min(packages().glob(f"influxdb_{OLD}*.deb")))
    ahead = fleet(
        "--version", "1.4.3", "--nodes", "2", "--data", "none", fleet_target_version=OLD, fleet_package=package
    )
    later = str(min(packages().glob(f"influxdb_{NEW}*.deb")))
    run = ahead.run(fleet_hosts="influx1", fleet_target_version=NEW, fleet_package=later)
    assert run.code == 0, run.text

    run = ahead.run()
    assert (run.code, run.statuses()) == (0, {"influx1": "nothing", "influx2": "done"}), run.text
    assert NEW in run.message("version-path")

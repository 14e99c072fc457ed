# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service is the same after an upgrade and a rollback, with whatever the operator changed in between."""

from __future__ import annotations

import pytest
from conftest import packages
from runs import FindingId, phrase
from swaps import SwapStep, act_in_swap, swap

from dbfleet_lab.packaging import vendor_packages

CONFIG = "/etc/influxdb/influxdb.conf"
ADMIN = {"influxdb_admin_user": "boss", "influxdb_admin_password": "boss-password"}
QUERY = "curl -s -m 20 -o /dev/null -w '%{http_code}' http://127.0.0.1:8086/query --data-urlencode "
RESTART = (
    "systemctl restart influxdb; curl -s --retry 30 --retry-connrefused --retry-delay 1 http://127.0.0.1:8086/ping"
)


def set_http(one, line):
    unset = rf"/^ *\[http\]/,/^ *\[/{{/^ *{line.split()[0]} *=/d}}"
    one.sh("influx1", rf"sed -i -e '{unset}' -e '/^ *\[http\]/a {line}' {CONFIG}; {RESTART}")


def roll_back(one, *options, **extra):
    return one.run(*options, playbook="rollback", fleet_hosts="influxdb", **extra)


def test_authentication_stays_on_in_a_rollback_to_0_11(fleet):
    one = fleet("--version", "0.11.1")
    run = one.run()
    assert run.code == 0, run.text
    one.sh("influx1", QUERY + "\"q=CREATE USER boss WITH PASSWORD 'boss-password' WITH ALL PRIVILEGES\"")
    set_http(one, "auth-enabled = true")
    accept = ["metadata-since", "access-network"]
    admin = {"influxdb_admin_user": "admin", "influxdb_admin_password": "lab-admin-pw"}

    assert roll_back(one, "--check").findings("api-credentials")
    back = roll_back(one, fleet_accept=accept, **admin)
    assert back.code == 0, back.text
    assert one.version("influx1") == "0.11.1"
    assert one.sh("influx1", QUERY + "'q=SHOW DATABASES'") == "401"
    assert back.nodes["influx1"]["config"]["carried"] == ["[http] auth-enabled"]
    assert "anonymous" in back.nodes["influx1"]["service"]["compared"]


def test_a_restored_snapshot_does_not_change_access_unasked(fleet):
    one = fleet()
    assert one.run().code == 0
    for statement in ("CREATE USER boss WITH PASSWORD 'boss-password' WITH ALL PRIVILEGES", "DROP USER reader"):
        one.sh("influx1", f'{QUERY}"q={statement}"')
    set_http(one, "auth-enabled = true")
    login = {"influxdb_admin_user": "admin", "influxdb_admin_password": "lab-admin-pw"}

    refused = roll_back(one, influxdb_rollback_data="snapshot", **login)
    blockers = {one["id"]: one["message"] for one in refused.report["plan"]["findings"] if one["severity"] == "blocker"}
    assert "reader (READ on metrics)" in blockers["access-privileges"] and "boss" in blockers["logins-lost"]
    assert one.version("influx1") == "1.4.3"
    back = roll_back(one, influxdb_rollback_data="snapshot", fleet_accept=list(blockers), **login)
    assert back.code == 0, back.text
    assert one.sh("influx1", QUERY + "'q=SHOW DATABASES'") == "401"


def test_an_environment_edit_that_waits_for_the_restart_is_predicted(fleet):
    one = fleet("--data", "none")
    one.sh("influx1", QUERY + "\"q=CREATE USER boss WITH PASSWORD 'boss-password' WITH ALL PRIVILEGES\"")
    one.sh("influx1", f"echo INFLUXDB_HTTP_AUTH_ENABLED=true > /etc/default/influxdb; {RESTART}")
    drop_in = "mkdir -p $d; printf '[Service]\\nEnvironmentFile=\\n' > $d/site.conf"
    for edit in (
        f"d=/etc/systemd/system/influxdb.service.d; {drop_in}",
        "rm /etc/systemd/system/influxdb.service.d/site.conf; : > /etc/default/influxdb",
    ):
        one.sh("influx1", edit)
        run = one.run(fleet_accept=["restart-differs"], **ADMIN)
        assert run.is_stopped_by("access-anonymous"), run.text
        assert (one.version("influx1"), one.sh("influx1", QUERY + "'q=SHOW DATABASES'")) == ("1.3.9", "401")


def test_a_start_script_that_turns_authentication_off_is_no_operator(fleet):
    one = fleet("--data", "none", influxdb_trial="never")
    one.sh("influx1", QUERY + "\"q=CREATE USER boss WITH PASSWORD 'boss-password' WITH ALL PRIVILEGES\"")
    opens = "influxd version | grep -q v1.4 && echo INFLUXDB_HTTP_AUTH_ENABLED=false"
    script = f'ExecStartPre=+/bin/sh -c "({opens}; true) > /etc/default/influxdb"'
    unit = "/etc/systemd/system/influxdb.service.d"
    one.sh("influx1", f"mkdir -p {unit}; printf '[Service]\\n%s\\n' '{script}' > {unit}/site.conf")
    one.sh("influx1", "systemctl daemon-reload")
    set_http(one, "auth-enabled = true")

    run = one.run(**ADMIN)
    assert run.statuses() == {"influx1": "rolled_back"}, run.text
    assert FindingId("access-anonymous") in run.nodes["influx1"]["reason"]
    assert one.sh("influx1", QUERY + "'q=SHOW DATABASES'") == "401"


def test_a_failed_rollback_returns_to_the_version_that_served(fleet):
    one = fleet()
    assert one.run().code == 0
    unit = "/etc/systemd/system/influxdb.service.d"
    check = 'ExecStartPre=/bin/sh -c "influxd version | grep -q v1.4"'
    one.sh(
        "influx1", f"mkdir -p {unit}; printf '[Service]\\n%s\\n' '{check}' > {unit}/site.conf; systemctl daemon-reload"
    )
    with one.writer("influx1") as writer:
        failed = roll_back(one)
    assert (failed.statuses(), swap(one)["outcome"]) == ({"influx1": "rollback_failed"}, "swapped"), failed.text
    assert phrase("serves again") in failed.report["verdict"]
    assert (one.version("influx1"), writer.lost()) == ("1.4.3", [])
    verified = one.run()
    assert (verified.code, verified.nodes["influx1"]["data"]) == (0, "same"), verified.text

    one.sh("influx1", f"rm {unit}/site.conf; systemctl daemon-reload")
    back = roll_back(one)
    assert (back.code, back.nodes["influx1"]["data"], one.version("influx1")) == (0, "same", "1.3.9"), back.text


def test_a_rollback_follows_moved_directories_and_names_what_it_cannot_take(fleet):
    one = fleet()
    assert one.run().code == 0
    move = "mkdir /srv/influxdb; mv /var/lib/influxdb/* /srv/influxdb; chown influxdb /srv/influxdb"
    one.sh("influx1", f"systemctl stop influxdb; {move}; sed -i s,/var/lib/influxdb,/srv/influxdb, {CONFIG}")
    set_http(one, "max-body-size = 1000000")

    refused = roll_back(one, "--check")
    assert refused.code != 0
    assert "max-body-size" in refused.message("config-rollback")
    back = roll_back(one, fleet_accept=["config-rollback"])
    assert back.code == 0, back.text
    assert back.nodes["influx1"]["fingerprint"]["after"]["values"] > 1000
    assert one.sh("influx1", "ls /var/lib/influxdb") == ""


def test_a_file_with_the_same_effect_is_never_written(fleet):
    one = fleet("--version", "1.4.3")
    one.release = ("1.8.10", "influxdb_1.8.10_amd64.deb")
    set_http(one, "max-row-limit = 7777 # my comment")
    identity = f"stat -c '%Y %U %a' {CONFIG}; sha256sum {CONFIG}"
    before = one.sh("influx1", identity)
    for run in (one.run, lambda: roll_back(one)):
        result = run()
        assert result.code == 0, result.text
        assert result.nodes["influx1"]["service"]["changes"] == []
        assert one.sh("influx1", identity) == before


def test_a_package_that_opens_a_port_is_rolled_back(fleet):
    """Only the new binary's start shows this, as with a default that no table knows."""
    one = fleet()
    wrapper = (
        "#!/bin/sh\\ninfluxd version | grep -q 1.4.3 && export INFLUXDB_BIND_ADDRESS=:8088\\nexec /usr/bin/influxd -config "
        + CONFIG
    )
    one.sh(
        "influx1",
        f"printf '{wrapper}\\n' > /usr/local/bin/start; chmod 755 /usr/local/bin/start; mkdir -p /etc/systemd/system/influxdb.service.d;"
        " printf '[Service]\\nExecStart=\\nExecStart=/usr/local/bin/start\\n' > /etc/systemd/system/influxdb.service.d/start.conf;"
        f" systemctl daemon-reload; {RESTART}",
    )
    run = one.run()
    assert run.statuses() == {"influx1": "rolled_back"}, run.text
    assert "8088: 127.0.0.1 -> ::" in run.nodes["influx1"]["reason"]
    assert FindingId("access-network") in run.nodes["influx1"]["reason"]

    unverified = one.run(fleet_rollback="manual")
    again = one.run()
    assert unverified.code != 0 and again.code != 0
    assert again.is_stopped_by("access-network"), again.text
    accepted = one.run(fleet_accept=["access-network", "service-changed"])
    assert accepted.code == 0, accepted.text


def test_a_swap_that_ended_with_the_host_is_finished_and_verified(fleet):
    one = fleet()
    run = one.start()
    act_in_swap(one, run, SwapStep("stay"), "pkill -9 python")
    run.kill()
    one.sh("influx1", RESTART)

    again = one.run()
    assert again.code == 0, again.text
    assert (again.statuses(), again.nodes["influx1"]["data"]) == ({"influx1": "done"}, "same")


@pytest.mark.skipif(
    not {"1.8.10", "1.12.4"} <= set(vendor_packages.versions("influxdb")),
    reason="needs the vendor's packages in DBFLEET_LAB_PACKAGES",
)
def test_what_only_the_newer_version_can_do(fleet):
    one = fleet("--version", "1.8.10")
    target = {
        "fleet_target_version": "1.12.4",
        "fleet_package": {"file": str(packages() / "influxdb_1.12.4_amd64.deb")},
    }
    set_http(one, 'bind-socket = "/run/own/influxdb.sock"')
    one.sh("influx1", "install -d -o influxdb /run/own")
    set_http(one, "unix-socket-enabled = true")
    one.sh("influx1", "mv /run/own /run/gone")
    assert "/run/own/influxdb.sock" in one.run("--check", **target).message("restart-fails")
    one.sh("influx1", "mv /run/gone /run/own")
    run = one.run(**target)
    assert run.code == 0, run.text

    select = "SELECT count_hll(sum_hll(v)) INTO hll FROM m GROUP BY time(1h)"
    for statement in (
        "DATABASE new WITH DURATION 30d FUTURE LIMIT 1h",
        f"CONTINUOUS QUERY hll ON new BEGIN {select} END",
    ):
        one.sh("influx1", f"{QUERY}'q=CREATE {statement}'")
    refused = roll_back(one)
    messages = " ".join(finding["message"] for finding in refused.nodes["influx1"]["findings"])
    assert "undefined function count_hll" in messages and "future_write_limit: 1h0m0s" in messages, refused.text
    assert one.version("influx1") == "1.12.4"
    # The log still has the statement with FUTURE LIMIT after its database is dropped.
    assert "found FUTURE" in messages
    accepted = ["trial-queries"]

    # The start script of 1.8 cannot parse this address, and waits forever.
    one.sh("influx1", f"{QUERY}'q=DROP DATABASE new'")
    set_http(one, 'bind-address = "[::]:8086"')
    with one.writer("influx1") as writer:
        failed = roll_back(one, fleet_accept=accepted)
    assert (failed.statuses(), swap(one)["outcome"]) == ({"influx1": "rollback_failed"}, "swapped"), failed.text
    assert (one.version("influx1"), one.sh("influx1", "systemctl is-active influxdb"), writer.lost()) == (
        "1.12.4",
        "active",
        [],
    )
    one.sh("influx1", f"sed -i '/::.:8086/d' {CONFIG}; {RESTART}")
    back = roll_back(one, fleet_accept=accepted)
    assert (back.code, back.nodes["influx1"]["data"], one.version("influx1")) == (0, "same", "1.8.10"), back.text

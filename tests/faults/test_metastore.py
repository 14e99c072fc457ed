# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From 0.11.1 to 1.4.3: the metadata of the recorded directory comes through whole, or the old release serves as before."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from conftest import BAD, TESTS, Fleet, lab, packages, wait_for_workers
from metastore_fleet import QUERIES, RECORDED, ask, holdings, settle
from runs import FindingId, phrase
from swaps import SwapStep, act_in_swap, kill_run_and_swap
from triggers import SWAP, kill_at, step

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.shell import PATIENCE

CREATE = "curl -s -XPOST http://127.0.0.1:8086/query --data-urlencode 'q=CREATE DATABASE {name}'"


def test_a_killed_run_is_finished_and_its_rollback_needs_consent_to_lose_metadata(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *RECORDED)
    settle(one)
    before = holdings(one)
    assert len(before[QUERIES[-2]][0]["values"]) == 1200
    for moment in (SWAP, step("influxdb.verify")):
        kill_at(one.start(), moment)
        wait_for_workers(one)
    run = one.run()
    assert run.code == 0, run.text
    assert (one.version("influx1"), run.nodes["influx1"]["data"]) == ("1.4.3", "same")
    assert holdings(one) == before

    one.sh("influx1", CREATE.format(name="since"))
    refused = one.run(playbook="rollback", fleet_hosts="influxdb")
    assert refused.code != 0
    assert "database since" in refused.message("metadata-since")
    assert one.version("influx1") == "1.4.3"
    back = one.run(playbook="rollback", fleet_hosts="influxdb", fleet_accept=["metadata-since", "access-network"])
    assert back.code == 0, back.text
    assert one.version("influx1") == "0.11.1"
    assert holdings(one) == before


def test_a_release_that_cannot_start_leaves_the_old_metadata(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *RECORDED)
    before = holdings(one)
    run = one.run(**BAD)
    assert run.statuses() == {"influx1": "rolled_back"}, run.text
    assert one.version("influx1") == "0.11.1"
    assert holdings(one) == before


def test_the_automatic_rollback_runs_only_while_it_loses_no_metadata(
    fleet: Callable[..., Fleet], tmp_path: Path
) -> None:
    one = fleet("--nodes", "1", *RECORDED)
    settle(one)
    hook = tmp_path / "hook.yml"
    for command, status in (("true", "rolled_back"), (CREATE.format(name="since"), "failed")):
        hook.write_text(json.dumps([{"ansible.builtin.shell": f"{command}; false"}]))
        run = one.run(fleet_hook_after_node=str(hook))
        assert run.statuses() == {"influx1": status}, run.text
    assert "database since" in run.nodes["influx1"]["reason"]
    assert one.version("influx1") == "1.4.3"


def test_metadata_that_changes_at_the_last_moment_is_not_lost(fleet: Callable[..., Fleet]) -> None:
    """A database that appears once the package is being installed: the first attempt goes back, the second has it."""
    one = fleet("--nodes", "1", *RECORDED, "--hardened", "077")
    run = one.start()
    act_in_swap(one, run, SwapStep("install"), CREATE.format(name="late"))
    run.wait()
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert ["late"] in [json.loads(row) for series in ask(one, "SHOW DATABASES") for row in series["values"]]
    steps = [entry["name"] for entry in run.nodes["influx1"]["swap"]["steps"] if entry["status"] != "skipped"]
    assert steps.count("stop") == 2, "it was not the last moment"


OLD_SHARDS = ("--version", "0.10.3", "--data", "recorded")
CONVERT: dict[str, Any] = {"influxdb_convert_shards": True}


def rows(fleet: Fleet) -> dict[str, list[str]]:
    """Return the rows of the databases that were recorded with each of the engines."""
    return {name: ask(fleet, f'SELECT * FROM "{name}".."cpu"')[0]["values"] for name in ("db_b1", "db_bz1", "db_tsm1")}


def shard_files(fleet: Fleet) -> str:
    """Return the paths of the shards that are files. Their old server writes into them at each start."""
    return fleet.sh("influx1", "cd /var/lib/influxdb/data; find . -path './*/*/[0-9]*' -prune -type f | sort")


@pytest.mark.sample
def test_shards_of_old_engines_are_converted_and_come_back(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *OLD_SHARDS)
    before, files = rows(one), shard_files(one)
    assert [len(values) for values in before.values()] == [400, 400, 400]
    assert len(files.splitlines()) == 6
    refused = one.run()
    assert refused.code != 0
    assert refused.findings("shards-b1")
    assert one.version("influx1") == "0.10.3"

    run = one.run(**CONVERT)
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert rows(one) == before
    assert shard_files(one) == ""
    assert one.sh("influx1", "find /var/lib/influxdb/data -not -user influxdb") == ""
    assert any("6 shards" in note and "3,200 points" in note for note in run.nodes["influx1"]["swap"]["notes"])

    back = one.run(playbook="rollback", fleet_hosts="influxdb", fleet_accept=["access-network"])
    assert back.code == 0, back.text
    assert one.version("influx1") == "0.10.3"
    assert rows(one) == before
    assert shard_files(one) == files


def test_a_converter_that_is_broken_is_found_before_anything_is_changed(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *OLD_SHARDS)
    one.sh(
        "influx1",
        f"curl -sfo /root/old.deb {lab('serve')}/influxdb_0.11.1-1_amd64.deb; dpkg-deb -x /root/old.deb /root/0.11",
    )
    process = one.sh("influx1", "pgrep -x influxd")
    run = one.run(**CONVERT, influxdb_tsm_program="/root/0.11/usr/bin/influx_tsm")
    assert run.statuses() == {"influx1": "refused"}, run.text
    assert "unsupported value type" in run.nodes["influx1"]["outcome"]["reason"]
    assert one.sh("influx1", "pgrep -x influxd") == process


SLOW = """
printf '#!/bin/sh\\nDBFLEET_LAB_TSM_DELAY=1s exec /usr/bin/influx_tsm "$@"\\n' > /root/influx_tsm
chmod +x /root/influx_tsm
"""
"""Makes a converter that can be interrupted in the middle of a shard."""


@pytest.mark.parametrize("end", ["finish", "recover"])
def test_a_swap_with_a_conversion_that_was_killed(fleet: Callable[..., Fleet], end: str) -> None:
    """Of a killed swap, influx_tsm works on: it is ended before the shards are touched."""
    one = fleet("--nodes", "1", *OLD_SHARDS)
    one.sh("influx1", SLOW)
    settle(one)
    before, files = rows(one), shard_files(one)
    settings: dict[str, Any] = {**CONVERT, "influxdb_tsm_program": "/root/influx_tsm"}
    kill_run_and_swap(one, lambda: one.start(**settings), SwapStep("shards"))
    last = one.run(**settings) if end == "finish" else one.run(playbook="recover")
    assert last.code == 0, last.text
    assert rows(one) == before
    assert one.version("influx1") == ("1.4.3" if end == "finish" else "0.10.3")
    assert shard_files(one) == ("" if end == "finish" else files)


@pytest.mark.parametrize("end", ["finish", "recover"])
def test_a_swap_from_0_11_that_was_killed(fleet: Callable[..., Fleet], end: str) -> None:
    """A large file makes the steps that copy the metadata directory long enough to be seen."""
    one = fleet("--nodes", "1", *RECORDED)
    one.sh("influx1", "cd /var/lib/influxdb/meta; head -c 150M /dev/zero > large; chown influxdb: large")
    settle(one)
    before = holdings(one)
    kill_run_and_swap(one, one.start, SwapStep("metastore"))
    last = one.run() if end == "finish" else one.run(playbook="recover")
    assert last.code == 0, last.text
    assert one.version("influx1") == ("1.4.3" if end == "finish" else "0.11.1")
    assert holdings(one) == before


def old_release() -> dict[str, Any]:
    return {"fleet_rollback_package": {"file": str(packages() / "influxdb_0.11.1-1_amd64.deb")}}


def spring(fleet: Fleet) -> None:
    """Do what people do who do not know: install the newer release over the raft.db, on which it does not start."""
    fleet.sh(
        "influx1",
        f"curl -sfo /root/new.deb {lab('serve')}/influxdb_1.4.3_amd64.deb; dpkg --force-confold -i /root/new.deb;"
        " systemctl daemon-reload; systemctl restart influxdb || true",
    )


def test_a_newer_release_that_was_installed_over_raft_db(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *RECORDED)
    before = holdings(one)
    spring(one)
    refused = one.run()
    assert refused.code != 0
    assert refused.findings("metastore-raft")
    assert phrase("do not delete it") in refused.message("metastore-raft")
    assert "raft.db" in one.sh("influx1", "ls /var/lib/influxdb/meta")

    checked = one.run("--check", **old_release())
    assert checked.code == 0, checked.text
    assert one.sh("influx1", "dpkg-query -W -f '${Version}' influxdb") == "1.4.3-1"
    run = one.run(**old_release())
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert holdings(one) == before
    assert run.nodes["influx1"]["data"] == "same"


def test_blocker_leaves_the_revived_version_serving(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *RECORDED, "--auth")
    spring(one)
    run = one.run(**old_release(), influxdb_admin_password="wrong")
    assert run.statuses() == {"influx1": "refused"}, run.text
    assert FindingId("api-credentials") in run.error_of("influxdb.start_old_version")
    assert one.version("influx1") == "0.11.1"
    again = one.run(**old_release())
    assert again.code == 0, again.text
    assert one.version("influx1") == "1.4.3"


def test_deleted_metadata_is_reported_and_nothing_changes(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", *RECORDED)
    one.sh(
        "influx1",
        "service influxdb stop; cd /var/lib/influxdb; cp meta/raft.db raft.db.old; rm -r meta;"
        " install -d -o influxdb -g influxdb meta; service influxdb start",
    )
    end = time.monotonic() + PATIENCE
    while not one.version("influx1"):
        assert time.monotonic() < end
    before = one.sh("influx1", "cd /var/lib/influxdb; find . -type f | grep -v _internal | sort")
    run = one.run()
    assert run.code != 0
    (found,) = run.findings("metastore-lost")
    for said in ("metrics (forever, one_week)", "app (default, two_hours)", "/var/lib/influxdb/raft.db.old"):
        assert said in found["message"]
    assert one.sh("influx1", "cd /var/lib/influxdb; find . -type f | grep -v _internal | sort") == before
    assert one.version("influx1") == "0.11.1"


def test_the_example_restores_a_dropped_user_and_stops_the_server_only_for_that(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--version", "1.8.10")
    influx = Influx(one.address("influx1"))
    example = {"playbook": str(TESTS.parent / "docs" / "examples" / "metastore_restore.yml"), "backup": "/root/backup"}
    post = "curl -sf http://127.0.0.1:8086/query --data-urlencode "
    one.sh("influx1", post + "\"q=CREATE DATABASE db; CREATE USER ann WITH PASSWORD 'secret'\"")
    one.sh("influx1", "influxd backup /root/backup")
    one.sh("influx1", post + "'q=DROP USER ann'")
    for options, is_back in ((["--check", "--diff"], False), ([], True)):
        run = one.run(*options, **example)
        assert run.code == 0, run.text
        influx.wait()
        assert ("ann" in str(ask(one, "SHOW USERS"))) == is_back

    process = one.sh("influx1", "pidof influxd")
    again = one.run(**example)
    assert (again.code, again.recap("changed")) == (0, {})
    one.sh("influx1", "curl -sf http://127.0.0.1:8086/write?db=db -d 'cpu value=1'")
    again = one.run(**example)
    assert (again.code, again.recap("changed")) == (0, {})
    assert one.sh("influx1", "pidof influxd") == process

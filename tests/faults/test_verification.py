# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verification through the playbooks: damage, a stopped server, and restoring the snapshot."""

from __future__ import annotations

import re
import shlex

import pytest
from influxdb_fleet import FLUSH, RESTART, ROLLBACK, query
from runs import phrase
from triggers import SWAP, after, kill_at


def total(fleet):
    return int(query(fleet, "SELECT sum(v) FROM m").rpartition(",")[2])


def with_corrections(fleet):
    """Return a node with 200 series whose values were corrected from 1 to 2, and the file with the corrections."""
    one = fleet("--nodes", "1", "--data", "none")
    query(one, "CREATE DATABASE db")
    for value in (1, 2):
        write = "curl -sf 'http://127.0.0.1:8086/write?db=db' --data-binary @-"
        one.sh("influx1", f"seq -f 'm,n=%g v={value} 1' 200 | {write}; {FLUSH}")
    return one, one.sh("influx1", "ls /var/lib/influxdb/data/db/autogen/*/*.tsm | tail -1")


def compared(run):
    """Require that all data was compared and is the same, and return the numbers of values and shards."""
    node = run.nodes["influx1"]
    assert (node["data"], node["fingerprint"]["level"]) == ("same", "points")
    counts = node["fingerprint"]["after"]
    return counts["values"], counts["shards"]


def add_to_unit(fleet, line):
    directory = "/etc/systemd/system/influxdb.service.d"
    content = shlex.quote(f"[Service]\n{line}")
    fleet.sh("influx1", f"mkdir -p {directory}; echo {content} > {directory}/fault.conf; systemctl daemon-reload")


def test_a_damaged_file_is_a_blocker_before_any_change(fleet):
    one, file = with_corrections(fleet)
    one.sh("influx1", f"printf XXXX | dd of={file} conv=notrunc")
    before = one.effects("influx1")
    run = one.run()
    assert run.code != 0
    [damage] = run.findings("data-damaged")
    assert file in damage["message"]
    assert one.effects("influx1") == before


@pytest.mark.sample
def test_a_loss_stays_failed_until_the_snapshot_is_restored(fleet):
    one, file = with_corrections(fleet)
    add_to_unit(one, f'ExecStartPre=-/bin/sh -c "influxd version | grep -q v1.4 && rm {file}"')
    run = one.run()
    assert run.statuses() == {"influx1": "rollback_unverified"}, run.text
    assert run.nodes["influx1"]["data"] == "differs"
    assert re.search(r"\b200 values \w+ changed", run.nodes["influx1"]["reason"])
    assert (one.version("influx1"), total(one)) == ("1.3.9", 200)
    assert one.run(fleet_verify_level="metadata").is_stopped_by("data-missing")
    restored = one.run(influxdb_rollback_data="snapshot", **ROLLBACK)
    assert restored.code == 0, restored.text
    assert "data.dbfleet-newer-1" in " ".join(restored.nodes["influx1"]["swap"]["notes"])
    assert restored.nodes["influx1"]["fingerprint"]["method"] == phrase("restored snapshot")
    assert phrase("without the changes made since the upgrade") in restored.report["verdict"]
    assert total(one) == 400


@pytest.mark.parametrize("method", ["query", "auto"])
def test_a_rollback_needs_neither_the_new_version_nor_a_snapshot_of_the_upgrade(fleet, method):
    one, _file = with_corrections(fleet)
    assert one.run(influxdb_verify_method="query").code == 0
    one.sh("influx1", "systemctl stop influxdb")
    back = one.run(influxdb_verify_method=method, **ROLLBACK)
    assert (one.version("influx1"), total(one)) == ("1.3.9", 400), back.text
    if method == "auto":
        assert (back.code, back.nodes["influx1"]["data"]) == (0, "same"), back.text
        return

    # No query can read what a stopped server has got since its upgrade.
    assert (back.code, back.nodes["influx1"]["data"]) == (2, "partly"), back.text
    repeated = one.run(influxdb_verify_method=method, **ROLLBACK)
    assert repeated.code == 2, repeated.text
    accepted = one.run(influxdb_verify_method=method, fleet_accept=["verification-partial"], **ROLLBACK)
    assert (accepted.code, total(one)) == (0, 400), accepted.text


def test_recover_verifies_a_swap_that_ended_without_its_controller(fleet):
    one, _file = with_corrections(fleet)
    kill_at(one.start(), after(SWAP))
    recovered = one.run(playbook="recover")
    assert recovered.code == 0, recovered.text
    assert compared(recovered) == (200, 1)


def test_a_data_directory_that_is_a_mount_point_is_copied(fleet):
    one = fleet("--nodes", "1", "--data", "none")
    one.sh("influx1", f"echo INFLUXDB_DATA_DIR=/dev/shm >> /etc/default/influxdb; chown influxdb: /dev/shm; {RESTART}")
    query(one, "CREATE DATABASE db")
    one.sh("influx1", f"influx -database db -execute 'INSERT m v=1 1'; {FLUSH}")
    run = one.run()
    assert run.code == 0, run.text
    assert run.findings("snapshot-copy")
    assert compared(run) == (1, 1)

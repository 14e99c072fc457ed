# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""InfluxDB 0.7.3 to 0.8.3, a cluster at once: whatever goes wrong, all data is there, and all nodes are of one release."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from typing import Any

import pytest
from conftest import Fleet, packages, refused, wait_for_workers
from influxdb_legacy_fleet import LATER, NEW, OLD, SHARDS, SHARED, STATE, Legacy, back, done, fill, rollback, still
from runs import FindingId, phrase
from swaps import Freeze, SwapStep, swap
from triggers import Moment, after, has_reached, kill_at, module, step, wait_for

from dbfleet_lab.clients.influxdb_legacy_clients import LegacyWriter

CREATING = module("influxdb_shard_space")
PAUSING: dict[str, Any] = {"influxdb_legacy_pause": "8s"}
"""Lets the migration of the lab's data rest, so that it can be met at work."""


@pytest.fixture
def legacy(fleet: Callable[..., Fleet]) -> Callable[..., Legacy]:
    """Start nodes with the lab's data for one test."""

    def start(*options: str, **more: Any) -> Legacy:
        found = fleet("--product", "influxdb_legacy", *options, kind=Legacy, **more)
        assert isinstance(found, Legacy)
        return found

    return start


@pytest.fixture
def small(legacy: Callable[..., Legacy]) -> Callable[..., Legacy]:
    """Start nodes with little data, by the first of them; several are one cluster."""

    def start(nodes: int = 1, **more: Any) -> Legacy:
        found = legacy("--nodes", str(nodes), *(["--cluster", "one"] if nodes > 1 else []), "--data", "none", **more)
        fill(found.influx())
        return found

    return start


@pytest.fixture(scope="module")
def node(lasting_fleet: Callable[..., Fleet]) -> Legacy:
    """A node with little data, which nothing may change."""
    found = lasting_fleet("--product", "influxdb_legacy", "--data", "none", kind=Legacy)
    assert isinstance(found, Legacy)
    fill(found.influx())
    return found


STOPPED = step("influxdb_legacy.require_stopped")
MARKS = [
    pytest.param(1, [CREATING], id="shard-spaces", marks=pytest.mark.sample),
    pytest.param(2, [STOPPED, step("influxdb_legacy.admit_clients")], id="cluster"),
]


@pytest.mark.parametrize(("nodes", "kills"), MARKS)
def test_a_killed_controller(small: Callable[..., Legacy], nodes: int, kills: list[Moment]) -> None:
    one = small(nodes)
    before = one.holdings()
    with LegacyWriter(one.influx(), "written") as writer:
        for moment in kills:
            kill_at(one.start(), moment)
        again = one.run()
    done(one, again, before)
    assert writer.lost() == []
    assert writer.acknowledged > 100


def test_a_controller_that_is_killed_when_one_node_of_two_has_its_note(small: Callable[..., Legacy]) -> None:
    two = small(2)
    before = two.holdings()
    kill_at(two.start(), step("influxdb_legacy.begin"))
    wait_for_workers(two)
    note = json.dumps({"id": f"influxdb_legacy-{OLD}-{NEW}", "source": OLD, "target": NEW})
    two.sh("influx1", f"echo '{note}' > {STATE}/influxdb_legacy.json")
    two.sh("influx2", f"rm -f {STATE}/change.json")
    done(two, two.run(), before)


def test_a_run_resumes_when_only_one_member_has_finished_its_swap(small: Callable[..., Legacy]) -> None:
    two = small(2)
    before = two.holdings()
    run = two.start()
    wait_for(run, step("influxdb_legacy.begin"))
    freeze = Freeze(two, SwapStep("install"), "influx2")
    freeze.wait(run)
    run.wait_until("influx1 has swapped", lambda: swap(two).get("outcome") == "swapped")
    run.kill()
    freeze.kill()
    wait_for_workers(two)
    done(two, two.run(), before)


def test_a_controller_that_is_killed_during_the_migration(legacy: Callable[..., Legacy]) -> None:
    two = legacy("--nodes", "2", "--cluster", "one")
    before = two.holdings()
    run = two.start(**PAUSING)
    run.wait_until("a shard is migrated", two.marked)
    run.kill()
    migrated = two.marked()
    again = two.run()
    done(two, again, before)
    assert migrated < two.marked(), "the migration was over"
    assert has_reached(again, after(module("influxdb_migrate_data")))


def test_a_server_that_is_killed_during_the_migration(legacy: Callable[..., Legacy]) -> None:
    one = legacy("--nodes", "1")
    before = one.holdings()
    run = one.start(**PAUSING)
    run.wait_until("a shard is migrated", one.marked)
    one.sh("influx1", f"kill -9 $(cat {SHARED}/influxdb.pid)")
    run.wait()
    assert run.statuses() == {"influx1": "failed"}, run.text
    assert ":8086" in run.nodes["influx1"]["outcome"]["reason"]
    assert phrase("nothing is lost") in run.nodes["influx1"]["outcome"]["reason"]
    assert "dbfleet.upgrade.rollback" in run.nodes["influx1"]["outcome"]["reason"]
    done(one, one.run(), before)


UNABLE = (
    "mkdir -p /etc/systemd/system/influxdb.service.d && printf '[Service]\\nExecStartPre=/bin/sh -c"
    f' "! grep -q {NEW} /opt/influxdb/current/release"\\n\' > /etc/systemd/system/influxdb.service.d/no.conf'
    " && systemctl daemon-reload"
)
"""Lets the new release start never."""


@pytest.mark.sample
def test_a_release_that_cannot_start_on_one_node_leaves_all_on_the_old_one(small: Callable[..., Legacy]) -> None:
    two = small(2)
    before = two.holdings()
    two.sh("influx2", UNABLE)
    with LegacyWriter(two.influx(), "written") as writer:
        run = two.run()
    assert run.statuses() == {"influx1": "rolled_back", "influx2": "rolled_back"}, run.text
    back(two, before)
    assert writer.lost() == []


@pytest.mark.parametrize("moment", [STOPPED, CREATING], ids=["only-stopped", "swapped"])
def test_recover_takes_the_whole_cluster_back(small: Callable[..., Legacy], moment: Moment) -> None:
    two = small(2)
    before = two.holdings()
    kill_at(two.start(), moment)
    wait_for_workers(two)
    run = two.run(playbook="recover")
    assert run.code == 0, run.text
    assert run.statuses() == {"influx1": "done", "influx2": "done"}
    back(two, before)


def test_rollback_covers_all_nodes_and_needs_consent_to_lose_points(small: Callable[..., Legacy]) -> None:
    two = small(2)
    before = two.holdings()
    assert two.run().code == 0
    now = {"name": "since", "columns": ["time", "n"], "points": [[int(time.time()), 1]]}
    two.influx().post("/db/metrics/series", [now], time_precision="s")

    alone = two.run(playbook="rollback", fleet_hosts="influx2")
    assert alone.code != 0
    assert "influx1" in alone.message("cluster-members")
    losing = rollback(two)
    assert losing.code != 0
    assert " 1 point " in losing.message("writes-since")
    assert two.versions() == [NEW] * 2

    run = rollback(two, fleet_accept=["writes-since"])
    assert run.code == 0, run.text
    back(two, before)
    assert two.holdings() == before
    assert f"{SHARDS}_v2.dbfleet-aside-1" in two.shards()


def test_old_shards_are_removed_after_a_complete_verification(small: Callable[..., Legacy]) -> None:
    one = small()
    before = one.holdings()
    assert one.run().code == 0
    run = one.run(influxdb_legacy_cleanup=True)
    assert run.code == 0, run.text
    assert one.sh("influx1", f"ls {SHARDS}") == ""
    assert still(before, one)
    again = one.run(influxdb_legacy_cleanup=True)
    assert again.code == 0, again.text
    assert again.recap("changed") == {}
    assert again.statuses() == {"influx1": "nothing"}


def test_a_partial_verification_needs_acceptance(small: Callable[..., Legacy]) -> None:
    one = small()
    partial = one.run(influxdb_legacy_fingerprint_row_budget=2)
    assert partial.code != 0
    assert "row_budget" in partial.nodes["influx1"]["reason"]
    assert one.versions() == [OLD]

    accepted = one.run(influxdb_legacy_fingerprint_row_budget=2, fleet_accept=["verification-partial"])
    assert accepted.code == 0, accepted.text
    cleanup = one.run(influxdb_legacy_cleanup=True)
    assert cleanup.statuses() == {"influx1": "refused"}, cleanup.text
    assert FindingId("verification-partial") in cleanup.error_of("influxdb_legacy.clean_up")
    assert one.marked() > 0

    cleanup = one.run(influxdb_legacy_cleanup=True, fleet_accept=["verification-partial"])
    assert cleanup.code == 0, cleanup.text
    assert one.sh("influx1", f"ls {SHARDS}") == ""


def test_a_later_release_is_a_second_run(small: Callable[..., Legacy]) -> None:
    one = small()
    before = one.holdings()
    later: dict[str, Any] = {
        "fleet_target_version": LATER,
        "fleet_package": {"file": str(packages() / f"influxdb_{LATER}_amd64.deb")},
    }
    direct = refused(one, "version-path", **later)
    assert NEW in direct.message("version-path") + direct.remedy("version-path")
    done(one, one.run(), before)
    run = one.run(**later)
    assert run.code == 0, run.text
    assert one.versions() == [LATER]
    assert still(before, one)


def test_a_member_that_fails_within_0_8_does_not_roll_back_one_that_serves(small: Callable[..., Legacy]) -> None:
    two = small(2)
    assert two.run().code == 0
    package = str(packages() / f"influxdb_{LATER}_amd64.deb")
    two.sh("influx2", UNABLE.replace(NEW, LATER))
    run = two.run(fleet_target_version=LATER, fleet_package=package)
    assert run.statuses() == {"influx1": "failed", "influx2": "failed"}, run.text
    assert two.influx("influx1").version() == LATER
    two.sh("influx2", "rm /etc/systemd/system/influxdb.service.d/no.conf && systemctl daemon-reload")
    run = two.run(fleet_target_version=LATER, fleet_package=package)
    assert (run.code, two.versions()) == (0, [LATER] * 2), run.text


def test_a_failed_hook_keeps_the_writes_that_the_new_version_acknowledged(small: Callable[..., Legacy]) -> None:
    one = small()
    hook = one.folder / "hook.yml"
    hook.write_text("- ansible.builtin.fail:\n")
    with LegacyWriter(one.influx(), "written") as writer:
        for version in (NEW, LATER):
            package = str(packages() / f"influxdb_{version}_amd64.deb")
            run = one.run(fleet_target_version=version, fleet_package=package, fleet_hook_after_node=str(hook))
            outcome = run.nodes["influx1"]["outcome"]
            assert (outcome["status"], outcome["phase"]) == ("failed", "after_node"), run.text
            assert one.versions() == [version]
    assert writer.lost() == []


def test_an_old_host(legacy: Callable[..., Legacy]) -> None:
    """Python 2.7, init scripts, ansible-core 2.16; then the rollback."""
    one = legacy("--nodes", "1", "--image", "oldhost")
    before = one.holdings()
    with LegacyWriter(one.influx(), "written") as writer:
        run = one.run()
    done(one, run, before)
    assert writer.lost() == []
    assert rollback(one, fleet_accept=["writes-since"]).code == 0
    back(one, before)


# What is refused before anything is changed


def test_a_rehearsal_changes_nothing(node: Legacy) -> None:
    before = node.effects("influx1")
    run = node.run("--check", "--diff")
    assert run.code == 0, run.text
    assert run.planned() == {"influx1": (NEW, 1)}
    assert node.effects("influx1") == before
    assert not run.reports.exists()


@pytest.mark.sample
def test_a_shard_space_that_another_hides(node: Legacy) -> None:
    spaces = [{"name": "all", "regex": "/.*/"}, {"name": "cpu", "regex": "/^cpu/"}]
    refused(node, "shard-space-unreachable", influxdb_legacy_shard_spaces={"metrics": spaces})

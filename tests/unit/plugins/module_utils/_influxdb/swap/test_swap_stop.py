# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a swap stops InfluxDB, and what it does before the snapshot."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap.swap_hooks import swap_hooks
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import DataChange, Snapshots
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.hooks import Hooks
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward as swaps

DELETION = b"\0" * 8
V1 = {"snapshot": {"meta_dir": "/meta", "bolt_path": None}}
V2 = {"snapshot": {"bolt_path": "/influxd.bolt", "data_dir": "/data"}}


class Host(swaps.Host):
    hangs = False

    def prepare_clean_stop(self, clean_stop):
        def stop():
            self.effect("SIGINT")
            clean_stop.has_timed_out = self.hangs
            self.stop()

        return stop


@pytest.fixture
def host(tmpdir, monkeypatch):
    monkeypatch.setattr(procfs, "catches", lambda _pid, _signal: True)
    return swaps.watched(Host(str(tmpdir)), monkeypatch)


@pytest.mark.parametrize("options,signals", [(V1, 0), (V2, 2)])
def test_version_2_gets_sigint_in_both_directions(host, options, signals):
    for state in ("swapped", "restored"):
        result = swaps.swap(host, hooks=swap_hooks(options, "", None), state=state)
        assert (result["outcome"], result["notes"]) == (state, [])
    assert host.calls.count("SIGINT") == signals


def test_version_1_stops_as_usual_before_its_conversion(host, tmpdir):
    tmpdir.join("influxd.bolt").write("a placeholder")
    options = {"snapshot": dict(V2["snapshot"], bolt_path=str(tmpdir / "influxd.bolt"))}
    swaps.swap(host, hooks=swap_hooks(options, "", None))
    assert "SIGINT" not in host.calls


@pytest.mark.parametrize(
    "pauses,log,expected",
    [
        (True, b"", ["wait", "wait", "SIGINT", "stop"]),
        (False, b"", ["wait", "stop"]),
        (False, DELETION, ["wait", "wait", "SIGINT", "stop"]),
    ],
    ids=["idle", "busy", "busy-with-deletion"],
)
def test_running_tasks_are_canceled_only_to_save_a_deletion(host, tmpdir, monkeypatch, pauses, log, expected):
    def await_pause(_path, _seconds):
        host.calls.append("wait")
        return pauses

    monkeypatch.setattr(swap_hooks.__module__ + ".await_pause", await_pause)
    tmpdir.ensure("data/bucket/autogen/1/fields.idxl").write_binary(log)
    options = {"snapshot": dict(V2["snapshot"], data_dir=str(tmpdir / "data"))}
    swaps.swap(host, hooks=swap_hooks(options, "", None))
    assert [call for call in host.calls if call in ("wait", "SIGINT", "stop")] == expected


def test_a_shutdown_is_cut_short_only_for_2x_without_a_deletion_at_that_moment(tmpdir):
    log = tmpdir.ensure("data/bucket/autogen/1/fields.idxl")
    hooks = swap_hooks({"snapshot": {"bolt_path": str(tmpdir / "bolt"), "data_dir": str(tmpdir / "data")}}, "", None)
    assert hooks.has_unsaved_state()
    tmpdir.join("bolt").write("x" * 4096)
    assert not hooks.has_unsaved_state()
    log.write_binary(DELETION)
    assert hooks.has_unsaved_state()


def test_a_stop_that_was_not_clean_is_reported(host):
    host.hangs = True
    result = swaps.swap(host, hooks=swap_hooks(V2, "", None))
    assert result["outcome"] == "swapped"
    assert "was stopped with SIGTERM" in result["notes"][0]


@pytest.mark.parametrize(
    "edits_in_place,expected", [(True, ["snapshot", "undo", "indexes"]), (False, ["undo", "snapshot", "indexes"])]
)
def test_a_rollback_takes_one_snapshot_before_its_edits(host, monkeypatch, edits_in_place, expected):
    swaps.swap(host)
    events = []
    monkeypatch.setattr(Snapshots, "take", lambda _self: events.append("snapshot"))
    change = DataChange()
    change.edits_in_place = edits_in_place
    change.undo = lambda _note: events.append("undo")
    hooks = Hooks()
    hooks.downgrade_data = lambda _note: events.append("indexes")
    assert swaps.swap(host, [change], hooks, state="restored")["outcome"] == "restored"
    assert events == expected

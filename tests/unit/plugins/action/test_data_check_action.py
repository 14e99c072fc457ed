# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_data_check import Checkpoint, Resumer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.job import EARLIER_RUN

PROGRESS = {"shards_total": 2, "shards_done": 0, "bytes_total": 4096, "bytes_done": 1024, "series_done": 7}


def complete(checkpoint, *results):
    """Return the arguments of each call, and the lines. A result that is an exception is raised."""
    calls, lines, left = [], [], list(results)

    def call(arguments):
        calls.append(arguments)
        if isinstance(left[0], BaseException):
            raise left[0]
        return left.pop(0)

    Resumer(print, lines.append, lambda: True, 0, lambda: 0, print).complete(call, checkpoint)
    return calls, lines


def test_an_interrupted_run_leaves_a_checkpoint_for_the_same_task_until_that_ends(tmp_path):
    checkpoint = Checkpoint(str(tmp_path / "checkpoints"), "check a")
    with pytest.raises(KeyboardInterrupt):
        complete(checkpoint, {"resume": "first", "progress": PROGRESS}, KeyboardInterrupt())
    assert Checkpoint(str(tmp_path / "checkpoints"), "check b").arguments() == {}
    complete(checkpoint, {"failed": True})
    calls, lines = complete(checkpoint, {"resume": "second", "progress": PROGRESS}, {"progress": PROGRESS})
    assert calls == [{"resume": EARLIER_RUN + "first"}, {"resume": "second"}]
    assert lines[0] == "0/2 shards, 1.0 of 4.0 KiB; 7 series queried"
    assert list((tmp_path / "checkpoints").iterdir()) == []


def test_a_directory_that_cannot_be_written_only_loses_the_checkpoint(tmp_path):
    (tmp_path / "file").touch()
    calls, _lines = complete(Checkpoint(str(tmp_path / "file"), ""), {"resume": "x", "progress": PROGRESS}, {})
    assert calls == [{}, {"resume": "x"}]

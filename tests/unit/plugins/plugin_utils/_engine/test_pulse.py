# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_lock
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import pulse


def held(age, run_id="dead", at_risk=True):
    return {"reason": "lock-held", "held_by": {"run_id": run_id, "pulse": 10}, "age": age, "at_risk": at_risk}


@pytest.mark.parametrize(
    ("readings", "expected"),
    [
        ([held(age) for age in range(3, 64, 10)], 63),
        ([held(400), held(410), held(2)], 0),
        ([held(age) for age in range(7)], 0),
        ([held(3), held(13, "retry")], 0),
        ([held(3), held(13, at_risk=False)], 0),
        ([held(3), {"lock": {}}], 0),
    ],
    ids=["dead", "thawed", "renewed in step", "taken over", "finished", "released"],
)
def test_only_an_unbroken_silence_shows_that_a_run_is_dead(readings, expected):
    first, *later = readings
    assert pulse.silence(first, iter(later).__next__, sleep=lambda _seconds: None) == expected


def test_the_lock_of_an_earlier_release_promises_nothing():
    assert pulse.of({"reason": "lock-held", "held_by": {"run_id": "old"}}) == 0


@pytest.mark.parametrize(
    ("name", "text", "left_out", "at_risk"),
    [
        ("hooks-pending", "first", ["hooks", "drain"], True),
        ("hooks-pending", "first undrained", ["hooks"], True),
        (
            "change.json",
            '{"format": 1, "changes": [], "open": {"cloudant_lb": {"keepalived": true}}}',
            ["change"],
            True,
        ),
        ("join.json", '{"finished": false}', ["change"], True),
        ("join.json", '{"finished": true}', [], False),
        ("journal.jsonl", '{"run_id": "first", "phase": "upgrade", "status": "started"}', [], True),
        ("journal.jsonl", '{"run_id": "first", "phase": "finish", "status": "ok"}', [], False),
        ("journal.jsonl", '{"run_id": "first", "phase": "stage", "status": "failed"}', [], False),
    ],
)
def test_a_refusal_says_whether_the_node_is_at_risk(tmp_path, name, text, left_out, at_risk):
    options = {**dict.fromkeys(node_lock.locks.ARGUMENTS), "state_dir": str(tmp_path), "pulse": 10}
    node_lock.lock({**options, "run_id": "first"}, 0, False)
    (tmp_path / name).write_text(text + "\n")
    with pytest.raises(FleetError) as refusal:
        node_lock.lock({**options, "run_id": "second"}, 0, False)
    result = refusal.value.facts
    assert (result["left_out"], result["at_risk"], pulse.of(result)) == (left_out, at_risk, 10)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import fcntl

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._batches.batch import Batch
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._batches.replay import TaskResult
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import rounds
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


@pytest.mark.parametrize(
    ("phase", "facts", "expected"),
    [
        ("backup", {}, False),
        ("backup", {"fleet_hook_files": {"before_node": "drain.yml"}}, True),
        ("upgrade", {}, True),
        ("rollback", {}, True),
        ("verify", {"fleet_outcome": {"status": "done"}}, False),
        ("verify", {"fleet_outcome": {"status": "failed"}, "fleet_hooks_failed": ["after_node"]}, True),
    ],
)
def test_when_a_node_is_at_risk(phase, facts, expected):
    fleet, _modules = scripted(Fleet, fleet_phase_entered=phase, **facts)
    assert rounds.is_at_risk(fleet) is expected


def test_a_round_resumes_only_the_clusters_whose_work_has_ended(tmp_path):
    finished, ready, working = (Batch(tmp_path).add(name, name) for name in "abc")
    ready.cluster.set_aside()
    working.cluster.set_aside()
    fleet, _modules = scripted(Fleet, __fleet_batch={"directory": str(tmp_path)})
    with working.open_lock() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        rounds.open_round(fleet)
    assert (ready.cluster.is_set_aside, working.cluster.is_set_aside) == (False, True)
    assert not finished.directory.exists()


def test_a_replay_leaves_out_the_phases_before_the_current_one(tmp_path):
    node = Batch(tmp_path).add("a", "a")
    node.replay.write("enter", TaskResult(replaced_facts={"fleet_phase_entered": "upgrade"}))
    fleet, _modules = scripted(Fleet, fleet_phase_entered="verify", fleet_replay_dir=str(node.directory))
    rounds.rewind(fleet)
    assert fleet.finished_phases == ["backup", "upgrade"]

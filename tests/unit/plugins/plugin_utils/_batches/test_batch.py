# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import fcntl

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._batches.batch import Batch, Wait, split


@pytest.mark.parametrize(
    ("nodes", "forks", "batches"),
    [
        ("a b c", 5, ["a b c"]),
        ("a b c", 2, ["a b", "c"]),
        ("a b1 c b2 b3", 2, ["a", "b1 b2 b3", "c"]),
        ("a b c d e f", 50, ["a b c d e", "f"]),
    ],
)
def test_a_batch_fits_the_forks_and_keeps_a_cluster_together(nodes, forks, batches):
    cluster_of = {name: name[0] for name in nodes.split()}
    assert [" ".join(batch) for batch in split(nodes.split(), cluster_of, forks)] == batches


@pytest.mark.parametrize(
    ("waits", "is_set_aside", "expected"),
    [
        pytest.param([Wait(98, True)], False, False, id="a short wait"),
        pytest.param([Wait(96, True)], False, True, id="a straggler"),
        pytest.param([Wait(0, False)], False, False, id="not at risk"),
        pytest.param([Wait(92, True), Wait(99, True)], False, False, id="the others keep finishing"),
        pytest.param([Wait(85, True), Wait(99, True)], False, True, id="but not for ever"),
        pytest.param([Wait(92, True, 40), Wait(99, True)], False, True, id="earlier waits count"),
        pytest.param([Wait(99, True)], True, False, id="just ready to resume"),
        pytest.param([Wait(99, True, 15)], True, True, id="resumed often"),
    ],
)
def test_when_a_task_holds_up_another_cluster(tmp_path, waits, is_set_aside, expected):
    slow = Batch(tmp_path).add("slow", "slow")
    for number, wait in enumerate(waits):
        other = Batch(tmp_path).add(f"../{number}", "node")
        other.write_wait(wait)
        if is_set_aside:
            other.cluster.set_aside()
    assert slow.cluster.holds_up_another(task_started=0, now=100) is expected
    assert not slow.cluster.holds_up_another(task_started=99.9, now=100)


def test_a_node_that_waits_for_its_own_cluster_is_not_held_up(tmp_path):
    slow = Batch(tmp_path).add("a", "a1")
    for cluster in "ab":
        Batch(tmp_path).add(cluster, "waiting").write_wait(Wait(0, True))
    with Batch(tmp_path).add("b", "working").open_lock() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert not slow.cluster.holds_up_another(0, 100)
    assert slow.cluster.holds_up_another(0, 100)

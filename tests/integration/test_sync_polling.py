# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timeout of the role cloudant_db's polling loop, with scripted polls that are 1,000 seconds apart."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant.copies import with_stall

TASKS = Path(__file__).parents[2] / "roles/cloudant_db/tasks"
POLL = {
    "cloudant_db_compared": "{{ polls[cloudant_db_copies | length] }}",
    "cloudant_db_copies": "{{ cloudant_db_copies + [0] }}",
}


@pytest.mark.parametrize(("backlog", "passes"), [([9, 8, 7, 6, 5, 4, 0], True), ([9, 5, 7, 6, 7, 6, 0], False)])
def test_the_sync_limit_counts_from_the_smallest_backlog(tmp_path: Path, backlog: list[int], passes: bool) -> None:
    _read, _compare, fail, _pause, again = yaml.safe_load((TASKS / "poll_shards.yml").read_text())
    fail["ansible.builtin.fail"]["msg"] = "timed out"
    (tmp_path / "poll_shards.yml").write_text(yaml.safe_dump([{"set_fact": POLL}, fail, again]))
    begin = yaml.safe_load((TASKS / "sync_on_nodes.yml").read_text())[0]
    polls = []
    for number, pending in enumerate(backlog):
        result = {"in_sync": not pending, "pending": pending, "pairs": {"done": 0}}
        polls.append(with_stall(result, polls[-1] if polls else {}, 1000 * number))
    play = {"hosts": "localhost", "gather_facts": False, "vars": {"polls": polls, "cloudant_db_sync_limit": 3600}}
    (tmp_path / "play.yml").write_text(
        yaml.safe_dump([{**play, "tasks": [begin, {"include_tasks": "poll_shards.yml"}]}])
    )
    command = [sys.executable, "-m", "ansible", "playbook", str(tmp_path / "play.yml")]
    run = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert (run.returncode == 0, "timed out" in run.stdout) == (passes, not passes), run.stdout + run.stderr

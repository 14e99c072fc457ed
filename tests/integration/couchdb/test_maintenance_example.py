# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The maintenance example of docs/modules.md, on a real cluster."""

from __future__ import annotations

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml
from examples import EXAMPLES, run_examples, run_playbooks

from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.basic


def test_the_node_enters_and_leaves_maintenance_mode(nodes, tmp_path):
    node = nodes[0]
    node.put("/orders")
    node.put("/orders/first", {"total": 7})
    members = [{"host": "127.0.0.1", "port": member.port} for member in nodes]
    login = {"admin_user": node.user, "admin_password": node.password}
    assert (
        run_playbooks(tmp_path, EXAMPLES / "maintenance.yml", "--check", members=members, node_name=node.name, **login)
        == 1
    )
    assert run_examples(tmp_path, "maintenance", members=members, node_name=node.name, **login) == 2
    assert node.get("/_up")["status"] == "ok"


def test_the_example_waits_for_a_node_that_its_task_has_restarted(nodes, tmp_path):
    node = nodes[0]
    node.put("/orders")
    [play] = yaml.safe_load((EXAMPLES / "maintenance.yml").read_text(encoding="utf-8"))
    in_maintenance = tmp_path / "in-maintenance"
    # Like systemctl restart, these tasks end before the server listens again.
    play["tasks"][1:1] = [
        {"file": {"path": str(in_maintenance), "state": "touch"}},
        {"wait_for": {"port": node.port, "state": "stopped", "timeout": 60}},
    ]
    play["tasks"][-2]["dbfleet.upgrade.cloudant_sync"]["nodes"] = [f"127.0.0.1:{member.port}" for member in nodes]
    (tmp_path / "own.yml").write_text(json.dumps([play]))
    members = [{"host": "127.0.0.1", "port": member.port} for member in nodes]
    login = {"admin_user": node.user, "admin_password": node.password}

    with ThreadPoolExecutor() as pool:
        run = pool.submit(run_playbooks, tmp_path, tmp_path / "own.yml", members=members, node_name=node.name, **login)
        wait_until("the node is in maintenance mode", lambda: in_maintenance.exists() or run.done())
        node.stop()
        time.sleep(5)
        node.start(wait=False)
        run.result()
    assert node.get("/_up")["status"] == "ok"

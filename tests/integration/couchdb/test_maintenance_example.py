# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The maintenance example of docs/modules.md, on a real cluster."""

from __future__ import annotations

import pytest
from examples import EXAMPLES, run_examples, run_playbooks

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

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The README's task runs as printed, on a real cluster."""

from __future__ import annotations

import re
from pathlib import Path

import yaml
from printed_examples import PrintedExamples

README = Path(__file__).parents[3] / "README.md"


def test_the_task_takes_the_node_out_of_service(nodes, tmp_path):
    node = nodes[0]
    [task] = re.findall(r"(?s)```yaml\n(- name:.*?)```", README.read_text("utf-8"))
    printed = PrintedExamples(
        "couchdb_maintenance",
        tmp_path,
        defaults={"couchdb_maintenance": {"port": node.port}},
        environment={"COUCHDB_PASSWORD": node.password},
    )
    printed.examples = yaml.safe_load(task.replace("couchdb1.example.com", "127.0.0.1"))

    def mode():
        return node.get("/_node/_local/_config/couchdb").get("maintenance_mode")

    printed.converge(state=mode)
    assert mode() == "true"

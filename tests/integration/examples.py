# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the playbooks in docs/examples against servers on loopback."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

EXAMPLES = Path(__file__).parents[2] / "docs" / "examples"


def run_examples(directory, *names, **variables):
    return run_playbooks(directory, *(EXAMPLES / f"{name}.yml" for name in names), **variables)


def run_playbooks(directory, *playbooks, **variables):
    """Run the playbooks in one process, and return the number of tasks that reported a change."""
    inventory = directory / "inventory.ini"
    inventory.write_text("[influxdb]\nnode ansible_host=127.0.0.1\n[influxdb_legacy]\nnode\n")
    variables.update(ansible_connection="local", ansible_become=False, ansible_python_interpreter=sys.executable)
    command = [
        Path(sys.executable).with_name("ansible-playbook"),
        "-i",
        inventory,
        "-e",
        json.dumps(variables, default=str),
    ]
    done = subprocess.run(
        [*command, *playbooks],
        env={**os.environ, "ANSIBLE_HOME": str(directory / "ansible"), "ANSIBLE_STDOUT_CALLBACK": "default"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return int(re.findall(r"changed=(\d+)", done.stdout)[-1])

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fleet without servers, for the engine alone: simulated_role replaces the role influxdb, and a node is a directory."""

from __future__ import annotations

import json
import shutil
import sys
from pathlib import Path

import user


def install(core: str, program: str) -> user.Installation:
    """Install the collection with the simulated role."""
    installation = user.install(core, f"simulated-{program}")
    role = next(installation.folder.glob("**/dbfleet/upgrade/roles/influxdb"))
    shutil.rmtree(role)
    shutil.copytree(Path(__file__).parent / "simulated_role", role)
    return installation


def inventory(directory: Path, hosts: dict[str, dict]) -> Path:
    """Write an inventory of nodes that run 1.3.9. They log their steps to directory/events."""
    for host in hosts:
        (directory / host).mkdir()
        (directory / host / "version").write_text("1.3.9")
    (directory / "events").touch()
    variables = {
        "ansible_connection": "local",
        "ansible_become": False,
        "ansible_python_interpreter": sys.executable,
        "fleet_state_dir": "{{ inventory_dir }}/{{ inventory_hostname }}",
    }
    path = directory / "inventory.yml"
    path.write_text(json.dumps({"influxdb": {"hosts": hosts, "vars": variables}}))
    return path

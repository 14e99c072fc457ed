# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the engine under real Ansible on simulated nodes, without containers."""

from __future__ import annotations

import json
from functools import cache

import simulated
from conftest import CORE, WORKER
from runs import launch

installation = cache(lambda: simulated.install(CORE, WORKER))
HOOKS = ("before_node", "after_node", "on_failure", "always")
A, B = {"fleet_cluster": "a"}, {"fleet_cluster": "b"}


class Simulation:
    def __init__(self, directory, **hosts):
        self.directory = directory
        self.inventory = simulated.inventory(directory, hosts)

    def run(self, *options, **extra):
        return self.start(*options, **extra).wait()

    def start(self, *options, playbook="influxdb", reports="report", **extra):
        (self.directory / "events").write_text("")
        settings = {
            "fleet_target_version": "1.4.3",
            "fleet_package": {"repository": "influxdb"},
            "fleet_report_dir": str(self.directory / reports),
            **extra,
        }
        command = installation().command(playbook, self.inventory, settings, *options)
        if playbook.endswith(".yml"):
            command[1] = playbook
        output = self.directory / "output.txt"
        return launch(installation(), command, output, self.directory / reports)

    @property
    def events(self):
        return (self.directory / "events").read_text().splitlines()

    def hooks(self):
        """Write hooks that log their name, and fail on the hosts whose variable `failing` names them."""
        tasks = [
            {
                "raw": "echo {{ fleet_hook }} {{ inventory_hostname }} >> {{ inventory_dir }}/events",
                "when": "fleet_direction is defined",
            },
            {"name": "Smoke", "fail": {"msg": "s3cr3t"}, "when": "fleet_hook == failing | default('')", "no_log": True},
        ]
        (self.directory / "hook.yml").write_text(json.dumps(tasks))
        return {f"fleet_hook_{name}": "hook.yml" for name in HOOKS}


def statuses(run):
    return {name: node["status"] for name, node in run.nodes.items()}

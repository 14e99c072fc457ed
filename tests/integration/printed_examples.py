# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the EXAMPLES of a module as ansible-doc prints them, with only addresses and paths replaced."""

from __future__ import annotations

import importlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import yaml

CALLBACKS = Path(__file__).parents[1] / "tools" / "callback_plugins"
COLLECTION = "dbfleet.upgrade"
LOCATION = re.compile(r"(^|_)(host|hostname|port|url|address|dir|file|program)$")
"""The names of the options that hold an address or a path."""


class PrintedExamples:
    """The examples of one module, which are tasks or plays. Select some by their numbers, from 0; by default all run.

    replaced: the new text of each address or path that the examples print.
    defaults: by module, the addresses and paths that the examples leave at their defaults.
    environment: further variables for ansible-playbook, such as PATH or a password that an example looks up.
    """

    def __init__(self, module, directory, replaced=None, defaults=None, inventory="node", environment=None):
        self.module = f"{COLLECTION}.{module}"
        self.directory = directory
        self.inventory = inventory
        self.environment = environment or {}

        text = importlib.import_module(f"ansible_collections.{COLLECTION}.plugins.modules.{module}").EXAMPLES
        for printed, actual in (replaced or {}).items():
            assert printed in text
            text = text.replace(printed, str(actual))
        self.examples = yaml.safe_load(text)
        self.not_run = set(range(len(self.examples)))

        self.defaults = {}
        for name, options in (defaults or {}).items():
            assert all(LOCATION.search(option) for option in options)
            self.defaults[f"{COLLECTION}.{name}"] = options

    def converge(self, *numbers, state):
        """Assert that check mode shows a diff, a run changes state(), and a second run is idle.

        Returns the module's results in check mode and in the first run.
        """
        before = state()
        predicted = self.run(*numbers, check=True)
        assert state() == before
        for result in predicted:
            if result["changed"]:
                assert result["diff"]["before"] != result["diff"]["after"]

        applied = self.run(*numbers)
        after = state()
        assert after != before
        assert any(result["changed"] for result in applied)
        assert [result["changed"] for result in predicted] == [result["changed"] for result in applied]

        assert not any(result["changed"] for result in self.run(*numbers))
        assert state() == after
        return predicted, applied

    def run(self, *numbers, check=False, fails=False):
        """Run examples with --diff. Return the module's results: one for each task, host and item of a loop."""
        numbers = numbers or range(len(self.examples))
        self.not_run.difference_update(numbers)
        playbook = self.directory / "examples.json"
        playbook.write_text(json.dumps(self._plays(numbers), default=str))
        inventory = self.directory / "examples.ini"
        inventory.write_text(self.inventory)
        log = self.directory / "results.jsonl"
        log.write_text("")

        local = {"ansible_connection": "local", "ansible_become": False, "ansible_python_interpreter": sys.executable}
        command = [Path(sys.executable).with_name("ansible-playbook"), "-i", inventory, "-e", json.dumps(local)]
        command += ["--diff", playbook]
        if check:
            command.append("--check")
        environment = {
            **os.environ,
            "ANSIBLE_HOME": str(self.directory / "ansible"),
            "ANSIBLE_STDOUT_CALLBACK": "default",
            "ANSIBLE_CALLBACK_PLUGINS": str(CALLBACKS),
            "ANSIBLE_CALLBACKS_ENABLED": "task_results",
            "DBFLEET_TASK_RESULTS": str(log),
            **self.environment,
        }
        done = subprocess.run(
            command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        self.output = done.stdout + done.stderr
        assert bool(done.returncode) == fails, self.output
        return self._results(log)

    def _plays(self, numbers):
        selected = [self.examples[number] for number in numbers]
        if "hosts" not in selected[0]:
            selected = [{"hosts": "all", "gather_facts": False, "tasks": selected}]
        return [{**play, "module_defaults": {**self.defaults, **play.get("module_defaults", {})}} for play in selected]

    def _results(self, log):
        results = []
        for line in log.read_text().splitlines():
            task = json.loads(line)
            if task["module"] == self.module:
                results += task["result"].get("results", [task["result"]])
        return results

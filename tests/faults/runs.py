# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts a playbook, and reads its results as data: the report, the plan, the status, and the callback run_log.

Assert on ids, statuses and other fields. If only a message tells the cause, match a name, a path or a number in it, or
else a phrase(). tests/unit/test_fault_tests.py checks that what the tests name exists.
"""

from __future__ import annotations

import base64
import json
import os
import re
import signal
import subprocess
import threading
import time
import uuid
import zlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NewType

import common
import user

from dbfleet_lab.shell import PATIENCE, wait_until

Json = dict[str, Any]

FindingId = NewType("FindingId", str)
"""Marks an id for the unit test, where it is not the argument of one of Run's methods."""


def phrase(words: str) -> str:
    """Mark words of the collection's own. A unit test fails once its source no longer has them."""
    return words


def unpacked(artifact: Json, part: str) -> Json:
    """Return the "plan" or the "report" of a job artifact."""
    return json.loads(zlib.decompress(base64.b64decode(artifact[part])))


class Log:
    """Follows the file of the callback run_log. The threads of clients ask before each write, so no line is read twice."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._entries: list[Json] = []
        self._offset = 0
        self._lock = threading.Lock()
        path.touch()

    def entries(self) -> list[Json]:
        with self._lock, self.path.open("rb") as stream:
            stream.seek(self._offset)
            for line in stream:
                if not line.endswith(b"\n"):  # it is being written
                    break
                self._entries.append(json.loads(line))
                self._offset += len(line)
            return self._entries

    def events(self, event: str) -> list[Json]:
        return [entry for entry in self.entries() if entry["event"] == event]


@dataclass
class Run:
    """A running or finished playbook."""

    process: subprocess.Popen[bytes]
    output: Path
    reports: Path
    log: Log
    patience: float = PATIENCE

    def wait(self) -> Run:
        """Wait for the end. A run that hangs is killed, so that it does not outlive its nodes."""
        try:
            self.process.wait(self.patience)
        except subprocess.TimeoutExpired:
            self.kill()
            raise
        return self

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        """Wait for a condition that must come true during the run."""
        wait_until(what, lambda: not self.is_running or bool(condition()), self.patience)
        assert self.is_running, f"the run ended before {what}:\n{self.text}"

    def wait_for_watcher(self, what: str, watcher: subprocess.Popen[str]) -> str:
        """Wait for a process that ends at some moment of the run, and return its output."""
        while watcher.poll() is None:
            if not self.is_running:
                watcher.kill()
                raise AssertionError(f"the run ended before {what}:\n{self.text}")
            time.sleep(0.01)
        assert watcher.returncode == 0, f"the watcher for {what} has failed:\n{self.text}"
        return watcher.communicate()[0].strip()

    def kill(self) -> None:
        """Kill all controller processes at once, like a power failure."""
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait(10)

    @property
    def is_running(self) -> bool:
        return self.process.poll() is None

    @property
    def code(self) -> int:
        return self.process.returncode

    # The output

    @property
    def console(self) -> str:
        """The output, for the tests whose subject it is."""
        return self.output.read_text(encoding="utf-8", errors="replace")

    @property
    def text(self) -> str:
        """The output, as the message of a failed assertion."""
        return self.console

    def offered(self, variable: str) -> str:
        """Return the value in the last option -e VARIABLE=VALUE that the console offers. No report has these."""
        values = re.findall(rf"-e {variable}=([\w@:,-]+)", self.console)
        assert values, f"{variable} is not offered:\n{self.text}"
        return values[-1]

    def exposed(self, *secrets: str) -> list[str]:
        """Return each of the secrets that the output or a report has, with its file."""
        found = []
        for file in (self.output, *self.reports.rglob("*")):
            if file.is_file():
                found += [f"{secret} in {file}" for secret in secrets if secret.encode() in file.read_bytes()]
        return found

    # The report

    @property
    def report(self) -> Json:
        return self._document("report")

    @property
    def plan(self) -> Json:
        return self._document("plan")

    def _document(self, name: str) -> Json:
        if "--check" in self.process.args:  # it writes no files
            [artifact] = self._ending["artifacts"].values()
            return unpacked(artifact, name)
        return self._file(name)

    def _file(self, name: str) -> Json:
        file = self.reports / f"{name}.json"
        assert file.exists(), f"there is no {file}:\n{self.text}"
        return json.loads(file.read_text(encoding="utf-8"))

    @property
    def nodes(self) -> dict[str, Json]:
        return {node["name"]: node for node in self.report["nodes"]}

    def statuses(self) -> dict[str, str]:
        return {name: (node["outcome"] or {"status": "none"})["status"] for name, node in self.nodes.items()}

    def planned(self) -> dict[str, tuple[str, int]]:
        """Return the target and the wave of each node that a dry run would change."""
        return {name: (node["to"], node["wave"]) for name, node in self.nodes.items() if node["status"] == "planned"}

    @property
    def refusal(self) -> str:
        """The reason of a refused plan. Bad input has no finding, but only this."""
        plan = self.report["plan"]
        assert self.code != 0 and plan["verdict"] == "refused", self.text
        return plan["verdict_reason"]

    def findings(self, id_: str, node: str = "") -> list[Json]:
        """Return the findings with an id, of one node or of all."""
        nodes = [self.nodes[node]] if node else self.report["nodes"]
        findings = [finding for one in nodes for finding in one["findings"]]
        return [finding for finding in findings if finding["id"] == id_]

    def is_stopped_by(self, id_: str, node: str = "") -> bool:
        """Return whether the run has failed, with this error or with this blocker not accepted."""
        severities = {finding["severity"] for finding in self.findings(id_, node) if not finding["accepted"]}
        return self.code != 0 and bool(severities & {"error", "blocker"})

    def message(self, id_: str, node: str = "") -> str:
        """Require a finding, and return its message. Several are on one line each."""
        return self._joined(self.findings(id_, node), id_, "message")

    def remedy(self, id_: str, node: str = "") -> str:
        return self._joined(self.findings(id_, node), id_, "remedy")

    def _joined(self, findings: list[Json], id_: str, key: str) -> str:
        assert findings, f"there is no finding {id_}:\n{self.text}"
        return "\n".join(finding[key] or "" for finding in findings)

    # Playbooks without a report

    @property
    def status_nodes(self) -> list[Json]:
        return self._file("status")["nodes"]

    def drift(self, id_: str) -> list[Json]:
        """Return the findings with an id in status.json."""
        findings = [finding for node in self.status_nodes for finding in node["drift"]]
        return [finding for finding in findings if finding["id"] == id_]

    def fact(self, name: str) -> Json:
        """Return the last value that a step has given one of the callback's FACTS."""
        values = [entry["facts"][name] for entry in self.log.events("ok") if entry["facts"].get(name)]
        assert values, f"no step has set {name}:\n{self.text}"
        return values[-1]

    def error_of(self, step: str) -> str:
        """Require that a step has failed the run, and return its messages."""
        errors = [entry["msg"] for entry in self.log.events("failed") if entry["name"] == step]
        assert self.code != 0 and errors, f"{step} has not failed:\n{self.text}"
        return "\n".join(errors)

    def recap(self, counter: str) -> dict[str, int]:
        """Return a counter of Ansible's recap, such as changed or failures, for the hosts where it is not 0."""
        return {host: counters[counter] for host, counters in self._ending["recap"].items() if counters[counter]}

    @property
    def _ending(self) -> Json:
        endings = self.log.events("ended")
        assert endings, f"the playbook has not come to its end:\n{self.text}"
        return endings[-1]


def launch(installation: user.Installation, command: Sequence[Any], output: Path, reports: Path) -> Run:
    """Start a command that runs ansible-playbook. reports: the directory that the command writes them to."""
    log = Log(output.with_name(f"run-log-{uuid.uuid4().hex[:8]}.jsonl"))
    settings = {**common.packed_once(installation.folder), **installation.settings, "DBFLEET_RUN_LOG": str(log.path)}
    settings["ANSIBLE_CALLBACKS_ENABLED"] = f"{settings['ANSIBLE_CALLBACKS_ENABLED']},run_log".lstrip(",")
    process = replace(installation, settings=settings).start(command, output)
    return Run(process, output, reports, log)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a server has stayed healthy since its last change, which the node's journal dates.

A restart that systemd or a container engine was asked for is no relapse. An init script does not record why a server
has restarted, so there any restart counts.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import time

from .. import _annotations as t  # noqa: F401
from .._host import journal, procfs
from .._host.command import run_command
from .._host.job import monotonic
from .._http.ready import (
    Probe,  # noqa: F401
    describe,
)
from .._runtime.current import runtime
from .._text import plural

SYSTEMD = "/run/systemd/system"
PATIENCE = 20.0
"""Seconds for a busy server to answer."""
PAUSE = 1.0
CHANGES = ("upgrade", "rollback", "restore")
"""The phases from which crashes count. A restart does not excuse the earlier crashes of a new version."""

# systemd's own messages about a unit
REQUESTED = re.compile(r"(Stopping|Reloading) ")
STARTED = re.compile(r"(Starting|Started|Reloaded) ")
ENDED = re.compile(r"[Mm]ain process exited|Scheduled restart job|scheduling restart")


def check(state_dir, service, probe, period=None, product="", phases=CHANGES):
    # type: (str, str, t.Optional[Probe], t.Optional[float], str, t.Sequence[str]) -> dict[str, t.Any]
    """Return the problem, or "", and the number of recorded crashes.

    period: only the crashes of so many seconds are a problem. The operator has accepted the earlier ones.
    """
    entries = journal.entries_of(state_dir, product)
    changes = [entry for entry in entries if entry["phase"] in phases]
    if not changes:
        return {"problem": _await_answer(probe, PATIENCE), "crashes": 0, "accepted_crashes": 0}
    changed_at = changes[-1]["time"]

    supervisor = _Supervisor(service)
    started_at = _start_time(supervisor.server_pid(probe))
    crashes, was_requested = supervisor.history(changed_at, started_at)
    accepted_until = 0.0 if period is None else time.time() - period
    new_crashes = crashes
    if crashes and accepted_until > changed_at:
        new_crashes, was_requested = supervisor.history(accepted_until, started_at)

    problems = []
    patience = PATIENCE
    if new_crashes:
        problems.append("It has crashed {0} since the change.".format(plural(crashes, "time")))
        patience = 0
    elif was_requested or supervisor.is_engine:
        if started_at and probe:  # it may still be loading its data
            patience = max(PATIENCE, started_at + probe.timeout - time.time())
    elif started_at > max(entries[-1]["time"], accepted_until):  # until then, a hook may have restarted it
        problems.append("It has restarted since the change, and no log shows that this was requested.")
    problems.append(_await_answer(probe, patience))
    return {"problem": " ".join(problems).strip(), "crashes": new_crashes, "accepted_crashes": crashes - new_crashes}


def read_unit_log(lines):
    # type: (list[str]) -> tuple[int, bool]
    """Return how often a unit's server has ended unasked, and whether a stop or a reload was requested."""
    crashes = 0
    was_requested = False
    should_run = True
    for line in lines:
        if STARTED.match(line):
            should_run = True
        elif REQUESTED.match(line):
            was_requested = True
            should_run = False
        elif should_run and ENDED.search(line):
            crashes += 1
            should_run = False
    return crashes, was_requested


class _Supervisor(object):
    """What restarts the server: a systemd unit, a container engine, both or neither."""

    def __init__(self, service):
        # type: (str) -> None
        self._container = None  # type: t.Any
        if runtime().selection:
            self._container = runtime()
            service = self._container.selection["unit"]
        self.is_engine = bool(self._container and not service)
        self._unit = {}  # type: dict[str, str]
        if service and os.path.isdir(SYSTEMD):
            shown = run_command(["systemctl", "show", "--property", "Id,MainPID,NRestarts", "--", service]).out
            self._unit = dict(re.findall(r"(?m)^(\w+)=(.*)$", shown))

    def history(self, since, started_at):
        # type: (float, float) -> tuple[int, bool]
        """Return the same as read_unit_log() for the time since a moment. started_at: the server's last start."""
        crashes, was_requested = read_unit_log(self.log_since(since))
        if started_at > since:  # the log may be rotated or missing
            crashes = max(crashes, self.automatic_restarts())
        return crashes, was_requested

    def log_since(self, moment):
        # type: (float) -> list[str]
        if not self._unit:
            return []
        since = "@{0}".format(int(moment))
        argv = ["journalctl", "--no-pager", "-o", "cat", "--since", since, "_PID=1", "UNIT=" + self._unit["Id"]]
        return run_command(argv).out.splitlines()

    def automatic_restarts(self):
        # type: () -> int
        """Return the restarts since the last requested start."""
        restarts = int(self._unit.get("NRestarts") or 0)
        if self._container:
            restarts += (self._container.inspect() or {}).get("RestartCount", 0)
        return restarts

    def server_pid(self, probe):
        # type: (t.Optional[Probe]) -> int
        """Return the server's pid, or 0."""
        if self._container:
            server = self._container.server()
            return server.pid if server else 0
        listener = procfs.serving(probe.port) if probe else None
        if listener:
            return listener.pid
        return int(self._unit.get("MainPID") or 0)


def _start_time(pid):
    # type: (int) -> float
    """Return when a process started, or 0 if there is none."""
    process = procfs.process(pid)
    return float(process.started) if process else 0.0


def _await_answer(probe, seconds):
    # type: (t.Optional[Probe], float) -> str
    """Return how the server fails to answer, or ""."""
    if not probe:
        return ""
    deadline = monotonic() + seconds
    while True:
        response = probe.request()
        # Without a version, the status may be that of a load balancer's backends.
        if probe.passes(response) or (response.status and not probe.version):
            return ""
        if probe.version and response.version not in ("", probe.version):
            return "It answers with version {0} instead of {1}.".format(response.version, probe.version)
        if monotonic() >= deadline:
            return "It no longer answers: {0}.".format(describe(response))
        time.sleep(PAUSE)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services of a node: systemd, and sysv or upstart through service(8)."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from ansible.module_utils.common.text.converters import to_native

from .._errors import FleetError
from . import activity, links, procfs, service_info, unit_start
from .command import run_command
from .error_output import excerpt
from .hold import ScriptHold, UnitHold

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    from .command import Result  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

State = collections.namedtuple("State", ["running", "failed", "restarting", "pid", "starting"])
"""A service's state according to its manager.

failed: the manager gave up; restarting: waiting to restart after a crash; pid: the main process, or 0 if unknown; starting: running, but
a forking or notify unit has not reported readiness.
"""

# systemd ends a stop by itself (TimeoutStopSec, 90 s by default); influxd's init script kills after 30 s.
STOP_LIMIT = 600.0
TAIL = 10
MTIME_SLACK = 0.05
LOG_BYTES = 4 << 20
LOG_FILE = re.compile(r"""^\s*(?:STDERR|LOG|LOG_?FILE)=["']?(/[^\s"'$]+)""", re.IGNORECASE | re.MULTILINE)
"""How init scripts and their defaults files name the daemon's log."""

DROP_INS = "{0}/systemd/system/{1}.d"
"""Drop-ins below /run disappear at the next boot."""
TIMEOUT_DROP_IN = "dbfleet-start.conf"

START_LIMIT = "[Service]\nTimeoutStartSec={0:.0f}\n"

BLOCKING = ("forking", "notify", "notify-reload")
"""Unit types whose start lasts until the service reports readiness."""

PART = re.compile(r"([\d.]+)(ms|min|s|h|d)\b")
SECONDS = {"ms": 0.001, "s": 1, "min": 60, "h": 3600, "d": 86400}


def failure(states):
    # type: (List[State]) -> str
    """Return why these states mean that the start has failed, or ""."""
    last = states[-1]
    if last.failed:
        return "the service failed"
    if not last.running and not last.restarting:
        return "the service exited"
    pids = [state.pid for state in states if state.pid]
    changes = sum(1 for before, after in zip(pids, pids[1:]) if before != after)
    if changes + sum(1 for state in states if state.restarting) >= 2:
        return "the service is in a crash loop"
    return ""


class Systemd(object):
    """launch(argv) starts a command, finish(process, limit) waits for it; both are parameters for tests."""

    was_killed = False
    """Whether a stop is known to have killed the server."""

    def __init__(self, name, launch, finish, run=run_command, root=""):
        # type: (str, Callable[[List[str]], Any], Callable[[Any, float], Optional[int]], Callable[..., Result], str) -> None
        self.name = name
        self._launch = launch
        self._finish = finish
        self._run = run
        directories = [
            DROP_INS.format(root + top, name if "." in name else name + ".service") for top in ("/run", "/etc")
        ]
        self._drop_ins, self._persistent = directories
        self._unit = UnitHold(self._drop_ins, lambda: run(["systemctl", "daemon-reload"]))
        self._script = ScriptHold(root + "/etc/init.d/" + re.sub(r"\.service$", "", name))
        self._is_held = False

    def files(self):
        # type: () -> List[str]
        """Return the unit, its drop-ins and environment files, and the init script of a generated unit."""
        return service_info.service_files(service_info.service(self.name, "systemd", [], self._run))

    def state(self):
        # type: () -> State
        shown = self._run(["systemctl", "show", "-p", "ActiveState", "-p", "SubState", "-p", "MainPID", self.name])
        return systemd_state(dict(line.partition("=")[::2] for line in shown.out.splitlines()))

    def pids(self, since):
        # type: (float) -> List[int]
        """Return the processes in the unit's control group."""
        unit = self._run(["systemctl", "show", "-p", "Id", self.name]).out.strip().partition("=")[2]
        return [pid for pid in procfs.pids() if unit in procfs.units(pid)]

    def daemon_exited(self, since):
        # type: (float) -> bool
        """Return whether the unit's PID file, written since that time, names a process that is gone.

        systemd does not watch the daemon of a forking unit until the start script returns, and InfluxDB's waits for the API forever.
        """
        path = self._run(["systemctl", "show", "-p", "PIDFile", self.name]).out.strip().partition("=")[2]
        try:
            written = os.stat(path).st_mtime
        except OSError:
            return False
        pid = procfs.read_text(path).strip()
        return written >= since - MTIME_SLACK and pid.isdigit() and not os.path.exists("/proc/" + pid)

    def enabled(self):
        # type: () -> Optional[bool]
        """Return whether the unit is enabled, or None for other states such as static."""
        return {"enabled": True, "disabled": False}.get(self._run(["systemctl", "is-enabled", self.name]).out.strip())

    def unmask(self):
        # type: () -> None
        self._run(["systemctl", "unmask", self.name])

    def enable(self):
        # type: () -> None
        self._run(["systemctl", "enable", self.name])

    def disable(self):
        # type: () -> None
        self._run(["systemctl", "disable", self.name])

    def reload(self):
        # type: () -> None
        """Reload unit files and reset failures: systemd refuses to start a unit that crashed five times in ten seconds."""
        result = self._run(["systemctl", "daemon-reload"])
        if result.rc != 0:
            raise FleetError("systemctl daemon-reload failed: {0}".format(result.err.strip()))
        self._run(["systemctl", "reset-failed", self.name])

    def require_executables(self):
        # type: () -> None
        """Raise FleetError if the unit starts an executable that does not exist, which would end with 203/EXEC."""
        commands = [
            command[0] for command in unit_start.start_commands(self.name, self._run) if os.path.isabs(command[0])
        ]
        for binary in [path for path in commands if not os.access(path, os.X_OK)] + self._forbidden_executable():
            raise FleetError(
                "the unit {0} starts {1}, which is missing or which its user cannot execute with this package".format(
                    self.name, binary
                ),
                remedy="correct the unit or drop-in (systemctl cat {0})".format(self.name),
            )

    def _forbidden_executable(self):
        # type: () -> List[str]
        """Return the main executable if only its owner may run it, who is not the unit's user. InfluxDB 1.8.7 shipped such a script."""
        shown = self._run(["systemctl", "show", self.name, "--property", "User,ExecStart,ExecStartEx"]).out
        user, binary = re.search(r"(?m)^User=(\S+)", shown), re.search(r"(?m)^ExecStart=. path=(/\S+)", shown)
        if not (user and binary and os.path.exists(binary.group(1))) or re.search(
            r"flags=[^;]*(privileged|no-setuid)", shown
        ):
            return []
        info = os.stat(binary.group(1))
        may_run = info.st_mode & 0o011 or user.group(1) in (
            "root",
            "0",
            str(info.st_uid),
            procfs.user_name(info.st_uid),
        )
        return [] if may_run else [binary.group(1)]

    def extend_start_timeout(self):
        # type: () -> None
        """Disable the start timeout (usually 90 s) from the next reload() on, so that systemd does not kill a start that makes progress."""
        _write_drop_in(self._drop_ins, TIMEOUT_DROP_IN, START_LIMIT.format(0))  # "infinity" needs systemd 229

    def reset_start_timeout(self, took):
        # type: (float) -> str
        """Undo extend_start_timeout(). If the start took nearly the unit's timeout, add a permanent drop-in and return its path."""
        self._remove_drop_in(TIMEOUT_DROP_IN)
        shown = self._run(["systemctl", "show", "-p", "Type", "-p", "TimeoutStartUSec", self.name]).out.splitlines()
        unit = dict(line.partition("=")[::2] for line in shown)
        allowed = sum(float(number) * SECONDS[part] for number, part in PART.findall(unit.get("TimeoutStartUSec", "")))
        if unit.get("Type") not in BLOCKING or not 0 < allowed < 2 * took:
            return ""
        path = _write_drop_in(self._persistent, TIMEOUT_DROP_IN, START_LIMIT.format(10 * took))
        self._run(["systemctl", "daemon-reload"])
        return path

    def hold(self):
        # type: () -> None
        """Keep others from starting the service until start(), release() or the end of this process."""
        self._is_held = True
        self._unit.block_starts()
        self._script.block()

    def protect(self, job):
        # type: (Any) -> None
        """Keep others from stopping or restarting the service that job starts, until stop() or release()."""
        self._unit.block_stops()
        if job.poll() is not None and not self._script.command():
            self._script.block()

    def was_interrupted(self, job):
        # type: (Any) -> bool
        """Return whether a stop or restart command has overtaken a start."""
        code, state = job.poll(), self.state()
        return code is not None and not (state.failed or state.restarting) and (bool(code) or not state.running)

    def release(self):
        # type: () -> None
        self._is_held = False
        self._script.release()
        self._unit.release()

    def run_unblocked(self, argv, limit):
        # type: (List[str], float) -> Optional[int]
        """Run a command that may call the init script, and return its exit code."""
        self._unit.allow_stops()
        self._script.release()
        job = self._launch(argv)
        self._unit.outlast(job.pid if self._is_held else None)
        code = self._finish(job, limit)
        self._unit.outlast(None)
        if self._is_held:
            self._script.block()
        return code

    def _remove_drop_in(self, name):
        # type: (str) -> None
        path = os.path.join(self._drop_ins, name)
        if os.path.exists(path):
            os.unlink(path)
            self._run(["systemctl", "daemon-reload"])

    def stop(self):
        # type: () -> None
        """Stop the unit. A killed unit stays "failed" until the next start; resetting that would add downtime."""
        mode = (
            ["--job-mode=replace-irreversibly"] if self._is_held else []
        )  # another's start command would cancel the job
        _stopped(self.name, self.run_unblocked(["systemctl", "stop", self.name] + mode, STOP_LIMIT))

    def stop_by_script(self):
        # type: () -> None
        """Stop a daemon that the init script started outside systemd, as package scripts do."""
        shown = self._run(["systemctl", "show", "-p", "SourcePath", self.name]).out.strip()
        script = self._script.path if os.path.exists(self._script.path) else shown.partition("=")[2]
        if script.startswith("/etc/init.d/"):
            self.run_unblocked([script, "stop"], STOP_LIMIT)

    def start(self):
        # type: () -> Any
        self._is_held = False
        self._script.release()
        self._unit.allow_starts()
        return self._launch(["systemctl", "start", self.name])

    def last_lines(self, since):
        # type: (float) -> List[str]
        """Return the service's own log lines, without systemd's."""
        unit = self.name if "." in self.name else self.name + ".service"
        argv = ["journalctl", "--no-pager", "-o", "cat", "--since", "@{0}".format(int(since)), "_SYSTEMD_UNIT=" + unit]
        lines = [line for line in self._run(argv).out.splitlines() if line.strip() and not line.startswith("-- ")]
        return excerpt(lines, TAIL)  # with --since, -n would be the first ones

    def adopt(self, pid):
        # type: (int) -> None
        """Move a process of ours out of the login session, which a logout may kill (KillUserProcesses).

        Best effort: busctl came with systemd 221, and logind spares processes by default.
        """
        unit = "dbfleet-swap-{0}.scope".format(pid)
        self._run(
            [
                "busctl",
                "call",
                "org.freedesktop.systemd1",
                "/org/freedesktop/systemd1",
                "org.freedesktop.systemd1.Manager",
            ]
            + ["StartTransientUnit", "ssa(sv)a(sa(sv))", unit, "fail", "1", "PIDs", "au", "1", str(pid), "0"]
        )


def _write_drop_in(directory, name, text):
    # type: (str, str, str) -> str
    links.make_dirs(directory, 0o755)
    path = os.path.join(directory, name)
    with links.create(path, 0o644) as drop_in:
        drop_in.write(text.encode("ascii"))
    return path


def systemd_state(shown):
    # type: (Dict[str, str]) -> State
    active, sub = shown.get("ActiveState", ""), shown.get("SubState", "")
    restarting = sub.startswith("auto-restart")
    running = active in ("active", "activating", "reloading") and not restarting
    return State(
        running, active == "failed", restarting, int(shown.get("MainPID") or 0), running and active == "activating"
    )


class Sysv(object):
    """The script of /etc/init.d, or an upstart job, through service(8)."""

    was_killed = False

    def __init__(self, name, launch, finish, run=run_command):
        # type: (str, Callable[[List[str]], Any], Callable[[Any, float], Optional[int]], Callable[..., Result]) -> None
        self.name = name
        self._launch = launch
        self._finish = finish
        self._run = run
        self._logs = {}  # type: Dict[str, int]
        self._script = ScriptHold("" if os.path.exists("/etc/init/{0}.conf".format(name)) else "/etc/init.d/" + name)
        self._is_held = False

    def _command(self, action):
        # type: (str) -> List[str]
        return (self._script.command() or ["service", self.name]) + [action]

    def files(self):
        # type: () -> List[str]
        """Return the script or upstart job, and its environment files."""
        return service_info.service_files(service_info.service(self.name, "sysv", [], self._run))

    def state(self):
        # type: () -> State
        return sysv_state(self._run(self._command("status")))

    def pids(self, since):
        # type: (float) -> List[int]
        """Return the processes of a start at that time."""
        return activity.launched_since(since)

    def enabled(self):
        # type: () -> Optional[bool]
        """Not tracked: packages register a script only if it is missing, so there is nothing to undo."""
        return None  # noqa: RET501 (mypy wants the value)

    def disable(self):
        # type: () -> None
        """Never needed, see enabled."""

    def reload(self):
        # type: () -> None
        """Scripts are read again each time."""

    def require_executables(self):
        # type: () -> None
        """What a script starts is not known."""

    def extend_start_timeout(self):
        # type: () -> None
        """Init scripts have no start timeout."""

    def reset_start_timeout(self, took):
        # type: (float) -> str
        """See extend_start_timeout."""
        return ""

    def hold(self):
        # type: () -> None
        """Keep others from running the script until start(), release() or the end of this process. An upstart job is not held."""
        self._is_held = True
        self._script.block()

    def protect(self, job):
        # type: (Any) -> None
        """The same for a service that job has started."""
        if job.poll() is not None and not self._script.command():
            self._script.block()

    def was_interrupted(self, job):
        # type: (Any) -> bool
        """A script does not tell a stop from a crash."""
        return False

    def release(self):
        # type: () -> None
        self._is_held = False
        self._script.release()

    def run_unblocked(self, argv, limit):
        # type: (List[str], float) -> Optional[int]
        """Run a command that may call the init script, and return its exit code."""
        self._script.release()
        code = self._finish(self._launch(argv), limit)
        if self._is_held:
            self._script.block()
        return code

    def stop(self):
        # type: () -> None
        code = self._finish(self._launch(self._command("stop")), STOP_LIMIT)
        if code is not None and self._script.command() and self.state().running:  # the script may call itself
            code = self.run_unblocked(["service", self.name, "stop"], STOP_LIMIT)
        _stopped(self.name, 0 if code is not None and not self.state().running else code)

    def stop_by_script(self):
        # type: () -> None
        """stop() already runs the script."""

    def start(self):
        # type: () -> Any
        named = [log for path in self.files() for log in LOG_FILE.findall(procfs.read_text(path))]
        self._logs = {log: os.path.getsize(log) if os.path.isfile(log) else 0 for log in named}
        self.release()
        return self._launch(["service", self.name, "start"])

    def last_lines(self, since):
        # type: (float) -> List[str]
        """Return what was logged since start() to the files that the script names."""
        lines = []  # type: List[str]
        for path in filter(os.path.isfile, sorted(self._logs)):
            with open(path, "rb") as log:
                log.seek(max(self._logs[path], os.path.getsize(path) - LOG_BYTES))
                lines += to_native(log.read(LOG_BYTES).decode("utf-8", "replace")).splitlines()
        return excerpt(lines, TAIL)

    def adopt(self, pid):
        # type: (int) -> None
        """Without systemd, a process of its own session outlives the login."""


def sysv_state(status):
    # type: (Result) -> State
    """Exit code 0 is running, except for upstart, which also returns 0 for "stop/waiting" (influxd's own script: 1 or 3)."""
    return State(status.rc == 0 and "stop/waiting" not in status.out, False, False, 0, False)


def _stopped(name, code):
    # type: (str, Optional[int]) -> None
    if code is None:
        raise FleetError("the service {0} did not stop within {1:.0f} seconds".format(name, STOP_LIMIT))
    if code != 0:
        raise FleetError("stopping the service {0} failed (exit code {1})".format(name, code))


def manager(name, launch, finish, run=run_command, systemd="/run/systemd/system"):
    # type: (str, Callable[[List[str]], Any], Callable[[Any, float], Optional[int]], Callable[..., Result], str) -> Any
    """Return the service manager that runs this node."""
    kind = Systemd if os.path.isdir(systemd) else Sysv
    return kind(name, launch, finish, run)

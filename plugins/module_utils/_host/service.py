# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controls the services of a node: with systemd, or with sysv or upstart through service(8).

Systemd and Sysv offer a swap the same operations, and manager() picks the class that fits the node. stop() waits,
and raises FleetError if it fails. start() only launches the start command and returns its process, the job: the caller
watches state(), and failure() tells it when to give up. prepare_clean_stop() returns a function that stops the server
with SIGINT instead (see clean_stop.py); the preparation itself is no downtime.

hold() keeps others from starting the service, and protect() from stopping it (see hold.py). Neither covers an upstart
job, or someone who runs or kills the binary directly. Whether the server responds is not checked here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import signal

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import activity, links, procfs, service_info, unit_files, unit_start
from .clean_stop import CleanStop  # noqa: F401
from .command import (
    Result,  # noqa: F401
    run_command,
)
from .dependents import Dependents
from .error_output import excerpt
from .hold import ScriptHold, UnitHold

State = collections.namedtuple("State", ["running", "failed", "restarting", "pid", "starting"])
"""A service's state according to its manager.

failed: the manager gave up. restarting: waiting to restart after a crash. pid: the main process, or 0 if unknown.
starting: running, but a forking or notify unit has not reported readiness.
"""

# systemd ends a stop by itself (TimeoutStopSec, 90 s by default); influxd's init script kills after 30 s.
STOP_LIMIT = 600.0
TAIL = 10
"""The number of log lines that are quoted."""
CRASH_LOOP_RESTARTS = 2
MTIME_SLACK = 0.05
"""Seconds by which a file's modification time may precede a start, and still count as written by it."""
LOG_BYTES = 4 << 20
"""How much is read from the end of a log file."""
EXECUTABLE_BY_GROUP_OR_OTHERS = 0o011
LOG_FILE = re.compile(r"""^\s*(?:STDERR|LOG|LOG_?FILE)=["']?(/[^\s"'$]+)""", re.IGNORECASE | re.MULTILINE)
"""How init scripts and their defaults files name the daemon's log."""

DROP_INS = "{0}/systemd/system/{1}.d"
"""Drop-ins below /run disappear at the next boot."""
TIMEOUT_DROP_IN = "dbfleet-start.conf"
DEPENDENTS = "dbfleet-dependents"

START_LIMIT = "[Service]\nTimeoutStartSec={0:.0f}\n"
NO_TIMEOUT = 0
"""Disables the start timeout. The other spelling, "infinity", needs systemd 229."""
MIN_TIMEOUT_FACTOR = 2
NEW_TIMEOUT_FACTOR = 10
"""A start timeout below MIN_TIMEOUT_FACTOR times a start's duration is raised to NEW_TIMEOUT_FACTOR times that."""

BLOCKING = ("forking", "notify", "notify-reload")
"""Unit types whose start lasts until the service reports readiness."""

EXPECTED_EXIT = [
    "SuccessExitStatus=1",  # InfluxDB 2 exits with 1 if it had to cut a request short
    "RestartPreventExitStatus=0 1 2 130 143 SIGINT SIGTERM",
]
"""Settings under which the exit after SIGINT is no failure and causes no restart.

Unlike Restart=no, these lists add up, so an operator's drop-in does not override them.
"""
MAY_SIGNAL = re.compile(r"kill|\bstop\b")
"""Recognizes a command of ExecStop= that may send its own signal."""
ONLY_STOPS = re.compile(
    r"(?:(?:\S*/)?(?:env|(?:ba)?sh -c) +)?"  # an optional wrapper
    r"(?:(?:\S*/)?(?:kill|killall|pkill|start-stop-daemon|docker|docker-compose|podman|podman-compose) "
    r"|/etc/(?:rc\.d/)?init\.d/\S+ stop$)"
)
"""Recognizes a command of ExecStop= that begins by stopping the server. Any other may need it to serve, as a drain does."""
RUNS_IN_CONTAINER = re.compile(r" (?:exec|run) ")
BEFORE_SIGNAL = ("running", "reload", "stop")
"""The values of SubState while a stop waits for the dependent units, or for ExecStop=."""

TIME_SPAN_PART = re.compile(r"([\d.]+)(ms|min|s|h|d)\b")
SECONDS = {"ms": 0.001, "s": 1, "min": 60, "h": 3600, "d": 86400}


def failure(states):
    # type: (list[State]) -> str
    """Return why the states that were seen since a start, oldest first, mean that it has failed, or ""."""
    last = states[-1]
    if last.failed:
        return "the service failed"
    if not last.running and not last.restarting:
        return "the service exited"
    pids = [state.pid for state in states if state.pid]
    new_pids = [pid for previous, pid in zip(pids, pids[1:]) if pid != previous]
    restarting = [state for state in states if state.restarting]
    if len(new_pids) + len(restarting) >= CRASH_LOOP_RESTARTS:
        return "the service is in a crash loop"
    return ""


class Systemd(object):
    """A systemd unit.

    launch(argv) starts a command. finish(process, limit) returns its exit code, or None after limit seconds. Both are
    parameters for tests.
    """

    was_killed = False
    """Whether a stop is known to have killed the server."""

    def __init__(self, name, launch, finish, run=run_command, root=""):
        # type: (str, t.Callable[[list[str]], t.Any], t.Callable[[t.Any, float], t.Optional[int]], t.Callable[..., Result], str) -> None
        self.name = name
        self._launch = launch
        self._finish = finish
        self._run = run
        self._runtime_drop_ins = DROP_INS.format(root + "/run", unit_name(name))
        self._persistent_drop_ins = DROP_INS.format(root + "/etc", unit_name(name))
        self._unit = UnitHold(self._runtime_drop_ins, lambda: run(["systemctl", "daemon-reload"]))
        self._script = ScriptHold(root + "/etc/init.d/" + re.sub(r"\.service$", "", name))
        self._dependents = Dependents(unit_name(name), os.path.join(self._runtime_drop_ins, DEPENDENTS), run)
        self._is_held = False

    def files(self):
        # type: () -> list[str]
        """Return the unit, its drop-ins and environment files, and the init script of a generated unit."""
        return service_info.service_files(service_info.service(self.name, "systemd", [], self._run))

    def state(self):
        # type: () -> State
        return systemd_state(self._properties("ActiveState", "SubState", "MainPID"))

    def _properties(self, *names):
        # type: (*str) -> dict[str, str]
        """Return properties of the unit by name."""
        argv = ["systemctl", "show"]
        for name in names:
            argv += ["-p", name]
        shown = {}
        for line in self._run(argv + [self.name]).out.splitlines():
            name, _equals, value = line.partition("=")
            shown[name] = value
        return shown

    def _property(self, name):
        # type: (str) -> str
        """Return one property of the unit, or ""."""
        output = self._run(["systemctl", "show", "-p", name, self.name]).out
        _name, _equals, value = output.strip().partition("=")
        return value

    def pids(self, since):
        # type: (float) -> list[int]
        """Return the processes in the unit's control group."""
        unit = self._property("Id")
        return [pid for pid in procfs.pids() if unit in procfs.units(pid)]

    def daemon_exited(self, since):
        # type: (float) -> bool
        """Return whether the unit's PID file, written since that time, names a process that is gone.

        systemd does not watch the daemon of a forking unit until the start script returns, and InfluxDB's waits for the
        API forever.
        """
        pid_file = self._property("PIDFile")
        try:
            written = os.stat(pid_file).st_mtime
        except OSError:
            return False
        pid = procfs.read_text(pid_file).strip()
        is_from_this_start = written >= since - MTIME_SLACK
        return is_from_this_start and pid.isdigit() and not os.path.exists("/proc/" + pid)

    def enabled(self):
        # type: () -> t.Optional[bool]
        """Return whether the unit is enabled, or None for other states such as static."""
        state = self._run(["systemctl", "is-enabled", self.name]).out.strip()
        if state not in ("enabled", "disabled"):
            return None
        return state == "enabled"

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
        """Reload the unit files, and reset the unit's failures."""
        result = self._run(["systemctl", "daemon-reload"])
        if result.rc != 0:
            raise FleetError("systemctl daemon-reload failed: {0}".format(result.err.strip()))
        # systemd refuses to start a unit that crashed five times in ten seconds.
        self._run(["systemctl", "reset-failed", self.name])

    def require_executables(self):
        # type: () -> None
        """Raise FleetError if the unit starts a binary that is missing or that its user cannot execute (203/EXEC)."""
        binaries = [command[0] for command in unit_start.start_commands(self.name, self._run)]
        unusable = [path for path in binaries if os.path.isabs(path) and not os.access(path, os.X_OK)]
        forbidden = self._forbidden_executable()
        if forbidden:
            unusable.append(forbidden)
        if unusable:
            problem = "the unit {0} starts {1}, which is missing or which its user cannot execute with this package"
            raise FleetError(
                problem.format(self.name, unusable[0]),
                remedy="correct the unit or drop-in (systemctl cat {0})".format(self.name),
            )

    def _forbidden_executable(self):
        # type: () -> t.Optional[str]
        """Return the main executable if only its owner may run it, who is not the unit's user.

        InfluxDB 1.8.7 shipped such a script.
        """
        shown = self._run(["systemctl", "show", self.name, "--property", "User,ExecStart,ExecStartEx"]).out
        user_match = re.search(r"(?m)^User=(\S+)", shown)
        binary_match = re.search(r"(?m)^ExecStart=. path=(/\S+)", shown)
        if not user_match or not binary_match:
            return None
        binary = binary_match.group(1)
        # These flags stand for the prefixes "+" and "!" of a command, with which systemd does not switch to User=.
        runs_as_root = re.search(r"flags=[^;]*(privileged|no-setuid)", shown)
        if runs_as_root or not os.path.exists(binary):
            return None
        info = os.stat(binary)
        if info.st_mode & EXECUTABLE_BY_GROUP_OR_OTHERS:
            return None
        permitted_users = ("root", "0", str(info.st_uid), procfs.user_name(info.st_uid))
        return None if user_match.group(1) in permitted_users else binary

    def extend_start_timeout(self):
        # type: () -> None
        """Disable the start timeout from the next reload() on.

        systemd would otherwise kill a start that makes progress, usually after 90 s.
        """
        _write_drop_in(self._runtime_drop_ins, TIMEOUT_DROP_IN, START_LIMIT.format(NO_TIMEOUT))

    def reset_start_timeout(self, took):
        # type: (float) -> str
        """Undo extend_start_timeout(). took: the seconds that the start has taken.

        If that was more than half of the unit's timeout, add a permanent drop-in and return its path. Else return "".
        """
        self._remove_drop_in(TIMEOUT_DROP_IN)
        shown = self._properties("Type", "TimeoutStartUSec")
        timeout = _seconds(shown.get("TimeoutStartUSec", ""))
        is_too_short = timeout != NO_TIMEOUT and timeout < MIN_TIMEOUT_FACTOR * took
        if shown.get("Type") not in BLOCKING or not is_too_short:
            return ""
        path = _write_drop_in(self._persistent_drop_ins, TIMEOUT_DROP_IN, START_LIMIT.format(NEW_TIMEOUT_FACTOR * took))
        self._run(["systemctl", "daemon-reload"])
        return path

    def hold(self):
        # type: () -> None
        """Keep others from starting the service until start(), release() or the end of this process."""
        if not self._is_held:
            self._dependents.remember()
        self._is_held = True
        self._unit.block_starts()
        self._script.block()

    def protect(self, job):
        # type: (t.Any) -> None
        """Keep others from stopping or restarting the service that job starts, until stop() or release()."""
        self._unit.block_stops()
        _block_script_after(job, self._script)

    def was_interrupted(self, job):
        # type: (t.Any) -> bool
        """Return whether a stop or restart command has overtaken a start."""
        exit_code = job.poll()
        state = self.state()
        if exit_code is None:  # the start is still under way
            return False
        if state.failed or state.restarting:  # the service has crashed
            return False
        return exit_code != 0 or not state.running

    def release(self):
        # type: () -> None
        """End the hold. If the service runs, start the units that have stopped with it."""
        self._is_held = False
        self._script.release()
        self._unit.release()
        self._dependents.start()

    def run_unblocked(self, argv, limit):
        # type: (list[str], float) -> t.Optional[int]
        """Run a command that may call the init script, and return its exit code, or None after limit seconds."""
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
        path = os.path.join(self._runtime_drop_ins, name)
        if os.path.exists(path):
            os.unlink(path)
            self._run(["systemctl", "daemon-reload"])

    def stop(self):
        # type: () -> None
        """Stop the unit. A killed unit stays "failed" until the next start; resetting that would add downtime."""
        self._run_stop([])

    def _run_stop(self, options):
        # type: (list[str]) -> None
        argv = ["systemctl", "stop", self.name] + options
        if self._is_held:
            # Someone else's start command would otherwise cancel the stop.
            argv.append("--job-mode=replace-irreversibly")
        _require_stopped(self.name, self.run_unblocked(argv, STOP_LIMIT))

    def prepare_clean_stop(self, clean_stop):
        # type: (CleanStop) -> t.Callable[[], None]
        """Return the function that stops the held unit's server with SIGINT.

        Where it can, systemd sends the signal, because it stops the dependent units and runs ExecStop= first.
        """
        is_drained = self._is_drained(clean_stop)
        is_sent_by_systemd = self._leaves_signal_to_systemd(clean_stop.process.pid, is_drained)
        self._unit.allow_stops()
        if is_sent_by_systemd:
            self._unit.add_stop_settings(EXPECTED_EXIT + ["KillSignal=SIGINT"])
            # An operator's drop-in can override ours.
            is_sent_by_systemd = self._property("KillSignal") == str(int(signal.SIGINT))
        else:
            self._unit.add_stop_settings(EXPECTED_EXIT)

        def stop_through_systemd():
            # type: () -> None
            self._run_stop(["--no-block"])
            if not clean_stop.await_signal(lambda: self._property("SubState") not in BEFORE_SIGNAL, STOP_LIMIT):
                _require_stopped(self.name, None)
            clean_stop.await_exit()
            self.stop()

        def stop_directly():
            # type: () -> None
            clean_stop.interrupt()
            clean_stop.await_exit()
            self.stop()

        if is_sent_by_systemd:
            return stop_through_systemd
        if is_drained:
            return self.stop
        # They may need the server while they stop. After its exit, their stop would also be downtime.
        dependents = self._dependents.remembered()
        if dependents:
            self.run_unblocked(["systemctl", "stop", "--"] + dependents, STOP_LIMIT)
        return stop_directly

    def _stop_commands(self):
        # type: () -> list[str]
        shown = unit_files.properties(self._run(["systemctl", "show", "-p", "ExecStop", self.name]).out)
        return [" ".join(command) for command in unit_files.commands(shown, "ExecStop")]

    def _is_drained(self, clean_stop):
        # type: (CleanStop) -> bool
        """Return whether ExecStop= must run while the server serves, even if the server then gets SIGTERM.

        After a signal of ours, systemd would still run it, as downtime. Only unsaved state is worth that.
        """
        commands = self._stop_commands()
        if not commands or _only_stops(commands[0]):
            return False
        return not clean_stop.has_unsaved_state()

    def _leaves_signal_to_systemd(self, pid, is_drained):
        # type: (int, bool) -> bool
        """Return whether KillSignal= would reach only this process. Unless is_drained, it must be its first signal."""
        may_signal = any(MAY_SIGNAL.search(command) for command in self._stop_commands())
        if (may_signal and not is_drained) or self._property("KillMode") == "none":
            return False
        # Another process may ignore SIGINT, and hold up the stop.
        return self.state().pid == pid and self.pids(since=0) == [pid]

    def stop_by_script(self):
        # type: () -> None
        """Stop a daemon that the init script started outside systemd, as package scripts do."""
        generated_from = self._property("SourcePath")
        script = self._script.path if os.path.exists(self._script.path) else generated_from
        if script.startswith("/etc/init.d/"):
            self.run_unblocked([script, "stop"], STOP_LIMIT)

    def start(self):
        # type: () -> t.Any
        """End the hold, launch the start command, and return its process."""
        self._is_held = False
        self._script.release()
        self._unit.allow_starts()
        self._unit.remove_stop_settings()
        return self._launch(["systemctl", "start", self.name])

    def last_lines(self, since):
        # type: (float) -> list[str]
        """Return the service's own log lines, without systemd's."""
        argv = ["journalctl", "--no-pager", "-o", "cat", "--since", "@{0:.3f}".format(since)]
        argv.append("_SYSTEMD_UNIT=" + unit_name(self.name))
        lines = [line for line in self._run(argv).out.splitlines() if line.strip() and not line.startswith("-- ")]
        return excerpt(lines, TAIL)  # with --since, -n would be the first ones

    def adopt(self, pid):
        # type: (int) -> None
        """Move a process of ours out of the login session, which a logout may kill (KillUserProcesses).

        Best effort: busctl came with systemd 221, and logind spares processes by default.
        """
        scope = "dbfleet-swap-{0}.scope".format(pid)
        interface = ["org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"]
        method = ["StartTransientUnit", "ssa(sv)a(sa(sv))"]
        # The name, the job mode, one property (PIDs, an array of one number), and no auxiliary units.
        arguments = [scope, "fail", "1", "PIDs", "au", "1", str(pid), "0"]
        self._run(["busctl", "call"] + interface + method + arguments)


def unit_name(service):
    # type: (str) -> str
    return service if "." in service else service + ".service"


def _only_stops(command):
    # type: (str) -> bool
    return bool(ONLY_STOPS.match(command)) and not RUNS_IN_CONTAINER.search(command)


def _seconds(time_span):
    # type: (str) -> float
    """Convert a time span of systemctl show, such as "1min 30s". "infinity" gives 0."""
    return sum(float(number) * SECONDS[unit] for number, unit in TIME_SPAN_PART.findall(time_span))


def _block_script_after(job, script):
    # type: (t.Any, ScriptHold) -> None
    """Block the init script, unless the start command is still running or the script is blocked already."""
    has_job_ended = job.poll() is not None
    if has_job_ended and not script.command():
        script.block()


def _write_drop_in(directory, name, text):
    # type: (str, str, str) -> str
    links.make_dirs(directory, 0o755)
    path = os.path.join(directory, name)
    with links.create(path, 0o644) as drop_in:
        drop_in.write(text.encode("ascii"))
    return path


def systemd_state(shown):
    # type: (dict[str, str]) -> State
    """Return the state that a unit's ActiveState, SubState and MainPID describe."""
    active_state = shown.get("ActiveState", "")
    is_restarting = shown.get("SubState", "").startswith("auto-restart")
    is_running = active_state in ("active", "activating", "reloading") and not is_restarting
    return State(
        running=is_running,
        failed=active_state == "failed",
        restarting=is_restarting,
        pid=int(shown.get("MainPID") or 0),
        starting=is_running and active_state == "activating",
    )


class Sysv(object):
    """The script of /etc/init.d, or an upstart job, through service(8). The parameters are those of Systemd."""

    was_killed = False

    def __init__(self, name, launch, finish, run=run_command):
        # type: (str, t.Callable[[list[str]], t.Any], t.Callable[[t.Any, float], t.Optional[int]], t.Callable[..., Result]) -> None
        self.name = name
        self._launch = launch
        self._finish = finish
        self._run = run
        self._log_sizes_at_start = {}  # type: dict[str, int]
        is_upstart_job = os.path.exists("/etc/init/{0}.conf".format(name))
        self._script = ScriptHold("" if is_upstart_job else "/etc/init.d/" + name)
        self._is_held = False

    def _command(self, action):
        # type: (str) -> list[str]
        """Return the command for an action such as "stop". It works also while the script is blocked."""
        command = self._script.command() or ["service", self.name]
        return command + [action]

    def files(self):
        # type: () -> list[str]
        """Return the script or upstart job, and its environment files."""
        return service_info.service_files(service_info.service(self.name, "sysv", [], self._run))

    def state(self):
        # type: () -> State
        return sysv_state(self._run(self._command("status")))

    def pids(self, since):
        # type: (float) -> list[int]
        """Return the processes of a start at that time."""
        return activity.launched_since(since)

    def enabled(self):
        # type: () -> t.Optional[bool]
        """Return None: packages register a script only if it is missing, so there is nothing to undo."""
        return None  # noqa: RET501 (mypy wants the value)

    def disable(self):
        # type: () -> None
        """Do nothing, see enabled()."""

    def reload(self):
        # type: () -> None
        """Do nothing: scripts are read again each time."""

    def require_executables(self):
        # type: () -> None
        """Do nothing: what a script starts is not known."""

    def extend_start_timeout(self):
        # type: () -> None
        """Do nothing: init scripts have no start timeout."""

    def reset_start_timeout(self, took):
        # type: (float) -> str
        """Return "", because there is no timeout to raise."""
        return ""

    def hold(self):
        # type: () -> None
        """Keep others from running the script until start(), release() or the end of this process.

        An upstart job is not held.
        """
        self._is_held = True
        self._script.block()

    def protect(self, job):
        # type: (t.Any) -> None
        """Keep others from running the script once job, the start command, has ended."""
        _block_script_after(job, self._script)

    def was_interrupted(self, job):
        # type: (t.Any) -> bool
        """Return False: a script does not tell a stop from a crash."""
        return False

    def release(self):
        # type: () -> None
        self._is_held = False
        self._script.release()

    def run_unblocked(self, argv, limit):
        # type: (list[str], float) -> t.Optional[int]
        """Run a command that may call the init script, and return its exit code, or None after limit seconds."""
        self._script.release()
        code = self._finish(self._launch(argv), limit)
        if self._is_held:
            self._script.block()
        return code

    def stop(self):
        # type: () -> None
        """Stop the service. If the script then reports it as stopped, the exit code of the stop does not count."""
        code = self._finish(self._launch(self._command("stop")), STOP_LIMIT)
        if code is not None and self._script.command() and self.state().running:
            # The script may call itself, which fails while it is blocked.
            code = self.run_unblocked(["service", self.name, "stop"], STOP_LIMIT)
        if code is not None and not self.state().running:
            return
        _require_stopped(self.name, code)

    def prepare_clean_stop(self, clean_stop):
        # type: (CleanStop) -> t.Callable[[], None]
        """Return the function that stops the server with SIGINT, and then lets the script clean up."""

        def stop():
            # type: () -> None
            clean_stop.interrupt()
            clean_stop.await_exit()
            self.stop()

        return stop

    def stop_by_script(self):
        # type: () -> None
        """Do nothing: stop() already runs the script."""

    def start(self):
        # type: () -> t.Any
        """Note the sizes of the log files, end the hold, launch the start command, and return its process."""
        sizes = {}
        for path in self.files():
            for log in LOG_FILE.findall(procfs.read_text(path)):
                sizes[log] = os.path.getsize(log) if os.path.isfile(log) else 0
        self._log_sizes_at_start = sizes
        self.release()
        return self._launch(["service", self.name, "start"])

    def last_lines(self, since):
        # type: (float) -> list[str]
        """Return what was logged since start() to the files that the script names."""
        lines = []  # type: list[str]
        for path, size_at_start in sorted(self._log_sizes_at_start.items()):
            if not os.path.isfile(path):
                continue
            with open(path, "rb") as log:
                log.seek(max(size_at_start, os.path.getsize(path) - LOG_BYTES))
                lines += to_native(log.read(LOG_BYTES).decode("utf-8", "replace")).splitlines()
        return excerpt(lines, TAIL)

    def adopt(self, pid):
        # type: (int) -> None
        """Do nothing: without systemd, a process of its own session outlives the login."""


class Runit(Sysv):
    """A service that runit supervises, as Cloudant Local's. runit starts it again unless sv has stopped it. It is not held."""

    def __init__(self, name, launch, finish, run=run_command):
        # type: (str, t.Callable[[list[str]], t.Any], t.Callable[[t.Any, float], t.Optional[int]], t.Callable[..., Result]) -> None
        super(Runit, self).__init__(name, launch, finish, run)
        self._script = ScriptHold("")

    def _command(self, action):
        # type: (str) -> list[str]
        return ["sv", "-w", str(int(STOP_LIMIT)), action, service_info.RUNIT + self.name]

    def state(self):
        # type: () -> State
        pid = service_info.runit_pid(self.name, self._run) or 0
        return State(running=bool(pid), failed=False, restarting=False, pid=pid, starting=False)

    def start(self):
        # type: () -> t.Any
        return self._launch(self._command("start"))

    def adopt(self, pid):
        # type: (int) -> None
        """Move a process of ours out of the login session, if runit itself runs under systemd."""
        if os.path.isdir("/run/systemd/system"):
            Systemd(self.name, self._launch, self._finish, self._run).adopt(pid)


def sysv_state(status):
    # type: (Result) -> State
    """Return the state that the result of a status command describes. Only whether the service runs is known."""
    # For a stopped service, influxd's own script exits with 1 or 3, but upstart with 0.
    is_running = status.rc == 0 and "stop/waiting" not in status.out
    return State(running=is_running, failed=False, restarting=False, pid=0, starting=False)


def _require_stopped(name, code):
    # type: (str, t.Optional[int]) -> None
    """Raise FleetError unless a stop command has succeeded. code is None if it has not ended."""
    if code is None:
        raise FleetError("the service {0} did not stop within {1:.0f} seconds".format(name, STOP_LIMIT))
    if code != 0:
        raise FleetError("stopping the service {0} failed (exit code {1})".format(name, code))


def manager(name, launch, finish, run=run_command, systemd="/run/systemd/system"):
    # type: (str, t.Callable[[list[str]], t.Any], t.Callable[[t.Any, float], t.Optional[int]], t.Callable[..., Result], str) -> t.Any
    """Return the service manager that runs this node."""
    if service_info.is_supervised(name):
        return Runit(name, launch, finish, run)
    kind = Systemd if os.path.isdir(systemd) else Sysv
    return kind(name, launch, finish, run)

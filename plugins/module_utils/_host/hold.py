# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps others from starting or stopping a service, for no longer than this process lives.

UnitHold does so with drop-ins for a systemd unit, and ScriptHold for an init script. Each has a companion process that
ends the hold if this process is killed. Only a package manager that UnitHold was told to outlast prolongs it.

Neither stops anyone from running or killing the server's binary, or from running the script through an interpreter.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import signal
import subprocess

from .. import _annotations as t  # noqa: F401
from . import files, links, procfs
from .command import PATH

PREFIX = "dbfleet-held"

CLEAN_UP = """
trap '' HUP TERM
while [ -e "/proc/$1" ] || [ -e "$2.installer" ]; do sleep 0.2; done
rm -f "$2".*
systemctl daemon-reload
"""
"""Arguments: the holder's pid, and the common start of its files' paths."""


class UnitHold(object):
    """Drop-ins in a unit's directory below /run. If this process is killed, a companion process removes them."""

    def __init__(self, directory, reload_units):
        # type: (str, t.Callable[[], t.Any]) -> None
        self._directory = directory
        self._reload = reload_units
        self._companion = None  # type: t.Any

    def _path(self, suffix):
        # type: (str) -> str
        """Return the path of one of this process's files: DIRECTORY/dbfleet-held-PID and the suffix."""
        return os.path.join(self._directory, "{0}-{1}{2}".format(PREFIX, os.getpid(), suffix))

    def block_starts(self):
        # type: () -> None
        """Make every start a successful no-op. Masking would fail the package scripts.

        The condition is a link into /proc. So it ends with the companion, and allow_starts() adds no reload to the
        downtime.
        """
        self._add(".start.conf", "Unit", ["ConditionPathExists=!" + self._path(".alive").replace("%", "%%")])
        if not os.path.lexists(self._path(".alive")):
            os.symlink("/proc/{0}".format(self._companion.pid), self._path(".alive"))

    def outlast(self, pid):
        # type: (t.Optional[int]) -> None
        """Stay in force while the package manager with this pid runs, whose scripts survive a kill of this process.

        A pid of None cancels that.
        """
        files.remove_file(self._path(".installer"))
        if pid and self._companion:
            os.symlink("/proc/{0}".format(pid), self._path(".installer"))

    def allow_starts(self):
        # type: () -> None
        """Undo block_starts() of any process."""
        self._remove([PREFIX + "-*.alive", PREFIX + ".conf"])  # a killed swap of 0.2.0 leaves the second

    def add_stop_settings(self, settings):
        # type: (list[str]) -> None
        """Load settings of [Service] for the next stop."""
        self._add(".signal.conf", "Service", settings)

    def remove_stop_settings(self):
        # type: () -> None
        """Undo add_stop_settings(). A reload would be downtime now, so it is left to block_stops() or release()."""
        files.remove_file(self._path(".signal.conf"))

    def block_stops(self):
        # type: () -> None
        """Refuse stop and restart commands. A shutdown still stops the unit."""
        self._add(".stop.conf", "Unit", ["RefuseManualStop=yes"])

    def allow_stops(self):
        # type: () -> None
        """Undo block_stops() of any process."""
        self._remove([PREFIX + "-*.stop.conf"])

    def release(self):
        # type: () -> None
        """Remove the files of this process, and of holders that have ended."""
        paths = glob.glob(os.path.join(self._directory, PREFIX + "*"))
        holders = {os.path.basename(path).partition(".")[0] for path in paths}  # dbfleet-held-PID
        patterns = []
        for holder in holders:
            pid = holder.rpartition("-")[2]
            if pid == str(os.getpid()) or not os.path.exists("/proc/" + pid):
                patterns.append(holder + ".*")
        self._remove(patterns)
        _kill(self._companion)
        self._companion = None

    def _add(self, suffix, section, settings):
        # type: (str, str, list[str]) -> None
        """Start the companion, and add and load a drop-in. Neither happens twice."""
        if not self._companion:
            self._companion = _spawn(["sh", "-c", CLEAN_UP, PREFIX, str(os.getpid()), self._path("")])
        if os.path.exists(self._path(suffix)):
            return
        links.make_dirs(self._directory, 0o755)
        with links.create(self._path(suffix), 0o644) as drop_in:
            drop_in.write("[{0}]\n{1}\n".format(section, "\n".join(settings)).encode("ascii"))
        self._reload()

    def _remove(self, patterns):
        # type: (list[str]) -> None
        """Remove the files that match the glob patterns, and reload the units if a drop-in was among them."""
        paths = []  # type: list[str]
        for pattern in patterns:
            paths += glob.glob(os.path.join(self._directory, pattern))
        for path in paths:
            files.remove_file(path)
        if any(path.endswith(".conf") for path in paths):
            self._reload()


class ScriptHold(object):
    """Makes an init script fail without changing it: Linux does not execute a file that is open for writing (ETXTBSY).

    A companion process has it open, because a background job that this process forks would inherit the descriptor.
    """

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self._companion = None  # type: t.Any

    def block(self):
        # type: () -> None
        """Block the script, if it can be opened for writing. Repeat this after the script was replaced."""
        try:
            descriptor = os.open(self.path, os.O_WRONLY | os.O_APPEND | os.O_NONBLOCK)
        except OSError:  # there is none, or it is immutable
            return
        try:
            self.release()
            wait_for_this_process = ["tail", "--pid", str(os.getpid()), "-s", "0.2", "-f", os.devnull]
            self._companion = _spawn(wait_for_this_process, stdin=descriptor)
        finally:
            os.close(descriptor)

    def command(self):
        # type: () -> list[str]
        """Return the command that runs the script in spite of the block, or [] if it is not blocked."""
        if not self._companion:
            return []
        first_line = procfs.read_text(self.path).partition("\n")[0]
        if not first_line.startswith("#!"):
            return ["sh", self.path]
        # Like the kernel, pass all that follows the interpreter as one argument.
        interpreter = first_line[len("#!") :].strip().split(None, 1)
        return interpreter + [self.path]

    def release(self):
        # type: () -> None
        _kill(self._companion)
        self._companion = None


def _spawn(argv, stdin=None):
    # type: (list[str], t.Optional[int]) -> t.Any
    """Start a process in its own session, which a signal to this process group does not reach."""
    with open(os.devnull, "r+b") as nothing:
        # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
        return subprocess.Popen(  # pylint: disable=ansible-bad-function
            argv,
            stdin=stdin or nothing,
            stdout=nothing,
            stderr=nothing,
            cwd="/",
            env={"PATH": PATH},
            preexec_fn=os.setsid,
        )


def _kill(process):
    # type: (t.Any) -> None
    """Kill a companion with its process group, unless it is None or has ended."""
    if process and process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()

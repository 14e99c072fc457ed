# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The commands, file changes and signals by which the Cloudant Local installation acts on its host."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import io
import os
import pwd
import signal
import stat
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .. import _limits
from .._errors import FleetError
from .._host import copies, execution, links, procfs
from .._host.command import Result, run_command
from .._host.files import ownership, remove_file, restore_owner, sync_path, write_file
from .._host.job import Log, finish, launch, wait_until
from .._host.store import read_json, write_json
from .._packages import installed

UNPACKED = 3
"""A copy of the installer and its content, in multiples of its size."""
PAUSE = 0.5
"""Seconds between two checks whether processes have ended."""
SIGNAL_TIMEOUT = 10
"""Seconds that processes get to end after each signal."""
ELF_MAGIC = b"\x7fELF"

Owner = collections.namedtuple("Owner", ["uid", "gid", "mode"])
PRIVATE = Owner(uid=-1, gid=-1, mode=0o600)
"""A file that only its creator, root, can read."""


class Host(object):
    """timeout is in seconds per command. root prefixes paths, for tests."""

    def __init__(self, state_dir, timeout, root="", query=run_command, sleep=time.sleep, proc="/proc"):
        # type: (str, int, str, t.Callable[..., Result], t.Callable[[float], t.Any], str) -> None
        self.query = query
        self.sleep = sleep
        self.log = Log(os.path.join(state_dir, "installer.log"))
        self._running_path = os.path.join(state_dir, "installer.running")
        self._timeout = timeout
        self._root = root
        self._proc = proc

    # Inspecting

    def path(self, path):
        # type: (str) -> str
        """Return an absolute path below root."""
        return self._root + path

    def package(self, name):
        # type: (str) -> dict[str, t.Any]
        return installed.package(name, self.query, self._root)

    def hostname(self):
        # type: () -> str
        """Return the name that CAST gives to the node."""
        return self.query(["hostname", "-f"]).out.strip()

    def processes(self, user):
        # type: (str) -> list[int]
        """List a user's processes by real or effective id, without zombies. An unknown user has none."""
        try:
            uid = pwd.getpwnam(user).pw_uid
        except KeyError:
            return []
        return procfs.of_user(uid, self._proc)

    # Changing

    def execute(self, argv):
        # type: (list[str]) -> Result
        """Run and log a command in its own session, so that it survives a lost SSH connection."""
        os.close(os.open(self.log.path, os.O_WRONLY | os.O_CREAT, 0o600))  # creates the log as a private file
        log_start = self.log.position()
        with execution.self_extracting(argv) as command:
            process = launch(["setsid"] + command, self.log.path)
            # After an interruption, wait_for_former() recognizes the process by its id and its start time.
            started = procfs.process(process.pid)
            start_ticks = started.ticks if started else 0
            write_json(self._running_path, {"pid": process.pid, "ticks": start_ticks, "command": argv})
            code = finish(process, self._timeout)
            if code is None:
                raise _still_running(" ".join(argv), self._timeout)
        os.unlink(self._running_path)
        return Result(code, self.log.text(log_start), "")

    def wait_for_former(self):
        # type: () -> None
        """Wait for a command that an interrupted call left running."""
        record = read_json(self._running_path)
        process = procfs.Process(record.get("pid", 0), record.get("ticks"), 0.0, False)
        has_ended = wait_until(lambda: not procfs.alive(process), self._timeout, self.sleep, PAUSE)
        if not has_ended:
            raise _still_running(" ".join(record["command"]), self._timeout)

    def keep(self, paths, dest):
        # type: (list[str], str) -> None
        """Back up the regular files below the paths into a directory."""
        copies.keep(paths, dest)

    def write(self, path, content, owner=None):
        # type: (str, t.Any, t.Optional[Owner]) -> None
        """Replace a file in one step. Without an owner, only root can read it."""
        path = links.resolve(path)
        self._make_directory(os.path.dirname(path))
        write_file(io.BytesIO(to_bytes(content)), path, owner or PRIVATE)
        sync_path(os.path.dirname(path))

    def link(self, target, path):
        # type: (str, str) -> None
        self._make_directory(os.path.dirname(path))
        with links.inside(path) as safe:
            os.symlink(target, safe)

    def rename(self, path, dest):
        # type: (str, str) -> None
        links.rename(path, dest)

    def remove(self, path):
        # type: (str) -> None
        remove_file(path)

    def make_executable(self, path):
        # type: (str) -> None
        os.chmod(path, stat.S_IMODE(os.stat(path).st_mode) | stat.S_IXUSR)

    def signal(self, pid, number):
        # type: (int, int) -> None
        """Send a signal to a process, unless it has ended."""
        try:
            os.kill(pid, number)
        except OSError as error:
            if error.errno != errno.ESRCH:
                raise

    def end(self, user):
        # type: (str) -> list[int]
        """Send SIGTERM to a user's processes, then SIGKILL after SIGNAL_TIMEOUT. Return the survivors."""
        for number in (signal.SIGTERM, signal.SIGKILL):
            for pid in self.processes(user):
                self.signal(pid, number)
            if wait_until(lambda: not self.processes(user), SIGNAL_TIMEOUT, self.sleep, PAUSE):
                return []
        return self.processes(user)

    def _make_directory(self, path):
        # type: (str) -> None
        """Create a directory with its parent's owner and mode."""
        if os.path.isdir(path):
            return
        parent = os.path.dirname(path)
        self._make_directory(parent)
        links.make_dirs(path, 0o700)
        restore_owner(dict(ownership(parent), path=path, below=False))


def read(path):
    # type: (str) -> str
    """Return the text of a UTF-8 file. Other encodings could not be written back unchanged."""
    content = _limits.CONFIGURATION.read(path)
    try:
        content.decode("utf-8")
    except UnicodeDecodeError:
        raise FleetError("{0} is not UTF-8".format(path), "text in UTF-8", "convert it, with iconv", reason="config")
    return to_native(content)


def owner_of(path):
    # type: (str) -> Owner
    status = os.stat(path)
    return Owner(status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode))


def check_installer(path):
    # type: (str) -> None
    """Fail unless the file can be executed."""
    if not os.path.isfile(path):
        raise FleetError(
            "There is no file {0}".format(path), "the vendor's installer", "copy it to the node", reason="installer"
        )
    with io.open(path, "rb") as stream:
        start = stream.read(len(ELF_MAGIC))
    if not start.startswith((b"#!", ELF_MAGIC)):
        raise FleetError(
            "{0} is not an executable".format(path),
            "the vendor's installer, which begins with #! or is an ELF file",
            "copy the installer to the node again, and not the page or the archive around it",
            reason="installer",
        )
    # Where nothing can be executed, the installer is copied or unpacked elsewhere.
    if execution.is_noexec(path) or execution.is_noexec(execution.TEMPORARY):
        execution.require_space(path, UNPACKED)


def _still_running(command, limit):
    # type: (str, int) -> FleetError
    return FleetError(
        "{0} has not ended in {1} s; it is still running".format(command, limit),
        "an end within timeout",
        "wait for it to exit, or kill it",
        reason="busy",
    )

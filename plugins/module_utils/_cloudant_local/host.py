# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Atomic host operations for the Cloudant Local installation."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import io
import os
import pwd
import signal
import stat
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _limits
from .._errors import FleetError
from .._host import copies, execution, links, procfs
from .._host.command import Result, run_command
from .._host.files import ownership, remove_file, restore_owner, sync_path, write_file
from .._host.job import Log, finish, launch, wait_until
from .._host.store import read_json, write_json
from .._packages import installed

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Owner = Tuple[int, int, int]
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNPACKED = 3
"""A copy of the installer and its content, in multiples of its size."""
PAUSE = 0.5


class Host(object):
    """timeout is in seconds per command. root prefixes paths, for tests."""

    def __init__(self, state_dir, timeout, root="", query=run_command, sleep=time.sleep, proc="/proc"):
        # type: (str, int, str, Callable[..., Result], Callable[[float], Any], str) -> None
        self.query = query
        self.sleep = sleep
        self.log = Log(os.path.join(state_dir, "installer.log"))
        self._running = os.path.join(state_dir, "installer.running")
        self._timeout = timeout
        self._root = root
        self._proc = proc

    # Looking

    def path(self, path):
        # type: (str) -> str
        return self._root + path

    def package(self, name):
        # type: (str) -> Dict[str, Any]
        return installed.package(name, self.query, self._root)

    def hostname(self):
        # type: () -> str
        """Return the name that CAST gives to the node."""
        return self.query(["hostname", "-f"]).out.strip()

    def processes(self, user):
        # type: (str) -> List[int]
        """List a user's processes by real or effective id, without zombies. An unknown user has none."""
        try:
            uid = pwd.getpwnam(user).pw_uid
        except KeyError:
            return []
        return procfs.of_user(uid, self._proc)

    # Changing

    def execute(self, argv):
        # type: (List[str]) -> Result
        """Run and log a command in its own session, so that it survives a lost SSH connection."""
        os.close(os.open(self.log.path, os.O_WRONLY | os.O_CREAT, 0o600))
        position = self.log.position()
        with execution.self_extracting(argv) as command:
            process = launch(["setsid"] + command, self.log.path)
            started = procfs.process(process.pid)
            write_json(self._running, {"pid": process.pid, "ticks": started.ticks if started else 0, "command": argv})
            code = finish(process, self._timeout)
            if code is None:
                raise _still_running(" ".join(argv), self._timeout)
        os.unlink(self._running)
        return Result(code, self.log.text(position), "")

    def wait_for_former(self):
        # type: () -> None
        """Wait for a command that an interrupted call left running."""
        found = read_json(self._running)
        process = procfs.Process(found.get("pid", 0), found.get("ticks"), 0.0, False)
        if not wait_until(lambda: not procfs.alive(process), self._timeout, self.sleep, PAUSE):
            raise _still_running(" ".join(found["command"]), self._timeout)

    def keep(self, paths, dest):
        # type: (List[str], str) -> None
        copies.keep(paths, dest)

    def write(self, path, content, owner=None):
        # type: (str, Any, Optional[Owner]) -> None
        """Replace a file in one step. owner: uid, gid and mode; without it only root can read the file."""
        path = links.resolve(path)
        self._make_directory(os.path.dirname(path))
        write_file(io.BytesIO(to_bytes(content)), path, owner or (-1, -1, 0o600))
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
        os.chmod(path, stat.S_IMODE(os.stat(path).st_mode) | 0o100)

    def signal(self, pid, number):
        # type: (int, int) -> None
        try:
            os.kill(pid, number)
        except OSError as error:
            if error.errno != errno.ESRCH:
                raise

    def end(self, user):
        # type: (str) -> List[int]
        """Send SIGTERM to a user's processes, then SIGKILL after ten seconds. Return the survivors."""
        for number in (signal.SIGTERM, signal.SIGKILL):
            for pid in self.processes(user):
                self.signal(pid, number)
            if wait_until(lambda: not self.processes(user), 10, self.sleep, PAUSE):
                return []
        return self.processes(user)

    def _make_directory(self, path):
        # type: (str) -> None
        """Create a directory with its parent's owner and mode."""
        if not os.path.isdir(path):
            self._make_directory(os.path.dirname(path))
            links.make_dirs(path, 0o700)
            restore_owner(dict(ownership(os.path.dirname(path)), path=path, below=False))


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
    found = os.stat(path)
    return found.st_uid, found.st_gid, stat.S_IMODE(found.st_mode)


def check_installer(path):
    # type: (str) -> None
    """Fail unless the file can be executed."""
    if not os.path.isfile(path):
        raise FleetError(
            "There is no file {0}".format(path), "the vendor's installer", "copy it to the node", reason="installer"
        )
    with io.open(path, "rb") as stream:
        start = stream.read(4)
    if not (start.startswith(b"#!") or start == b"\x7fELF"):
        raise FleetError(
            "{0} is not an executable".format(path),
            "the vendor's installer, which begins with #! or is an ELF file",
            "copy the installer to the node again, and not the page or the archive around it",
            reason="installer",
        )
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

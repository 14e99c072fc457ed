# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs commands on a node. Callers take the runner as a parameter, so that tests can replace it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import os
import signal
import subprocess
import threading
import time

from .. import _annotations as t  # noqa: F401
from . import procfs
from .activity import SAMPLE_PAUSE, io_mebibytes, process_tree
from .progress import Deadline

Result = collections.namedtuple("Result", ["rc", "out", "err"])
"""rc: exit code, 127 if the binary does not exist; out, err: text."""

TIMED_OUT = 124
"""The exit code of timeout(1)."""
NOT_FOUND = 127
KILL_AFTER_SECONDS = 10
"""The time that a command gets to end after SIGTERM."""
REPOSITORY_STALL_SECONDS = 300
"""How long a package manager may make no progress. yum and dnf would wait for their locks forever."""

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
PROXIES = [
    "http_proxy",
    "HTTP_PROXY",
    "https_proxy",
    "HTTPS_PROXY",
    "ftp_proxy",
    "FTP_PROXY",
    "all_proxy",
    "ALL_PROXY",
    "no_proxy",
    "NO_PROXY",
]


def run_with_proxies(argv):
    # type: (list[str]) -> Result
    """Run a package manager, which may need the node's proxy settings to reach its repositories."""
    proxies = {name: os.environ[name] for name in PROXIES if name in os.environ}
    return run_command(argv, proxies, stall_timeout=REPOSITORY_STALL_SECONDS)


def run_command(argv, environ=None, data=None, account=None, stall_timeout=None):
    # type: (list[str], t.Optional[dict[str, str]], t.Optional[str], t.Any, t.Optional[float]) -> Result
    """Run argv without a shell, in the C locale, with a clean environment plus environ. data is its standard input.

    account is the Account to run as. After stall_timeout seconds without I/O, the command is terminated and the exit
    code is TIMED_OUT.
    """
    # The caller's INFLUXDB_* variables would change the defaults that influxd prints.
    env = {"PATH": PATH, "LC_ALL": "C", "HOME": os.path.expanduser("~"), "DEBIAN_FRONTEND": "noninteractive"}
    env.update(environ or {})
    try:
        with open(os.devnull, "rb") as nothing:
            # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
            process = subprocess.Popen(  # pylint: disable=ansible-bad-function
                argv,
                stdin=nothing if data is None else subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                env=env,
                close_fds=True,
                preexec_fn=account.switch if account else None,
            )
            with _watchdog(process, stall_timeout) as stalled:
                out, err = process.communicate(None if data is None else data.encode("utf-8"))
    except OSError as error:
        return Result(NOT_FOUND, "", "{0}: {1}".format(argv[0], error.strerror))
    exit_code = TIMED_OUT if stalled.is_set() else process.returncode
    return Result(exit_code, out.decode("utf-8", "replace"), err.decode("utf-8", "replace"))


@contextlib.contextmanager
def _watchdog(process, stall_timeout):
    # type: (t.Any, t.Optional[float]) -> t.Iterator[threading.Event]
    """Yield an event that is set if the process was terminated for lack of progress."""
    stalled = threading.Event()
    ended = threading.Event()

    def watch(deadline):
        # type: (Deadline) -> None
        pause = min(SAMPLE_PAUSE, deadline.seconds / 3)
        while not ended.wait(pause):
            deadline.observe(io_mebibytes(process.pid))
            if not deadline.left():
                stalled.set()
                _end_tree(process.pid, ended)
                return

    if stall_timeout is not None:
        threading.Thread(target=watch, args=(Deadline(stall_timeout, time.time),)).start()
    try:
        yield stalled
    finally:
        ended.set()


def _end_tree(pid, ended):
    # type: (int, threading.Event) -> None
    """Terminate a command and its descendants, and kill those that remain. ended is set when its output is closed."""
    # A wrapper may not pass signals on, as timeout(1) of uutils with a limit of 0 (uutils/coreutils#10234).
    members = []  # type: list[procfs.Process]
    for number in (signal.SIGTERM, signal.SIGKILL):
        for member_pid in process_tree(pid):
            member = procfs.process(member_pid)
            if member:
                members.append(member)
        for member in members:
            procfs.send_signal(member, number)
        if ended.wait(KILL_AFTER_SECONDS):
            return

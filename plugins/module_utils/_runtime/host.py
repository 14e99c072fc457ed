# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The runtime of a server that is installed on the host: its processes, accounts, paths, network and programs."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import fcntl
import functools
import os
import pwd
import resource
import shutil
import subprocess

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs, service_info, unit_environment
from .._host.account import Account, account_for, unit_groups
from .._host.command import KILL_AFTER_SECONDS, run_command
from .._host.start_needs import bind_error
from .._limits import CONFIGURATION
from .layout import Layout

THREAD_STACK = 1 << 20
"""Stacks count in full against RLIMIT_DATA, and Go uses little of the usual 8 MiB."""
OPEN_FILES = 65536
"""The limit in InfluxDB's unit."""


class Limits(object):
    """The time after which an orphaned test server ends, and its bytes of memory. 0 is no limit.

    rlimits: resources with a soft and a hard limit, for a server on the host. Neither can exceed the hard limit that it
    would have otherwise.
    """

    def __init__(self, seconds, memory, rlimits=()):
        # type: (int, int, t.Sequence[tuple[int, float, float]]) -> None
        self.seconds = seconds
        self.memory = memory
        self.rlimits = rlimits


class Host(object):
    """The interface of every runtime, as a host without containers has it. All paths are the host's."""

    def __init__(self):
        # type: () -> None
        self.layout = Layout()
        self.selection = {}  # type: dict[str, t.Any]

    def processes(self, program):
        # type: (str) -> list[dict[str, t.Any]]
        """Return the processes of a program in this runtime, as procfs.find() describes them."""
        return procfs.find(program)

    def descriptors(self, pid):
        # type: (t.Any) -> dict[str, str]
        """Return the target of each descriptor of a process; none if it has exited."""
        targets = procfs.try_inspect(pid, "fd", procfs.descriptors) or {}
        return {descriptor: self._host_path_of(pid, path) for descriptor, path in targets.items()}

    def open_files(self, pid, proc="/proc"):
        # type: (int, str) -> list[str]
        """Return the files that a process has open or mapped. Raises EnvironmentError if it has exited."""
        return [self._host_path_of(pid, path) for path in procfs.open_files(pid, proc)]

    def _host_path_of(self, pid, path):
        # type: (int, str) -> str
        """Return the host's path for a path as a process sees it."""
        return path

    def service(self, name):
        # type: (str) -> dict[str, t.Any]
        """Describe the server's service, in the form of service_info.service()."""
        return service_info.service(name, service_info.init_system(run_command), [], run_command)

    def next_variables(self, service, files):
        # type: (str, list[str]) -> dict[str, str]
        """Return the environment of the server's next start. Without systemd, only the files count."""
        return unit_environment.at_next_start(service, run_command, files=files)

    def config_file(self, detected):
        # type: (str) -> str
        """Return the configuration file of the InfluxDB 1.x that runs now. detected: that from before the change."""
        return detected

    def output(self, since):
        # type: (float) -> t.Optional[list[str]]
        """Return the server's last lines of output, or None if the runtime does not keep them."""
        return None  # noqa: RET501 (mypy wants the value)

    @contextlib.contextmanager
    def network(self):
        # type: () -> t.Iterator[None]
        """Sockets that this thread creates in the context belong to the server's network."""
        yield

    def bind_error(self, host):
        # type: (str) -> str
        """Return why the server's next start cannot listen on an address, or ""."""
        return bind_error(host)

    def account(self, program, service):
        # type: (str, dict[str, t.Any]) -> t.Any
        """Return an object whose run() runs a command as the server's user."""
        return account_for(program, service)

    def tool(self, directory):
        # type: (str) -> t.Callable[..., t.Any]
        """Return a function like run_command() for the installed programs, which may write to a directory."""
        return run_command

    def live_path(self, path):
        # type: (str) -> str
        """Return where the host reaches the server's own file, given a result of layout.host_path()."""
        return path

    def launcher(self, program, user, service):
        # type: (str, str, t.Optional[str]) -> t.Any
        """Return the Launcher for an installed program, or for a result of program_of()."""
        return Launcher(program, user, service)

    def program_of(self, package, unpack):
        # type: (str, t.Callable[[], str]) -> str
        """Return a staged version's program. unpack() returns its path after unpacking the package."""
        return unpack()

    def packaged_text(self, package, path, unpack):
        # type: (str, str, t.Callable[[str, str], None]) -> str
        """Return a file as a staged version has it. unpack(package, directory) is the package format's."""
        directory = package + ".unpacked"
        try:
            unpack(package, directory)
            if not os.path.exists(directory + path):
                return ""
            CONFIGURATION.check(path, os.path.getsize(directory + path))
            return procfs.read(directory + path)
        finally:
            shutil.rmtree(directory, ignore_errors=True)


class Launcher(object):
    """Runs a version's program as the server's user, with a directory of its own."""

    successor = None  # type: t.Any
    """For a staged image, how its entry point starts the server. A package leaves that to the service."""

    def __init__(self, program, user, service):
        # type: (str, str, t.Optional[str]) -> None
        try:
            entry = pwd.getpwnam(user)
        except KeyError:
            raise FleetError("There is no user {0} on this node".format(user), "the user of the service")
        self.account = Account(entry.pw_uid, entry.pw_gid, unit_groups(service))
        # A relative path works even if the user cannot traverse the binary's parents.
        self.command = "./" + os.path.basename(program)
        self._program = program

    def switch(self):
        # type: () -> None
        """Prepare a child process to run the command, as an Account does."""
        os.chdir(os.path.dirname(self._program))
        self.account.switch()

    def sees(self, path):
        # type: (str) -> bool
        """Return whether the program must read a configuration file in its place, and not a copy."""
        return False

    @contextlib.contextmanager
    def handed_over(self, directory):
        # type: (str) -> t.Iterator[str]
        """Yield the path at which a program that starts now can use a directory. Only root may enter its parents."""
        descriptor = os.open(directory, os.O_RDONLY)
        fcntl.fcntl(descriptor, fcntl.F_SETFD, 0)  # the program inherits it
        yield "/proc/self/fd/{0}".format(descriptor)
        os.close(descriptor)

    def run(self, directory, argv, environ=None):
        # type: (str, list[str], t.Optional[dict[str, str]]) -> t.Any
        """Run a command to its end, and return the result. Only a container needs to know the directory."""
        return run_command(argv, environ, account=self)

    def start(self, directory, argv, environ, output, limits):
        # type: (str, list[str], dict[str, str], t.Any, Limits) -> t.Any
        """Start a command within some limits, and return its Popen. output: an open file."""
        if limits.seconds:
            argv = ["timeout", "-k", str(KILL_AFTER_SECONDS), str(limits.seconds)] + argv
        with open(os.devnull, "rb") as nothing:
            return subprocess.Popen(  # pylint: disable=ansible-bad-function
                argv,
                stdin=nothing,
                stdout=output,
                stderr=output,
                env=environ,
                close_fds=False,
                preexec_fn=functools.partial(self._prepare, limits),
            )

    def _prepare(self, limits):
        # type: (Limits) -> None
        """Give a child process its user and its limits."""
        if limits.memory:
            self._confine(limits.memory)
        else:
            self.switch()
        for kind, soft, hard in limits.rlimits:
            _set_limit(kind, soft, hard)

    def _confine(self, memory):
        # type: (int) -> None
        """Switch a child process to its user, with a limit of its memory, and as the OOM killer's first choice."""
        with open("/proc/self/oom_score_adj", "w") as score:
            score.write("1000")
        _raise_open_files_limit()
        self.switch()
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        resource.setrlimit(resource.RLIMIT_STACK, (THREAD_STACK, THREAD_STACK))
        resource.setrlimit(resource.RLIMIT_DATA, (memory, memory))


def _set_limit(kind, soft, hard):
    # type: (int, float, float) -> None
    """Set a resource limit of this process, but not above its present hard limit. hard may be float("inf")."""
    _present_soft, present_hard = resource.getrlimit(kind)
    if present_hard != resource.RLIM_INFINITY:
        soft = min(soft, present_hard)
        hard = min(hard, present_hard)
    if hard == float("inf"):
        hard = resource.RLIM_INFINITY
    resource.setrlimit(kind, (int(soft), int(hard)))


def _raise_open_files_limit():
    # type: () -> None
    """Let this process open as many files as its hard limit allows, and at least OPEN_FILES if that is permitted."""
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = max(hard, OPEN_FILES)
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, wanted))
    except ValueError:  # a container may not raise its hard limit
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))

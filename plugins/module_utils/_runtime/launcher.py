# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs an image's programs in temporary containers, which have the server's network, and its mounts read-only.

Of the host's files, a program can write only to the directory that its caller names. The entry point does not run: it
may change owners, or set up a server. Commands and their environment go through the standard input of a shell, so that
no command line and no description has a secret. Only prefix() leaves the command to its caller.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import re
import signal
import stat
import subprocess
import tempfile
import uuid

from ansible.module_utils.common.text.converters import to_bytes, to_text

from .. import _annotations as t  # noqa: F401
from .._host import files, links, procfs
from .._host.account import Account
from .._host.activity import io_mebibytes
from .._host.command import TIMED_OUT, Result
from .._host.job import finish, monotonic, wait_until
from .._host.progress import Deadline
from . import view
from .engine import (
    Engine,  # noqa: F401
    quoted,
)
from .host import THREAD_STACK, Limits
from .layout import is_below

ENDING = ".image"
"""Ends the name of the record that stands for a staged image."""
MARK = "DBFLEET_TEST"
"""The label of our own containers, and the variable by which the process of a supervised command is found."""
TEMPORARY = [
    "run",
    "--rm",
    "--interactive",
    "--no-healthcheck",
    "--log-driver=none",
    "--label=" + MARK,
    "--entrypoint=sh",
]
SUPERVISED = "{{ exec 3<&0; ({0}) & child=$!; (read line <&3; kill -9 $child) & wait $child; exit; }}\n"
"""Ends the command when the input closes, and so also if its caller is killed."""
KILLED = 128 + signal.SIGKILL
"""The exit code that a shell or an engine reports for a process that was killed."""
START_SECONDS = 600
_SHELL_NAME = re.compile(r"[A-Za-z_]\w*\Z")


def script(argv, environ):
    # type: (list[str], dict[str, str]) -> str
    """Return a shell script that runs a command with some variables. A name that no shell takes is left out."""
    text = ""
    for name in sorted(environ):
        if _SHELL_NAME.match(name) and name != "PATH":
            text += "export {0}={1}\n".format(name, quoted(environ[name]))
    program = os.path.basename(argv[0])  # the image's own PATH finds it
    return text + "exec {0} </dev/null\n".format(quoted(program, *argv[1:]))


class ImageLauncher(object):
    """A host.Launcher for an image.

    container: the runtime. image: a record with an account and perhaps an id; both default to those of the server.
    has_own_files: the program also gets the configuration files that only the server's container has, or has edited.
    """

    def __init__(self, container, image=None, successor=None, has_network=True, has_own_files=False):
        # type: (t.Any, t.Optional[dict[str, t.Any]], t.Any, bool, bool) -> None
        self._has_own_files = has_own_files
        self._container = container
        self._has_network = has_network
        self.successor = successor
        self.command = container.selection["program"]
        described, current_image = container.described()
        if image:
            self._image_id = image.get("id") or current_image["Id"]
            uid, gid = image["account"]
        else:
            self._image_id = _usable_image(container, current_image["Id"])
            uid, gid = container.invocation()["account"]
        self.account = Account(uid, gid, described["HostConfig"].get("GroupAdd") or [])

    def sees(self, path):
        # type: (str) -> bool
        """Return whether the program must read a configuration file in its place: one in the view or in a mount."""
        # A file that is not mounted then is this image's, and a mounted one must be readable for its user.
        layout = self._container.layout
        real_path = os.path.realpath(path)
        return is_below(real_path, layout.root) or bool(layout.mount_of(real_path))

    @contextlib.contextmanager
    def handed_over(self, directory):
        # type: (str) -> t.Iterator[str]
        """Give a directory to the program's user, and yield the path at which the program finds it."""
        uid = self.account.uid
        gid = self.account.gid
        for path in links.tree(os.path.realpath(directory)):
            info = os.lstat(path)
            if stat.S_ISDIR(info.st_mode) or info.st_nlink == 1:
                os.lchown(path, uid, gid)
                continue
            # A hard link shares its owner with the live file, so it stays as it is, or is replaced by a copy.
            is_readable = uid in (0, info.st_uid) or info.st_mode & stat.S_IROTH
            if not is_readable:
                files.replace_file(path, path, uid, gid, stat.S_IMODE(info.st_mode), info.st_mtime)
        yield os.path.realpath(directory)

    def _network_mode(self):
        # type: () -> str
        """Return the mode in which a temporary container shares the server's network; none if the server is down."""
        server = self._container.server()
        if not server or not self._has_network:
            return "none"
        if self._container.engine.name == "docker":
            return "container:" + str(self._container.name)
        if procfs.try_inspect(server.pid, "ns/net", os.readlink) == os.readlink("/proc/self/ns/net"):
            # Given the path of the host's namespace, Podman would try to set the host's sysctls.
            return "host"
        # Podman would refuse to remove a container that another one names.
        return "ns:/proc/{0}/ns/net".format(server.pid)

    def _volumes(self, directory):
        # type: (str) -> list[str]
        """Return the server's mounts and secrets as read-only volumes, and a directory, if any, as a writable one."""
        layout = self._container.layout
        volumes = []
        for mount in layout.mounts:
            if os.path.exists(mount["source"]):
                volumes.append(mount["source"] + ":" + mount["target"] + ":ro")
        for path in view.copies(layout.root):
            if self._has_own_files or is_below(path, view.SECRETS):
                volumes.append(layout.root + path + ":" + path + ":ro")
        if directory:
            for target in sorted({directory, os.path.realpath(directory)}):
                volumes.append(directory + ":" + target + ":rw")
        return volumes

    def _options(self, directory):
        # type: (str) -> list[str]
        """Return the engine's arguments for a temporary container, up to the image."""
        volumes = self._volumes(directory)
        options = TEMPORARY + [
            "--network=" + self._network_mode(),
            "--user={0}:{1}".format(self.account.uid, self.account.gid),
            "--oom-score-adj=1000",
            "--security-opt=label=disable",  # relabelling would take the mounts from the server
        ]
        options += ["--group-add={0}".format(group) for group in self.account.groups]
        options += ["--volume=" + volume for volume in volumes]
        return options

    def _with_server_paths(self, argv):
        # type: (list[str]) -> list[str]
        """Return a command with the container's paths in place of the host's."""
        return [self._container.layout.server_path(word) for word in argv]

    def prefix(self):
        # type: () -> list[str]
        """Return the words before a command that needs no input and no network."""
        arguments = [word for word in self._options("") if not word.startswith(("--interactive", "--network"))]
        arguments += ["--network=none", self._image_id, "-c", 'exec "$@"', "sh"]
        return list(self._container.engine.command(arguments))

    def run(self, directory, argv, environ=None):
        # type: (str, list[str], t.Optional[dict[str, str]]) -> t.Any
        """Run a command to its end, and return the result. directory: the writable one, or ""."""
        arguments = self._options(directory) + [self._image_id]
        text = script(self._with_server_paths(argv), environ or {})
        return self._container.engine.attempt(arguments, data=text)

    def start(self, directory, argv, environ, output, limits):
        # type: (str, list[str], dict[str, str], t.Any, Limits) -> Process
        """Start a command that ends with this process at the latest. Of the limits, only the memory applies."""
        argv = self._with_server_paths(argv)
        arguments = self._options(directory) + [self._image_id]
        return start_supervised(self._container.engine, arguments, argv, environ, output, limits.memory)

    def run_tool(self, directory, argv, stall_timeout=None):
        # type: (str, list[str], t.Optional[float]) -> Result
        """Run a command that begins with timeout -k SECONDS SECONDS. The result has all of its output in err.

        The second number limits the total time. If it is 0, stall_timeout limits the time without I/O.
        """
        # Not every image has timeout(1), so the limit is applied here.
        total_seconds = int(argv[3])
        command = argv[4:]
        deadline = Deadline(stall_timeout or total_seconds, monotonic, total_seconds or None)
        with tempfile.TemporaryFile() as output:
            process = self.start(directory, command, {}, output, Limits(seconds=0, memory=0))
            while finish(process, 1) is None and deadline.left():
                deadline.observe(io_mebibytes(process.pid))
            code = process.poll()
            process.kill()
            process.wait()
            output.seek(0)
            return Result(TIMED_OUT if code is None else code, "", to_text(output.read()))


def _usable_image(container, current_id):
    # type: (t.Any, str) -> str
    """Return the id of the server's image, or of a staged one if the server is down and its image is gone."""
    if container.server():
        return current_id
    # After a prune, another version must read the settings.
    staged_ids = [record["id"] for record in container.staged()]
    for image_id in [current_id] + staged_ids:
        if container.engine.inspect("image", image_id):
            return image_id
    return current_id


def start_supervised(engine, arguments, argv, environ, output, memory=0):
    # type: (Engine, list[str], list[str], dict[str, str], t.Any, int) -> Process
    """Start a command in a temporary container, so that it ends with this process at the latest.

    arguments: those of the engine for the container. memory: the limit in bytes, or 0 for none.
    """
    mark = uuid.uuid4().hex
    text = "ulimit -n $(ulimit -Hn); ulimit -c 0\n"
    if memory:
        text += "ulimit -s {0}; ulimit -d {1}\n".format(THREAD_STACK // 1024, memory // 1024)
    client = subprocess.Popen(  # pylint: disable=ansible-bad-function
        engine.command(arguments), bufsize=0, stdin=subprocess.PIPE, stdout=output, stderr=output, env={}
    )
    marked_environ = dict(environ)
    marked_environ[MARK] = mark
    text += script(argv, marked_environ)
    return Process(client, SUPERVISED.format(text), mark)


class Process(object):
    """Like Popen, for the command in a temporary container.

    client: the Popen of the engine's client, which gets text as its input. mark: a text in the command's environment.
    pid is the command's on the host, or the client's if the command was not seen.
    """

    def __init__(self, client, text, mark):
        # type: (t.Any, str, str) -> None
        self._client = client
        self.wait = client.wait
        client.stdin.write(to_bytes(text))
        self.pid = wait_until(lambda: self._find_pid(mark), START_SECONDS) or client.pid
        self._process = procfs.process(self.pid)

    def _find_pid(self, mark):
        # type: (str) -> int
        """Return the marked process; 0 if it has not started yet; or the client's pid if that has exited."""
        if self.poll() is not None:
            return self._client.pid
        for pid in procfs.pids():
            if mark in procfs.read_text("/proc/{0}/environ".format(pid)):
                return pid
        return 0

    def poll(self):
        # type: () -> t.Optional[int]
        code = self._client.poll()
        return -signal.SIGKILL if code == KILLED else code

    returncode = property(poll)

    def kill(self):
        # type: () -> None
        # Closing the input is not enough, because a forked worker may have it open too.
        if self._process and procfs.alive(self._process):
            os.kill(self.pid, signal.SIGKILL)
        self._client.stdin.close()

    terminate = kill

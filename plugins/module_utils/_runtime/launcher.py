# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs an image's programs in temporary containers, which have the server's network, and its mounts read-only.

The entry point does not run: it may change owners, or set up a server. Commands and their environment go through the standard input of
a shell, so that no command line and no description has a secret.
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

from .._host import files, links, procfs
from .._host.account import Account
from .._host.activity import io_mebibytes
from .._host.command import TIMED_OUT, Result
from .._host.job import finish, monotonic, wait_until
from .._host.progress import Deadline
from . import view
from .host import THREAD_STACK, Limits
from .layout import is_below

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ENDING = ".image"
"""Of the file that stands for a staged image."""
MARK = "DBFLEET_TEST"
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


def script(argv, environ):
    # type: (List[str], Dict[str, str]) -> str
    """The image's PATH finds the program."""
    names = sorted(name for name in environ if re.match(r"[A-Za-z_]\w*\Z", name) and name != "PATH")
    lines = ["export {0}={1}\n".format(name, _quote(environ[name])) for name in names]
    return "".join(lines) + "exec {0} </dev/null\n".format(
        " ".join(map(_quote, [os.path.basename(argv[0])] + argv[1:]))
    )


def _quote(word):
    # type: (str) -> str
    return "'" + word.replace("'", "'\\''") + "'"


class ImageLauncher(object):
    """See host.Launcher. image: id and account, by default those of the server."""

    def __init__(self, container, image=None, successor=None):
        # type: (Any, Optional[Dict[str, Any]], Any) -> None
        self._container = container
        self._described, current = container.described()
        self._image = (image or {}).get("id") or current["Id"]
        self.successor = successor
        if not (image or container.server()):  # after a prune, another version must read the settings
            known = [self._image] + [one["id"] for one in container.staged()]
            self._image = next((one for one in known if container.engine.inspect("image", one)), self._image)
        uid, gid = (image or container.invocation())["account"]
        self.account = Account(uid, gid, self._described["HostConfig"].get("GroupAdd") or [])
        self.command = container.selection["program"]

    def sees(self, path):
        # type: (str) -> bool
        """A file that is not mounted then is this image's, and a mounted one must be readable for its user."""
        layout, real = self._container.layout, os.path.realpath(path)
        return is_below(real, layout.root) or bool(layout.mount_of(real))

    @contextlib.contextmanager
    def handed_over(self, directory):
        # type: (str) -> Iterator[str]
        """A hard link shares its owner with the live file, so it stays as it is, or is copied."""
        uid, gid = self.account[:2]
        for path in links.tree(os.path.realpath(directory)):
            info = os.lstat(path)
            if stat.S_ISDIR(info.st_mode) or info.st_nlink == 1:
                os.lchown(path, uid, gid)
            elif uid not in (0, info.st_uid) and not info.st_mode & stat.S_IROTH:
                files.replace_file(path, path, uid, gid, stat.S_IMODE(info.st_mode), info.st_mtime)
        yield os.path.realpath(directory)

    def _network(self):
        # type: () -> str
        """Return the mode in which a temporary container shares the server's network."""
        server = self._container.server()
        if not server:
            return "none"
        if self._container.engine.name == "docker":
            return "container:" + str(self._container.name)
        if procfs.try_inspect(server.pid, "ns/net", os.readlink) == os.readlink("/proc/self/ns/net"):
            # Given the path of the host's namespace, Podman would try to set the host's sysctls.
            return "host"
        # Podman would refuse to remove a container that another one names.
        return "ns:/proc/{0}/ns/net".format(server.pid)

    def _arguments(self, directory):
        # type: (str) -> List[str]
        container = self._container
        mounts = [
            (one["source"], one["target"], "ro") for one in container.layout.mounts if os.path.exists(one["source"])
        ]
        root = container.layout.root
        mounts += [(root + path, path, "ro") for path in view.copies(root) if is_below(path, "/run/secrets")]
        mounts += [(directory, path, "rw") for path in sorted({directory, os.path.realpath(directory)}) if directory]
        options = ["--network=" + self._network(), "--user={0}:{1}".format(*self.account), "--oom-score-adj=1000"]
        options += ["--security-opt=label=disable"]  # relabelling would take the mounts from the server
        options += ["--group-add={0}".format(group) for group in self.account.groups]
        return TEMPORARY + options + ["--volume=" + ":".join(one) for one in mounts] + [self._image]

    def _in_container(self, argv):
        # type: (List[str]) -> List[str]
        """Return a command with the container's paths in place of the host's."""
        return [self._container.layout.server_path(word) for word in argv]

    def prefix(self):
        # type: () -> List[str]
        """Return the words before a command that needs no input and no network."""
        arguments = [word for word in self._arguments("") if not word.startswith(("--interactive", "--network"))]
        return list(
            self._container.engine.command(arguments[:-1] + ["--network=none", self._image, "-c", 'exec "$@"', "sh"])
        )

    def run(self, directory, argv, environ=None):
        # type: (str, List[str], Optional[Dict[str, str]]) -> Any
        return self._container.engine.attempt(
            self._arguments(directory), data=script(self._in_container(argv), environ or {})
        )

    def start(self, directory, argv, environ, output, limits):
        # type: (str, List[str], Dict[str, str], Any, Limits) -> Process
        argv = self._in_container(argv)
        return start_supervised(
            self._container.engine, self._arguments(directory), argv, environ, output, limits.memory
        )

    def run_tool(self, directory, argv, stall_timeout=None):
        # type: (str, List[str], Optional[float]) -> Result
        """argv begins with timeout -k SECONDS SECONDS, which not every image has."""
        deadline = Deadline(stall_timeout or int(argv[3]), monotonic, int(argv[3]) or None)
        with tempfile.TemporaryFile() as output:
            process = self.start(directory, argv[4:], {}, output, Limits(0, 0))
            while finish(process, 1) is None and deadline.left():
                deadline.observe(io_mebibytes(process.pid))
            code = process.poll()
            process.kill()
            process.wait()
            output.seek(0)
            return Result(TIMED_OUT if code is None else code, "", to_text(output.read()))


def start_supervised(engine, arguments, argv, environ, output, memory=0):
    # type: (Any, List[str], List[str], Dict[str, str], Any, int) -> Process
    """arguments: those of the engine for a temporary container."""
    mark, text = uuid.uuid4().hex, "ulimit -n $(ulimit -Hn); ulimit -c 0\n"
    if memory:
        text += "ulimit -s {0}; ulimit -d {1}\n".format(THREAD_STACK >> 10, memory >> 10)
    client = subprocess.Popen(  # pylint: disable=ansible-bad-function
        engine.command(arguments), bufsize=0, stdin=subprocess.PIPE, stdout=output, stderr=output, env={}
    )
    return Process(client, SUPERVISED.format(text + script(argv, dict(environ, **{MARK: mark}))), mark)


class Process(object):
    """Like Popen, for the command in a temporary container."""

    def __init__(self, client, text, mark):
        # type: (Any, str, str) -> None
        self._client = client
        self.wait = client.wait
        client.stdin.write(to_bytes(text))
        self.pid = wait_until(lambda: self._find(mark), 600) or client.pid
        self._process = procfs.process(self.pid)

    def _find(self, mark):
        # type: (str) -> int
        marked = (pid for pid in procfs.pids() if mark in procfs.read_text("/proc/{0}/environ".format(pid)))
        return next(marked, 0) if self.poll() is None else self._client.pid

    def poll(self):
        # type: () -> Optional[int]
        code = self._client.poll()
        return -signal.SIGKILL if code == 128 + signal.SIGKILL else code

    returncode = property(poll)

    def kill(self):
        # type: () -> None
        """A forked worker may have the input open too."""
        if self._process and procfs.alive(self._process):
            os.kill(self.pid, signal.SIGKILL)
        self._client.stdin.close()

    terminate = kill

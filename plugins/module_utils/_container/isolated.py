# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts an image through its entry point, with the container's own settings, but without a network and on copies.

Nothing of the running container's data changes. A writable mount is replaced by a copy of its metadata: the upper
directories, their small files and bolt files. Any other mount is read-only. Mounts are given by their host paths and
without SELinux labels, so the engine neither fills, relabels nor gives away a volume. The volumes that the image
declares are removed with the container.

The copy lacks the data (DATA_ENDINGS), and is cut off after MOST_ENTRIES. Sockets and devices are not mounted.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import itertools
import os
import re
import tempfile
import uuid

from ansible.module_utils.common.text.converters import to_native, to_text

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import files, links, procfs
from .._host.command import (
    Result,  # noqa: F401
    run_command,
)
from .._host.error_output import error_line
from .._host.paths import list_dir
from .._host.store import make_dir
from .._runtime import view
from .._runtime.container import (
    Container,  # noqa: F401
    namespace,
    pids_named,
)
from .._runtime.engine import (
    Engine,  # noqa: F401
    create_command,
    labels,
    name_of,
    networks_of,
    variables,
)
from .._runtime.launcher import TEMPORARY, script, start_supervised
from .._runtime.layout import (
    Layout,  # noqa: F401
    is_below,
)
from .compose_project import CONFIG_HASH, Project
from .definitions import definition_of
from .plain import own_config, recorded_own_names

MOST_LEVELS = 3
MOST_ENTRIES = 2000
DATA_ENDINGS = (".couch", ".view", ".tsm", ".wal", "_series", "shards", "replicationq")
"""How the names of the files and directories end that are not copied."""
ADDED_BY_PODMAN = ("HOME", "HOSTNAME")
HIDDEN_BY_PODMAN = "*******"
"""In place of the value of a variable that comes from a secret."""
ENTERED = "entered\n"
ANNOUNCE = "echo " + ENTERED
HOST_NAME = re.compile(r"[A-Za-z0-9][\w.-]*\Z")


@contextlib.contextmanager
def started(container, image, account, directory):
    # type: (Container, dict[str, t.Any], list[int], str) -> t.Iterator[Isolated]
    """Yield a temporary container of an image. account: the data's future owner. directory: for the copies."""
    files.remove_entry(directory)
    make_dir(directory)
    try:
        volumes = copy_mounts(container.layout, directory, container.invocation()["account"], account)
        volumes += _supplied_files(container)
        with tempfile.TemporaryFile() as output:
            with contextlib.closing(Isolated(container, image, volumes, output)) as isolated:
                yield isolated
    finally:
        files.remove_entry(directory)


class Isolated(object):
    """The temporary container. It ends with close(), or with this process."""

    def __init__(self, container, image, volumes, output):
        # type: (Container, dict[str, t.Any], list[str], t.Any) -> None
        self._engine = container.engine
        self._program = container.selection["program"]
        self._output = output
        self._name = "dbfleet-test-" + uuid.uuid4().hex[:12]
        described = container.described().container
        own = _own_settings(container, image)
        self._environ = own_variables(described, own, container.invocation()["environ"])
        arguments = TEMPORARY + ["--name=" + self._name] + options(described, own, volumes) + [image["Id"]]
        argv = ["env"] + _entry_command(own, image)  # script() keeps only the base name of the first word
        self._process = start_supervised(self._engine, arguments, argv, self._environ, output)
        self._namespace = namespace(self._process.pid)

    def close(self):
        # type: () -> None
        self._process.kill()
        self._process.wait()

    def has_exited(self):
        # type: () -> bool
        return self._process.poll() is not None

    def servers(self):
        # type: () -> list[int]
        """Return the processes of the server's program. An entry point may run several, one after another."""
        if self._namespace in (None, namespace("self")):  # the container has not started
            return []
        return [pid for pid in pids_named(self._program) if namespace(pid) == self._namespace]

    def error(self):
        # type: () -> str
        """Return the line of the output that explains a failure, or else the last one, without secrets."""
        self._output.seek(0)
        lines = to_native(self._output.read()).splitlines()
        last_line = lines[-1] if lines else ""
        return str(self._engine.mask(error_line(lines) or last_line))

    def run_beside(self, pid, argv, environ):
        # type: (int, list[str], dict[str, str]) -> Result
        """Run a command as a server's user, with only these variables."""
        user = "{0}:{1}".format(*procfs.account_of(pid))
        shell = ["env", "-i", "PATH=" + environ.get("PATH", os.defpath), "sh"]
        arguments = ["exec", "--interactive", "--user", user, self._name] + shell
        result = self._engine.attempt(arguments, data=ANNOUNCE + script(argv, environ))
        return command_result(self._engine, result)

    def run_check(self, argv, seconds):
        # type: (list[str], float) -> Result
        """Run a command like a health check: with the container's user and variables, and not the server's."""
        command = self._engine.command(["exec", "--interactive", self._name, "sh"])
        text = ANNOUNCE + script(["env"] + argv, self._environ)
        result = run_command(["timeout", "-k", "1", str(seconds)] + command, data=to_text(text))
        return command_result(self._engine, result)


class ExecFailed(Exception):
    """The engine could not run a command in the temporary container. That says nothing about the image."""


def command_result(engine, result):
    # type: (Engine, Result) -> Result
    """Return the result of a script that began with ANNOUNCE. Raises ExecFailed if the script never ran."""
    # The exit code alone does not tell the engine's failure from the script's.
    if not result.out.startswith(ENTERED):
        # Docker prints the runtime's error on the standard output.
        error = engine.error_of(result._replace(err=result.out + result.err))
        raise ExecFailed("{0} exec failed: {1}".format(engine.name, error))
    return result._replace(out=result.out[len(ENTERED) :])


def _own_settings(container, image):
    # type: (Container, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the Config that a container of an image would have, without that image's defaults."""
    described, running_image = container.described()
    definition = definition_of(container)
    # Only a file shows a setting that equals the running image's default. A plain container loses it with that image.
    if definition.files and image["Id"] != running_image["Id"]:
        try:
            successor = definition.forecast(dict(described, Image=image["Id"])).container
        except FleetError:  # preflight reports that, and a rehearsal needs no usable definition
            successor = {}
        if successor:
            return own_config(successor, image)
    return own_config(described, running_image, recorded_own_names(container.staged()))


def _supplied_files(container):
    # type: (Container) -> list[str]
    """Return volumes for the files that a container gets without a mount: secrets, and Compose's configs."""
    root = container.layout.root
    configs = _config_targets(container)
    paths = [path for path in view.copies(root) if is_below(path, view.SECRETS) or path in configs]
    return ["{0}:{1}:ro".format(root + path, path) for path in paths]


def _config_targets(container):
    # type: (Container) -> list[str]
    """Return the paths at which Compose gives a container its configs; none if Compose has not made it."""
    described = container.described().container
    if CONFIG_HASH not in labels(described):
        return []
    project = Project(container, described)
    service = project.model()["services"][project.service]
    targets = []
    for config in service.get("configs") or ():
        if isinstance(config, dict):
            targets.append(config.get("target") or "/" + config["source"])
    return targets


def own_variables(described, own, server_environ):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, str]) -> dict[str, str]
    """Return the variables that a successor gets from the container's settings. own: these, as a Config."""
    environ = variables({"Config": own})
    if "CreateCommand" in described["Config"]:
        command = " ".join(create_command(described))
        for name in ADDED_BY_PODMAN:
            if not re.search(r"\b{0}=".format(name), command):
                environ.pop(name, None)
    for name, value in environ.items():
        if value == HIDDEN_BY_PODMAN:
            environ[name] = server_environ.get(name, value)
    return environ


def _entry_command(own, image):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the entry point and the command: the container's own, or else the image's."""
    config = dict(image["Config"], **own)
    entry_point = config.get("Entrypoint") or []
    if not isinstance(entry_point, list):  # Podman 4
        entry_point = entry_point.split()
    return [word for word in entry_point if word] + list(config.get("Cmd") or [])


def options(described, own, volumes):
    # type: (dict[str, t.Any], dict[str, t.Any], list[str]) -> list[str]
    """Return the engine's options for a container like the described one. own: its Config without image defaults."""
    host_config = described["HostConfig"]
    # The server may bind to one of the container's addresses or names, and a health check may use such a name.
    words = ["--network=none", "--sysctl=net.ipv4.ip_nonlocal_bind=1", "--security-opt=label=disable"]
    words += ["--add-host={0}:127.0.0.1".format(name) for name in _names(described)]
    if host_config.get("ReadonlyRootfs"):
        words.append("--read-only")

    single_values = {
        "hostname": described["Config"].get("Hostname"),
        "user": own.get("User"),
        "workdir": own.get("WorkingDir"),
    }
    for option, value in sorted(single_values.items()):
        if value:
            words.append("--{0}={1}".format(option, value))
    path = variables({"Config": own}).get("PATH")
    if path:  # script() does not pass it on
        words.append("--env=PATH=" + path)

    repeated_values = {
        "cap-add": host_config.get("CapAdd"),
        "cap-drop": host_config.get("CapDrop"),
        "group-add": host_config.get("GroupAdd"),
        "tmpfs": _temporary_mounts(host_config),
        "volume": volumes,
    }
    for option, values in sorted(repeated_values.items()):
        words += ["--{0}={1}".format(option, value) for value in values or ()]
    return words


def _names(described):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the names under which a container finds itself."""
    names = {name_of(described), described["Config"].get("Hostname") or ""}
    for endpoint in networks_of(described).values():
        names.update(endpoint.get("Aliases") or ())
    return sorted(name for name in names if HOST_NAME.match(name))


def _temporary_mounts(host_config):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the values for --tmpfs, from both ways to request such a mount."""
    values = []
    for path, flags in sorted((host_config.get("Tmpfs") or {}).items()):
        values.append(path + ":" + flags if flags else path)
    for mount in host_config.get("Mounts") or ():
        if mount["Type"] == "tmpfs":
            values.append(mount["Target"])
    return values


def copy_mounts(layout, directory, old_account, new_account):
    # type: (Layout, str, list[int], list[int]) -> list[str]
    """Copy the metadata of the writable mounts into a directory, and return the volumes for all mounts.

    A source that is mounted twice gets one copy. What is not copied is read-only. Sockets and devices are left out.
    """
    volumes = []
    copies = {}  # type: dict[str, t.Optional[str]]
    for mount in layout.mounts:
        source = mount["source"]
        if not (os.path.isfile(source) or os.path.isdir(source)):
            continue
        copy = None
        if mount["is_writable"]:
            if source not in copies:
                copies[source] = _copy_metadata(source, os.path.join(directory, str(len(copies))))
            copy = copies[source]
        if not copy:
            volumes.append("{0}:{1}:ro".format(source, mount["target"]))
            continue
        if os.path.isdir(copy) and new_account != old_account:
            links.chown_tree(copy, *new_account)
        volumes.append("{0}:{1}".format(copy, mount["target"]))
    return volumes


def _copy_metadata(source, copy):
    # type: (str, str) -> t.Optional[str]
    """Copy a mount's metadata, and return the copy; None if the source is a large file."""
    for path in itertools.islice(_metadata(source), MOST_ENTRIES):
        _copy(path, copy + path[len(source) :])
    return copy if os.path.exists(copy) else None


def _metadata(top):
    # type: (str) -> t.Iterator[str]
    """Yield the upper directories and their files, parents first, without the data and what we have put there."""
    queue = collections.deque([(top, 0)])
    while queue:
        path, level = queue.popleft()
        if _is_real_directory(path) and level < MOST_LEVELS:
            for name in list_dir(path):
                if not name.endswith(DATA_ENDINGS) and ".dbfleet-" not in name:
                    queue.append((os.path.join(path, name), level + 1))
        yield path


def _is_real_directory(path):
    # type: (str) -> bool
    return os.path.isdir(path) and not os.path.islink(path)


def _copy(path, copy):
    # type: (str, str) -> None
    """Copy a directory without its entries, a small file or a bolt file. Leave any other file out."""
    try:
        if _is_real_directory(path):
            os.mkdir(copy)
            files.restore_owner(dict(files.ownership(path), path=copy, below=False))
        elif os.lstat(path).st_size <= view.MAX_BYTES or path.endswith(".bolt"):
            files.copy_entry(path, copy)
    except EnvironmentError:
        if os.path.lexists(path):  # the server removes files at any time
            raise

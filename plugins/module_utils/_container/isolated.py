# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts an image through its entry point, with the container's own settings, but without a network and on copies of the metadata.

Nothing of the running container's data changes. A writable mount is replaced by a copy of its upper directories and small files,
and any other mount is read-only. Mounts are given by their host paths and without SELinux labels, so the engine neither fills,
relabels nor gives away a volume. The volumes that the image declares are removed with the container.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import itertools
import os
import re
import tempfile
import uuid

from ansible.module_utils.common.text.converters import to_native, to_text

from .._errors import FleetError
from .._host import files, links, procfs
from .._host.command import run_command
from .._host.error_output import error_line
from .._host.paths import list_dir
from .._host.store import make_dir
from .._runtime import view
from .._runtime.container import named, namespace
from .._runtime.engine import labels, name_of, variables
from .._runtime.launcher import TEMPORARY, script, start_supervised
from .._runtime.layout import is_below
from .compose_project import LABEL, Project
from .definitions import definition_of
from .plain import own_config

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LEVELS, ENTRIES = 3, 2000
DATA = (".couch", ".view", ".tsm", ".wal", "_series", "shards", "replicationq")
ADDED_BY_PODMAN = ("HOME", "HOSTNAME")
HIDDEN_BY_PODMAN = "*******"
"""In place of the value of a variable that comes from a secret."""
ENTERED = "entered\n"
ANNOUNCE = "echo " + ENTERED
HOST_NAME = re.compile(r"[A-Za-z0-9][\w.-]*\Z")


@contextlib.contextmanager
def started(container, image, account, directory):
    # type: (Any, Dict[str, Any], List[int], str) -> Iterator[Isolated]
    """Yield a temporary container of an image. account: the owner that the data will have. directory: for the copies."""
    files.remove_entry(directory)
    make_dir(directory)
    try:
        volumes = copy_mounts(container.layout, directory, container.invocation()["account"], account)
        volumes += _supplied_files(container)
        with tempfile.TemporaryFile() as output, contextlib.closing(
            Isolated(container, image, volumes, output)
        ) as isolated:
            yield isolated
    finally:
        files.remove_entry(directory)


class Isolated(object):
    """The temporary container. It ends with close(), or with this process."""

    def __init__(self, container, image, volumes, output):
        # type: (Any, Dict[str, Any], List[str], Any) -> None
        self._engine = container.engine
        self._program = container.selection["program"]
        self._output = output
        self._name = "dbfleet-test-" + uuid.uuid4().hex[:12]
        described = container.described()[0]
        own = _own_settings(container, image)
        self._environ = own_variables(described, own, container.invocation()["environ"])
        arguments = TEMPORARY + ["--name=" + self._name] + options(described, own, volumes) + [image["Id"]]
        self._process = start_supervised(self._engine, arguments, ["env"] + _command(own, image), self._environ, output)
        self._namespace = namespace(self._process.pid)

    def close(self):
        # type: () -> None
        self._process.kill()
        self._process.wait()

    def has_exited(self):
        # type: () -> bool
        return self._process.poll() is not None

    def servers(self):
        # type: () -> List[int]
        """Return the processes of the server's program. An entry point may run several, one after another."""
        if self._namespace in (None, namespace("self")):  # the container has not started
            return []
        return [pid for pid in named(self._program) if namespace(pid) == self._namespace]

    def error(self):
        # type: () -> str
        """Return the line of the output that explains a failure, without secrets."""
        self._output.seek(0)
        lines = to_native(self._output.read()).splitlines()
        return str(self._engine.mask(error_line(lines) or "".join(lines[-1:])))

    def run_beside(self, pid, argv, environ):
        # type: (int, List[str], Dict[str, str]) -> Any
        """Run a command as a server's user, with only these variables."""
        user = "{0}:{1}".format(*procfs.account_of(pid))
        shell = ["env", "-i", "PATH=" + environ.get("PATH", os.defpath), "sh"]
        arguments = ["exec", "--interactive", "--user", user, self._name] + shell
        return command_result(self._engine, self._engine.attempt(arguments, data=ANNOUNCE + script(argv, environ)))

    def run_check(self, argv, seconds):
        # type: (List[str], float) -> Any
        """Run a command as the engine runs a health check: with the container's user and variables, not the server's."""
        command = self._engine.command(["exec", "--interactive", self._name, "sh"])
        text = ANNOUNCE + script(["env"] + argv, self._environ)
        return command_result(
            self._engine, run_command(["timeout", "-k", "1", str(seconds)] + command, data=to_text(text))
        )


class ExecFailed(Exception):
    """The engine could not run a command in the temporary container. That says nothing about the image."""


def command_result(engine, result):
    # type: (Any, Any) -> Any
    """Return the result of a script that began with ANNOUNCE. The exit code alone does not tell the engine's failure from its own."""
    if not result.out.startswith(ENTERED):
        # Docker prints the runtime's error on the standard output.
        raise ExecFailed(
            "{0} exec failed: {1}".format(engine.name, engine.error_of(result._replace(err=result.out + result.err)))
        )
    return result._replace(out=result.out[len(ENTERED) :])


def _own_settings(container, image):
    # type: (Any, Dict[str, Any]) -> Dict[str, Any]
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
    kept = [name for record in container.staged() for name in record.get("own", ())]
    return own_config(described, running_image, kept)


def _supplied_files(container):
    # type: (Any) -> List[str]
    """Return the volumes for the files that a container gets at its creation without a mount: secrets, and Compose's configs."""
    described, root = container.described()[0], container.layout.root
    configs = []
    if LABEL + "config-hash" in labels(described):
        project = Project(container, described)
        for config in project.model()["services"][project.service].get("configs") or ():
            if isinstance(config, dict):
                configs.append(config.get("target") or "/" + config["source"])
    paths = [path for path in view.copies(root) if is_below(path, "/run/secrets") or path in configs]
    return ["{0}:{1}:ro".format(root + path, path) for path in paths]


def own_variables(described, own, of_server):
    # type: (Dict[str, Any], Dict[str, Any], Dict[str, str]) -> Dict[str, str]
    """Return the variables that a successor gets from the container's settings."""
    environ = variables({"Config": own})
    if "CreateCommand" in described["Config"]:
        command = " ".join(described["Config"]["CreateCommand"] or ())
        for name in ADDED_BY_PODMAN:
            if not re.search(r"\b{0}=".format(name), command):
                environ.pop(name, None)
    for name, value in environ.items():
        if value == HIDDEN_BY_PODMAN:
            environ[name] = of_server.get(name, value)
    return environ


def _command(own, image):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    config = dict(image["Config"], **own)
    entry_point = config.get("Entrypoint") or []
    if not isinstance(entry_point, list):  # Podman 4
        entry_point = entry_point.split()
    return [word for word in entry_point if word] + list(config.get("Cmd") or [])


def options(described, own, volumes):
    # type: (Dict[str, Any], Dict[str, Any], List[str]) -> List[str]
    """Return the engine's options for a container like the described one. own: its Config without the image's defaults."""
    host = described["HostConfig"]
    # The server may bind to one of the container's addresses or names, and a health check may use such a name.
    result = ["--network=none", "--sysctl=net.ipv4.ip_nonlocal_bind=1", "--security-opt=label=disable"]
    result += ["--add-host={0}:127.0.0.1".format(name) for name in _names(described)]
    if host.get("ReadonlyRootfs"):
        result.append("--read-only")

    values = {
        "hostname": described["Config"].get("Hostname"),
        "user": own.get("User"),
        "workdir": own.get("WorkingDir"),
    }
    result += ["--{0}={1}".format(name, value) for name, value in sorted(values.items()) if value]
    path = variables({"Config": own}).get("PATH")
    if path:
        result.append("--env=PATH=" + path)

    lists = {
        "volume": volumes,
        "tmpfs": _temporary_mounts(host),
        "cap-drop": host.get("CapDrop"),
        "cap-add": host.get("CapAdd"),
        "group-add": host.get("GroupAdd"),
    }
    for name, items in sorted(lists.items()):
        result += ["--{0}={1}".format(name, item) for item in items or ()]
    return result


def _names(described):
    # type: (Dict[str, Any]) -> List[str]
    """Return the names under which a container finds itself."""
    names = {name_of(described), described["Config"].get("Hostname") or ""}
    for network in (described["NetworkSettings"].get("Networks") or {}).values():
        names.update(network.get("Aliases") or ())
    return sorted(name for name in names if HOST_NAME.match(name))


def _temporary_mounts(host):
    # type: (Dict[str, Any]) -> List[str]
    mounts = [path + ":" + flags if flags else path for path, flags in sorted((host.get("Tmpfs") or {}).items())]
    return mounts + [mount["Target"] for mount in host.get("Mounts") or () if mount["Type"] == "tmpfs"]


def copy_mounts(layout, directory, old_account, new_account):
    # type: (Any, str, List[int], List[int]) -> List[str]
    """Copy the metadata of the writable mounts into a directory, and return the volumes. Sockets and devices are left out."""
    volumes = []
    copies = {}  # type: Dict[str, Optional[str]]
    for mount in layout.mounts:
        source = mount["source"]
        if not (os.path.isfile(source) or os.path.isdir(source)):
            continue
        if mount["is_writable"] and source not in copies:
            copies[source] = _copy_metadata(source, os.path.join(directory, str(len(copies))))
        copy = copies[source] if mount["is_writable"] else None
        if not copy:
            volumes.append("{0}:{1}:ro".format(source, mount["target"]))
            continue
        if os.path.isdir(copy) and new_account != old_account:
            links.chown_tree(copy, *new_account)
        volumes.append("{0}:{1}".format(copy, mount["target"]))
    return volumes


def _copy_metadata(source, copy):
    # type: (str, str) -> Optional[str]
    """Return the copy, or None if the source is a large file."""
    for path in itertools.islice(_metadata(source), ENTRIES):
        _copy(path, copy + path[len(source) :])
    return copy if os.path.exists(copy) else None


def _metadata(top):
    # type: (str) -> Iterator[str]
    """Yield the upper directories and their files, parents first, without the data."""
    due = [(top, 0)]
    for path, level in due:
        if os.path.isdir(path) and not os.path.islink(path) and level < LEVELS:
            names = [name for name in list_dir(path) if not name.endswith(DATA) and ".dbfleet-" not in name]
            due += [(os.path.join(path, name), level + 1) for name in names]
        yield path


def _copy(path, copy):
    # type: (str, str) -> None
    try:
        if os.path.isdir(path) and not os.path.islink(path):
            os.mkdir(copy)
            files.restore_owner(dict(files.ownership(path), path=copy, below=False))
        elif os.lstat(path).st_size <= view.MAX_BYTES or path.endswith(".bolt"):
            files.copy_entry(path, copy)
    except EnvironmentError:
        if os.path.lexists(path):  # the server removes files at any time
            raise

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the files, variables and arguments with which a server starts: in a backup, or on the node.

Only files are read, because the server may be gone, and the backup's binary is not installed yet. What a custom start
script sets is not seen. Paths are those of the host, as in the manifest.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import io
import os

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._backup.manifest import FILES, PACKAGE
from .._backup.records import Manifest  # noqa: F401
from .._container.backup import DESCRIPTION
from .._host import files, links, procfs, unit_files
from .._host.paths import os_path
from .._host.store import read_json
from .._limits import CONFIGURATION
from .._runtime.layout import Layout, is_below

SCRIPT_ENVIRONMENTS = ("/etc/default/", "/etc/sysconfig/")


class ServerFiles(object):
    """The node's own files. service_files: the paths that define the service."""

    def __init__(self, manifest, service_files):
        # type: (Manifest, list[str]) -> None
        self.manifest = manifest
        self.data = {part: os_path(path) for part, path in manifest["data"].items()}
        self.is_container = bool(manifest["server"].get("container"))
        self.layout = Layout()
        if self.is_container:
            self.layout = Layout.of(manifest["server"]["container"]["selection"])
        self.variables = {}  # type: dict[str, str]
        self.arguments = []  # type: list[str]
        if not self.is_container:
            self._read_service(service_files)

    def located(self, path):
        # type: (str) -> str
        """Return where a path can be read."""
        return path

    def real_path(self, path):
        # type: (str) -> str
        """Return a path without links."""
        return os.path.realpath(path)

    def is_replaced(self, path):
        # type: (str) -> bool
        """Return whether a file exists, and is part of the configuration that every restore replaces."""
        tops = [os_path(top) for top in self.manifest["configuration"]]
        return os.path.isfile(self.located(path)) and any(is_below(self.real_path(path), top) for top in tops)

    def listed(self, endings):
        # type: (tuple[str, ...]) -> list[str]
        """Return the configuration files that the backup has found with the running server."""
        paths = [os_path(path) for path in self.manifest["configuration"]]
        return [path for path in paths if path.endswith(endings) and "/systemd/" not in path]

    def first_existing(self, paths):
        # type: (list[str]) -> str
        for path in paths:
            if os.path.isabs(path) and os.path.isfile(self.located(path)):
                return path
        return os.devnull

    def text(self, path):
        # type: (str) -> str
        """Return a configuration file, or "" if there is none."""
        located = self.located(path)
        if not os.path.isfile(located):
            return ""
        CONFIGURATION.check(path, os.path.getsize(located))
        return procfs.read_text(located)

    def _read_service(self, paths):
        # type: (list[str]) -> None
        existing = sorted(path for path in set(paths) if os.path.isfile(self.located(path)))
        units = [path for path in existing if path.endswith(".service")]
        if not units:
            sourced = [path for path in existing if path.startswith(SCRIPT_ENVIRONMENTS)]
            self.variables = unit_files.script_variables([self.located(path) for path in sourced])
            return

        drop_ins = sorted(fnmatch.filter(existing, "*service.d/*.conf"), key=os.path.basename)
        sources = [self.located(path) for path in units[:1] + drop_ins]  # /etc comes first, and has precedence
        unit = unit_files.directives(sources, os.path.basename(units[0]))
        environment_files = []  # type: list[str]
        for pattern in unit_files.file_patterns(unit):
            pattern = pattern.lstrip("-")
            environment_files += fnmatch.filter(existing, pattern) or [pattern]
        located = [self.located(path) for path in environment_files]
        self.variables = unit_files.assignments(unit_files.words(" ".join(unit.get("Environment", []))))
        self.variables.update(unit_files.file_variables(located, unit_files.COMMENTS_END_SINCE))
        for command in unit_files.commands(unit):
            self.arguments += command


class BackupFiles(ServerFiles):
    """The files in the backup at a path."""

    def __init__(self, manifest, backup):
        # type: (Manifest, str) -> None
        self._root = os.path.join(backup, FILES)
        self._links = {os_path(link): os_path(target) for link, target in manifest["links"].items()}
        paths = [os_path(path) for path in manifest["configuration"] + manifest["supporting"]]
        super(BackupFiles, self).__init__(manifest, paths)
        if self.is_container:
            invocation = container_description(backup)["invocation"]
            self.variables = invocation["environ"]
            self.arguments = invocation["args"]

    def placed(self):
        # type: () -> ServerFiles
        """Return the node's files once these are in place, whether or not the server runs."""
        placed = ServerFiles(self.manifest, [])
        placed.variables = self.variables
        placed.arguments = self.arguments
        return placed

    def located(self, path):
        # type: (str) -> str
        return self._root + self.real_path(path)

    def real_path(self, path, links_left=links.MAX_LINKS):
        # type: (str, int) -> str
        """Follow the links on a path as they were. An absolute link in the backup would lead to the node's file."""
        real = os.sep
        for name in path.split(os.sep):
            real = os.path.normpath(os.path.join(real, name))
            target = self._links.get(real)
            if not target and os.path.islink(self._root + real):
                target = os.readlink(self._root + real)
            if target and links_left:
                real = self.real_path(os.path.join(os.path.dirname(real), target), links_left - 1)
        return real


def container_description(directory):
    # type: (str) -> dict[str, t.Any]
    """Return the description of the container in a backup, or in a restore's workspace."""
    return read_json(os.path.join(directory, PACKAGE, DESCRIPTION))


class RemovedContainer(ServerFiles):
    """The mounts of a container that is gone. Nothing shows that the rest was other than in the backup."""

    def __init__(self, backup_files):
        # type: (BackupFiles) -> None
        super(RemovedContainer, self).__init__(backup_files.manifest, [])
        self._backup_files = backup_files
        self.variables = backup_files.variables
        self.arguments = backup_files.arguments

    def located(self, path):
        # type: (str) -> str
        if self.layout.is_mounted(path):
            return path
        return self._backup_files.located(path)


def rewrite(path, text):
    # type: (str, str) -> None
    """Give a file a text, durably. One that exists keeps its owner and mode."""
    directory = os.path.dirname(os.path.realpath(path))
    owner = files.ownership(path) if os.path.exists(path) else {"uid": -1, "gid": -1, "mode": 0o644}
    links.make_dirs(directory, 0o755)
    files.write_file(io.BytesIO(to_bytes(text)), path, (owner["uid"], owner["gid"], owner["mode"]))
    files.sync_path(directory)
    files.sync_path(os.path.dirname(directory))

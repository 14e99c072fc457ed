# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a data node from an archive, at the paths of the OSS binaries.

An archive has no service definition, so the node keeps the server's. If that came from a deb or rpm, the package is
removed, so that no update can reinstall the OSS binary, and its other files are restored without an owning package.

Where a binary must be absent or unusable for a while, a placeholder stands in for it: a script that only fails.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import files
from ..._packages import staging
from ..._packages.archive import installation, tar_file
from ..._packages.archive.manager import ArchiveManager, copy_attributes
from ..._packages.conffiles import read_bytes
from ..._packages.package_manager import DISPENSABLE
from .service_files import make_parent

SERVER = "influxd"
PLACEHOLDER = b"#!/bin/sh\necho 'A join is unfinished. Run it again, or run dbfleet.upgrade.recover.' >&2\nexit 1\n"


def is_archive(package):
    # type: (dict[str, t.Any]) -> bool
    return bool(package["path"].endswith(tar_file.SUFFIX))


def describe(binary, package, run):
    # type: (str, str, t.Callable[..., t.Any]) -> dict[str, t.Any]
    """Return the binaries to replace, and the other files and directories of the server's package.

    package is "" if the server was installed from an archive. Fail unless binary is the installed influxd.
    """
    if package:
        packaged = _packaged_paths(package, run)
        binaries = {}
        for path in packaged:
            if _is_binary(path) and not os.path.islink(path):
                binaries[os.path.basename(path)] = path
        expected_server = binary
    else:
        packaged = []
        binaries = installation.binaries(binary, run)
        expected_server = os.path.realpath(binary)
    if os.path.basename(binary) != SERVER or binaries.get(SERVER) != expected_server:
        message = "{0} is not the installed influxd binary".format(binary)
        raise FleetError(message, remedy="set influxdb_program to it", reason="input")

    replaceable = (SERVER,) + tar_file.TOOLS[SERVER]
    ownerships = {name: files.ownership(path) for name, path in binaries.items() if name in replaceable}
    other_files = [path for path in packaged if os.path.isfile(path) and not _is_binary(path)]
    own_directories = [path for path in packaged if os.path.isdir(path) and "influx" in path]
    return {"binaries": ownerships, "files": other_files, "directories": own_directories}


def _packaged_paths(package, run):
    # type: (str, t.Callable[..., t.Any]) -> list[str]
    """Return the files and directories of an installed deb or rpm, without the dispensable ones."""
    package_format, _wanted = staging.wanted_here(package, "", run=run)
    return [path for _packed, path in package_format.files(package) if not path.startswith(DISPENSABLE)]


def _is_binary(path):
    # type: (str) -> bool
    return bool(installation.architecture(path))


class Binaries(object):
    """Adds removal and first installation to ArchiveManager. binaries: as describe() returns them."""

    def __init__(self, binaries, backup, run):
        # type: (dict[str, t.Any], str, t.Callable[..., t.Any]) -> None
        self._binaries = binaries
        self._paths = {name: binary["path"] for name, binary in binaries.items()}
        self._manager = ArchiveManager(self._paths[SERVER], backup, run)

    def install(self, archive):
        # type: (str) -> None
        """Install an archive's binaries."""
        # ArchiveManager replaces binaries, so each missing one first gets a placeholder.
        for binary in self._binaries.values():
            if not os.path.exists(binary["path"]):
                _write_placeholder(binary)
        self._manager.install(archive, self._paths)
        for path in self._paths.values():
            if _is_placeholder(path):  # a tool that the archive lacks
                files.remove_file(path)

    def disable(self):
        # type: () -> None
        """Make the server unable to start. The placeholder passes the binary's attributes on to its successor."""
        _write_placeholder(self._binaries[SERVER])

    def delete(self):
        # type: () -> None
        for path in self._paths.values():
            files.discard_new(path)
            files.remove_file(path)


def _is_placeholder(path):
    # type: (str) -> bool
    return os.path.getsize(path) == len(PLACEHOLDER) and read_bytes(path) == PLACEHOLDER


def _write_placeholder(binary):
    # type: (dict[str, t.Any]) -> None
    """Put a placeholder at a binary's path, with the attributes of the file there, or else with the recorded ones."""
    path = binary["path"]
    new = path + files.NEW
    make_parent(path)
    with files.replacing(path, mode=0o700) as stream:
        stream.write(PLACEHOLDER)
        stream.flush()
        if os.path.exists(path):
            copy_attributes(path, new)
        else:
            os.chown(new, binary["uid"], binary["gid"])
            os.chmod(new, binary["mode"])
    files.sync_path(os.path.dirname(path))

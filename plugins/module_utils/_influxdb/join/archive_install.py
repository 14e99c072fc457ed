# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a data node from an archive, at the paths of the OSS binaries.

An archive has no service definition, so the node keeps the server's. If that came from a deb or rpm, the package is removed, so that
no update can reinstall the OSS binary, and its other files are restored without an owning package.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host import files
from ..._packages import staging
from ..._packages.archive import installation, tar_file
from ..._packages.archive.manager import ArchiveManager, copy_attributes
from ..._packages.conffiles import read_bytes
from ..._packages.package_manager import DISPENSABLE
from .service_files import make_parent

try:
    from typing import Any, Callable, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVER = "influxd"
PLACEHOLDER = b"#!/bin/sh\necho 'A join is unfinished. Run it again, or run dbfleet.upgrade.recover.' >&2\nexit 1\n"


def is_archive(package):
    # type: (Dict[str, Any]) -> bool
    return bool(package["path"].endswith(tar_file.SUFFIX))


def describe(binary, package, run):
    # type: (str, str, Callable[..., Any]) -> Dict[str, Any]
    """Return the binaries to replace, and the other files and directories of the package. package is "" for an archive install."""
    if package:
        listed = [
            path
            for _packed, path in staging.wanted_here(package, "", run=run)[0].files(package)
            if not path.startswith(DISPENSABLE)
        ]
        named = {
            os.path.basename(path): path
            for path in listed
            if installation.architecture(path) and not os.path.islink(path)
        }
    else:
        listed, named = [], installation.binaries(binary, run)
    if os.path.basename(binary) != SERVER or named.get(SERVER) != (binary if package else os.path.realpath(binary)):
        raise FleetError(
            "{0} is not the installed influxd binary".format(binary),
            remedy="set influxdb_program to it",
            reason="input",
        )
    return {
        "binaries": {
            name: files.ownership(path) for name, path in named.items() if name in (SERVER,) + tar_file.TOOLS[SERVER]
        },
        "files": [path for path in listed if os.path.isfile(path) and not installation.architecture(path)],
        "directories": [path for path in listed if os.path.isdir(path) and "influx" in path],
    }


class Binaries(object):
    """Adds removal and first installation to ArchiveManager. binaries: as describe() returns them."""

    def __init__(self, binaries, backup, run):
        # type: (Dict[str, Any], str, Callable[..., Any]) -> None
        self._binaries = binaries
        self._paths = {name: one["path"] for name, one in binaries.items()}
        self._manager = ArchiveManager(self._paths[SERVER], backup, run)

    def install(self, archive):
        # type: (str) -> None
        for one in self._binaries.values():
            if not os.path.exists(one["path"]):
                _write_placeholder(one)
        self._manager.install(archive, self._paths)
        for path in self._paths.values():
            if (
                os.path.getsize(path) == len(PLACEHOLDER) and read_bytes(path) == PLACEHOLDER
            ):  # a tool that the archive lacks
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


def _write_placeholder(binary):
    # type: (Dict[str, Any]) -> None
    path, new = binary["path"], binary["path"] + files.NEW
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

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks, before any change, that a package can be installed.

The package need not be on the node: its metadata is enough. The package manager judges its relations and file
conflicts. This file adds what only the file system shows: files that cannot be replaced, unsafe links, overlays that
would fill up, and the operator's changes to packaged paths. An archive install has no package manager to ask.

The result lists obstacles, and the caller decides which of them block. What the package's scripts will do is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import array
import fcntl
import os

from .. import _annotations as t  # noqa: F401
from .._host import links, procfs
from .._host.execution import is_noexec
from . import installed, layout, overlay, service_files
from .archive import installation
from .deb import dependencies as deb_dependencies
from .queries import read_only_manager
from .rpm import dependencies as rpm_dependencies

DPKG_SCRIPTS = "/var/lib/dpkg"
READ_ONLY = 1  # ST_RDONLY of statvfs(3)
FS_IOC_GETFLAGS = 0x80086601 if array.array("l").itemsize == 8 else 0x80046601
IMMUTABLE = 0x10  # FS_IMMUTABLE_FL of linux/fs.h


def describe(package, replaced, run, mounts=procfs.MOUNT_TABLE):
    # type: (dict[str, t.Any], list[str], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Return everything node_install_info reports. package: its arguments; replaced: paths of files."""
    directories = package.get("directories", [])
    link_errors = links.unsafe(replaced + directories)
    result = {
        "unsafe_links": [str(error) for error in link_errors],
        "link_errors": [dict(error.facts, **error.fields()) for error in link_errors],
        "kept": [],
        "dangling": [],
        "overwritten": [],
        "unrotated": [],
        "noexec": is_noexec(package.get("state_dir") or "/"),
        "reset": [],
        "overlays": overlay.shortages(directories + ["/var/lib/" + package["name"]]),
    }  # type: dict[str, t.Any]
    if package.get("binary"):
        result.update(_archive_obstacles(package["binary"], replaced, run, mounts))
    else:
        result.update(_package_obstacles(package, replaced, run, mounts))
    return result


def _archive_obstacles(binary, replaced, run, mounts):
    # type: (str, list[str], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    targets = sorted(installation.binaries(binary, run).values())
    targets += [path for path in replaced if os.path.exists(path)]
    return {
        "manager": "archive",
        "status": "",
        "unmet": [],
        "displaced": [],
        "diverted": [],
        "fixed": unreplaceable(targets, [], mounts),
    }


def _package_obstacles(package, replaced, run, mounts):
    # type: (dict[str, t.Any], list[str], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    manager = installed.package(package["name"], run)["manager"]
    is_rpm = manager == "rpm"
    if is_rpm:
        obstacles = rpm_dependencies.obstacles(package, run)
    else:
        obstacles = deb_dependencies.obstacles(package, run)
    reset = []
    for change in read_only_manager(is_rpm, run).changed_paths(package["name"]):
        if change.found != layout.DIRECTORY and not layout.is_kept(change):
            reset.append(change.path)

    # Our own diversions, which a killed swap leaves, are no obstacle.
    diversions = [diversion for diversion in obstacles["diverted"] if not diversion["to"].endswith(layout.ASIDE)]
    obstacles["diverted"] = diversions
    skipped = replaced + [diversion["path"] for diversion in diversions]
    packaged = [path for path in package["files"] if path not in skipped and layout.kind_of(path) == layout.FILE]
    fixed = unreplaceable(replaced + packaged, package["files"], mounts)
    if manager == "dpkg" and is_noexec(DPKG_SCRIPTS):
        fixed.append({"path": DPKG_SCRIPTS, "why": "noexec"})

    result = {"reset": reset, "manager": manager, "fixed": fixed}  # type: dict[str, t.Any]
    result.update(obstacles)
    if package.get("service"):
        result.update(service_files.predict(package, manager, run))
    return result


def unreplaceable(replaced, files, mounts):
    # type: (list[str], list[str], str) -> list[dict[str, str]]
    """Return path and reason of each file that a rename cannot replace, and each directory that cannot be written.

    replaced: the files to check, with their directories; files: further ones, of which only the directories count.
    """
    points = procfs.mounts(mounts)
    real_paths = [os.path.realpath(path) for path in replaced]
    obstacles = []
    for path in real_paths:
        if path in points:
            obstacles.append({"path": path, "why": "mounted"})
        elif _is_immutable(path):
            obstacles.append({"path": path, "why": "immutable"})

    directories = {_nearest_existing(os.path.dirname(path)) for path in files + real_paths}
    for directory in sorted(directories):
        if os.statvfs(directory).f_flag & READ_ONLY:
            obstacles.append({"path": directory, "why": "read-only"})
        elif _is_immutable(directory):
            obstacles.append({"path": directory, "why": "immutable"})
    return obstacles


def _is_immutable(path):
    # type: (str) -> bool
    """Return whether a path has the flag of chattr +i."""
    flags = array.array("l", [0])
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    except OSError:
        return False
    try:
        fcntl.ioctl(descriptor, FS_IOC_GETFLAGS, flags, True)
    except (IOError, OSError):  # a file system without such flags
        return False
    finally:
        os.close(descriptor)
    return bool(flags[0] & IMMUTABLE)


def _nearest_existing(directory):
    # type: (str) -> str
    """Return a directory, or its nearest parent that exists."""
    while not os.path.isdir(directory):
        directory = os.path.dirname(directory)
    return directory

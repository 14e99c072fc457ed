# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks, before any change, that a package can be installed."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import array
import fcntl
import io
import os
import re

from .._host import links
from .._host.execution import is_noexec
from . import installed, layout, overlay, service_files
from .archive import installation
from .deb import dependencies as deb_dependencies
from .queries import read_only_manager
from .rpm import dependencies as rpm_dependencies

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DPKG_SCRIPTS = "/var/lib/dpkg"
READ_ONLY = 1  # ST_RDONLY of statvfs(3)
FS_IOC_GETFLAGS = 0x80086601 if array.array("l").itemsize == 8 else 0x80046601
IMMUTABLE = 0x10  # FS_IMMUTABLE_FL of linux/fs.h


def describe(package, replaced, run, mounts="/proc/self/mountinfo"):
    # type: (Dict[str, Any], List[str], Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Return everything node_install_info reports. package: the module's parameters; replaced: paths of files."""
    common = {"unsafe_links": links.unsafe(replaced + package.get("directories", []))}  # type: Dict[str, Any]
    common.update(kept=[], dangling=[], overwritten=[], unrotated=[], noexec=is_noexec(package.get("state_dir") or "/"))
    common.update(
        reset=[], overlays=overlay.shortages(package.get("directories", []) + ["/var/lib/" + package["name"]])
    )
    if package.get("binary"):
        targets = sorted(installation.binaries(package["binary"], run).values()) + [
            path for path in replaced if os.path.exists(path)
        ]
        return dict(
            common,
            manager="archive",
            status="",
            unmet=[],
            displaced=[],
            diverted=[],
            fixed=unreplaceable(targets, [], mounts),
        )
    manager = installed.package(package["name"], run)["manager"]
    found = (rpm_dependencies if manager == "rpm" else deb_dependencies).obstacles(package, run)
    records = read_only_manager(manager == "rpm", run)
    changes = records.changed_paths(package["name"])
    common["reset"] = [one.path for one in changes if one.found != layout.DIRECTORY and not layout.is_kept(one)]
    found["diverted"] = [one for one in found["diverted"] if not one["to"].endswith(layout.ASIDE)]
    spared = replaced + [one["path"] for one in found["diverted"]]
    packaged = [path for path in package["files"] if path not in spared and layout.kind_of(path) == layout.FILE]
    fixed = unreplaceable(replaced + packaged, package["files"], mounts)
    if manager == "dpkg" and is_noexec(DPKG_SCRIPTS):
        fixed.append({"path": DPKG_SCRIPTS, "why": "noexec"})
    if package.get("service"):
        common.update(service_files.predict(package, manager, run))
    return dict(common, manager=manager, fixed=fixed, **found)


def unreplaceable(replaced, files, mounts):
    # type: (List[str], List[str], str) -> List[Dict[str, str]]
    """Return the files that cannot be replaced by renaming another one over them, and directories that cannot be written to."""
    points = mount_points(mounts)
    found = []
    for path in replaced:
        real = os.path.realpath(path)
        if real in points:
            found.append({"path": real, "why": "mounted"})
        elif _is_immutable(real):
            found.append({"path": real, "why": "immutable"})
    directories = sorted(
        {_existing(os.path.dirname(path)) for path in files + [os.path.realpath(path) for path in replaced]}
    )
    for directory in directories:
        if os.statvfs(directory).f_flag & READ_ONLY:
            found.append({"path": directory, "why": "read-only"})
        elif _is_immutable(directory):
            found.append({"path": directory, "why": "immutable"})
    return found


def mount_points(path):
    # type: (str) -> List[str]
    """Return all mount points, including files. proc(5) escapes whitespace in octal."""
    with io.open(path, encoding="utf-8", errors="replace") as stream:
        points = [line.split(" ")[4] for line in stream if line.count(" ") > 4]
    return [re.sub(r"\\([0-7]{3})", lambda match: chr(int(match.group(1), 8)), point) for point in points]


def _is_immutable(path):
    # type: (str) -> bool
    """chattr +i; file systems without such flags have no immutable files."""
    flags = array.array("l", [0])
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    except OSError:
        return False
    try:
        fcntl.ioctl(descriptor, FS_IOC_GETFLAGS, flags, True)
    except (IOError, OSError):
        return False
    finally:
        os.close(descriptor)
    return bool(flags[0] & IMMUTABLE)


def _existing(directory):
    # type: (str) -> str
    while not os.path.isdir(directory):
        directory = os.path.dirname(directory)
    return directory

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts whether a change fills an overlay file system. A chown or a hard link copies a whole file from its lower layer."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import procfs

try:
    from typing import Any, Dict, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

METACOPY = "/sys/module/overlay/parameters/metacopy"


def shortages(directories, mounts="/proc/self/mounts"):
    # type: (List[str], str) -> List[Dict[str, Any]]
    """Return each overlay that has less free space than the files of these directories take up in its lower layers."""
    rows = [line.split() for line in procfs.read_text(mounts).splitlines()]
    table = {row[1].replace("\\040", " "): row for row in rows}
    by_mount = {}  # type: Dict[str, List[str]]
    for directory in {os.path.realpath(path) for path in directories if os.path.isdir(path)}:
        above = [point for point in table if os.path.join(directory, "").startswith(os.path.join(point, ""))]
        if above:
            by_mount.setdefault(max(above, key=len), []).append(directory)
    found = [
        _describe(point, table[point][3], by_mount[point]) for point in sorted(by_mount) if "overlay" in table[point][2]
    ]
    return [one for one in found if one["needed"] > one["free"]]


def _describe(point, text, directories):
    # type: (str, str, List[str]) -> Dict[str, Any]
    """Inside a container the upper layer is hidden, so every file counts. With metacopy, no content is copied."""
    options = dict(option.partition("=")[::2] for option in text.replace("\\040", " ").split(","))
    upper, disk = options.get("upperdir", ""), os.statvfs(point)
    copies_content = options.get("metacopy", procfs.read_text(METACOPY).strip()) not in ("on", "Y")
    paths = {
        os.path.join(top, name)
        for one in directories
        if copies_content
        for top, _below, names in os.walk(one)
        for name in names
    }
    lower = [
        path for path in paths if not (upper and os.path.lexists(os.path.join(upper, os.path.relpath(path, point))))
    ]
    return {
        "path": point,
        "needed": sum(_sizes(lower)),
        "free": disk.f_bavail * disk.f_frsize,
        "exact": os.path.isdir(upper),
    }


def _sizes(paths):
    # type: (List[str]) -> Iterator[int]
    for path in paths:
        try:
            yield os.lstat(path).st_size
        except OSError:  # the server has removed it
            continue

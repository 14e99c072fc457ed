# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the mount points that a host declares: in fstab, in systemd's units, and in the maps of autofs.

Not seen is a mount that a script or a person makes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import os
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .paths import matches, os_path
from .procfs import read_text, unescaped

ROOT = "/"
FSTAB = "etc/fstab"
UNITS = ("etc/systemd/system", "etc/systemd/system/*.wants", "etc/systemd/system/*.requires", "run/systemd/system")
"""The administrator's own, and those that are enabled. Distributions ship unused ones, such as tmp.mount."""
AUTOFS_MASTERS = (
    "etc/auto.master",
    "etc/auto.master.d/*.autofs",
    "etc/autofs/auto.master",
    "etc/autofs/auto.master.d/*.autofs",
)
DIRECT_MAP = "/-"
"""In a master map, it stands for the mount points that the named map lists (auto.master(5))."""


def declarations():
    # type: () -> dict[str, str]
    """Return the file that declares each mount point. Both are in the form of the os module, and may be links."""
    found = {}
    for point, path in list(_of_autofs()) + list(_of_systemd()) + list(_of_fstab()):
        if os.path.isabs(point):  # that of a swap area is "none"
            found[os.path.normpath(os_path(point))] = path
    return found


def _of_fstab():
    # type: () -> t.Iterator[tuple[str, str]]
    path = os.path.join(ROOT, FSTAB)
    for row in _rows(path):
        yield unescaped(row[1]), path


def _of_systemd():
    # type: () -> t.Iterator[tuple[str, str]]
    for directory in UNITS:
        for path in matches(ROOT, directory + "/*mount"):
            name, suffix = os.path.splitext(os.path.basename(path))
            override = os.path.join(ROOT, UNITS[0], name + suffix)
            is_masked = os.path.realpath(override) == os.devnull
            if suffix in (".mount", ".automount") and os.path.isfile(path) and not is_masked:
                yield _point_of_unit(name), path


def _point_of_unit(name):
    # type: (str) -> str
    """Undo systemd-escape --path. systemd refuses a unit that is not named after its mount point."""
    escaped = "/" + name.replace("-", "/").lstrip("/")
    point = re.sub(b"\\\\x([0-9a-f]{2})", lambda code: binascii.unhexlify(code.group(1)), to_bytes(escaped))
    return to_native(point)


def _of_autofs():
    # type: () -> t.Iterator[tuple[str, str]]
    for pattern in AUTOFS_MASTERS:
        for master in matches(ROOT, pattern):
            for row in _rows(master):
                if row[0] != DIRECT_MAP:
                    yield row[0], master
                    continue
                _map_type, _colon, name = row[1].rpartition(":")
                direct_map = os.path.join(ROOT, "etc", os_path(name))
                for entry in _rows(direct_map):
                    yield entry[0], direct_map


def _rows(path):
    # type: (str) -> list[list[str]]
    """Return the columns of each line that has at least two, and is no comment."""
    rows = [re.findall(r"[^ \t\r]+", line) for line in read_text(path).split("\n")]
    return [row for row in rows if len(row) > 1 and not row[0].startswith("#")]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a Debian package with its payload uncompressed, which takes that work out of an installation's downtime."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import shutil

from ... import _annotations as t  # noqa: F401
from ..._host.command import run_command
from ..._host.files import sync_path
from ..._host.store import make_dir

# A package is an ar archive of debian-binary, control.tar.* and data.tar.*. Each member has a header of text fields.
MAGIC = b"!<arch>\n"
HEADER_BYTES = 60
NAME_BYTES = 16
SIZE_BYTES = 10
TIME_OWNER_AND_MODE = slice(16, 48)
SIZE = slice(48, 58)

MIN_BYTES = 4 << 20
"""A smaller package is not copied."""
FREE_FACTOR = 20
"""Free space as a multiple of the package's size: the copy must not take what the installation needs."""


def prepare(path, directory):
    # type: (str, str) -> str
    """Return the path of a copy below directory, and write it unless an earlier call has.

    Return the package's own path if a copy is of no use, has no space, or fails.
    """
    try:
        info = os.stat(path)
        # A package that is staged again, or edited, gets another copy.
        identity = "{0}-{1}-{2!r}".format(info.st_ino, info.st_size, info.st_ctime)
        copy = os.path.join(directory, identity, os.path.basename(path))
        if os.path.exists(copy):
            return copy
        discard(directory)
        partial = copy + ".partial"
        if info.st_size >= MIN_BYTES and _write_copy(path, partial):
            sync_path(partial)  # a swap after a power failure would use it too
            os.rename(partial, copy)
            return copy
    except (EnvironmentError, ValueError):
        pass  # the package itself is installed
    discard(directory)
    return path


def discard(directory):
    # type: (str) -> None
    """Remove the copies."""
    shutil.rmtree(directory, ignore_errors=True)


def _write_copy(path, copy):
    # type: (str, str) -> bool
    """Write the copy, and return whether that was possible."""
    with open(path, "rb") as source:
        if source.read(len(MAGIC)) != MAGIC:
            return False
        debian_binary = _read_member(source)
        control = _read_member(source)
        data_header = source.read(HEADER_BYTES)
    if not data_header.startswith(b"data.tar."):
        return False
    before_data = MAGIC + debian_binary + control
    data_offset = len(before_data) + HEADER_BYTES
    package_size = os.path.getsize(path)
    if data_offset + _padded_size(data_header) < package_size:  # a signature follows, which covers the compressed form
        return False

    make_dir(os.path.dirname(copy))
    disk = os.statvfs(os.path.dirname(copy))
    if disk.f_bavail * disk.f_frsize < FREE_FACTOR * package_size:
        return False

    with open(copy, "wb") as target:
        target.write(before_data + data_header)
        target.flush()
        if run_command(["sh", "-c", 'dpkg-deb --fsys-tarfile "$0" >> "$1"', path, copy]).rc != 0:
            return False
        # The header gets the name and size of the uncompressed member.
        data_size = os.path.getsize(copy) - data_offset
        name_field = b"data.tar".ljust(NAME_BYTES)
        size_field = str(data_size).ljust(SIZE_BYTES).encode("ascii")
        target.seek(len(before_data))
        target.write(name_field + data_header[TIME_OWNER_AND_MODE] + size_field)
    return True


def _read_member(source):
    # type: (t.IO[bytes]) -> bytes
    """Return the next member with its header."""
    header = source.read(HEADER_BYTES)
    return header + source.read(_padded_size(header))


def _padded_size(header):
    # type: (bytes) -> int
    """Return the bytes that follow a member's header, which ar pads to an even number."""
    size = int(header[SIZE])
    return size + size % 2

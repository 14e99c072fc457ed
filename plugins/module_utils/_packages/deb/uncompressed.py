# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a Debian package with its payload uncompressed, which takes that work out of an installation's downtime."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import shutil

from ..._host.command import run_command
from ..._host.store import make_dir

try:
    from typing import IO, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAGIC, HEADER = b"!<arch>\n", 60
MIN_BYTES = 4 << 20
FREE_FACTOR = 20
"""Free space as a multiple of the package's size: the copy must not take what the installation needs."""


@contextlib.contextmanager
def uncompressed(path, directory):
    # type: (str, str) -> Iterator[str]
    """Yield the path of the copy in a temporary directory, or that of the package if there is no use or no space for one."""
    copy = os.path.join(directory, os.path.basename(path))
    try:
        is_written = os.path.getsize(path) >= MIN_BYTES and _write(path, copy)
    except (EnvironmentError, ValueError):
        is_written = False
    if not is_written:
        shutil.rmtree(directory, ignore_errors=True)
    try:
        yield copy if is_written else path
    finally:
        shutil.rmtree(directory, ignore_errors=True)


def _write(path, copy):
    # type: (str, str) -> bool
    with open(path, "rb") as source:
        if source.read(len(MAGIC)) != MAGIC:
            return False
        start = MAGIC + _member(source) + _member(source)
        header = source.read(HEADER)
    size = os.path.getsize(path)
    if (
        not header.startswith(b"data.tar.") or len(start) + HEADER + _padded(header) < size
    ):  # a signature covers the compressed form
        return False
    make_dir(os.path.dirname(copy))
    disk = os.statvfs(os.path.dirname(copy))
    if disk.f_bavail * disk.f_frsize < FREE_FACTOR * size:
        return False
    with open(copy, "wb") as target:
        target.write(start + header)
        target.flush()
        if run_command(["sh", "-c", 'dpkg-deb --fsys-tarfile "$0" >> "$1"', path, copy]).rc != 0:
            return False
        length = os.path.getsize(copy) - len(start) - HEADER
        target.seek(len(start))
        target.write(b"data.tar".ljust(16) + header[16:48] + str(length).ljust(10).encode("ascii"))
    return True


def _member(source):
    # type: (IO[bytes]) -> bytes
    header = source.read(HEADER)
    return header + source.read(_padded(header))


def _padded(header):
    # type: (bytes) -> int
    size = int(header[48:58])
    return size + size % 2

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies and checksums files in constant memory, without filling a disk or its write queue."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import ctypes
import errno
import hashlib
import os

from .. import _annotations as t  # noqa: F401

CHUNK_BYTES = 256 << 10
ZEROS = b"\0" * CHUNK_BYTES
FLUSH_BYTES = 32 << 20
"""The most that a file has unwritten. A server on the same disk may have to wait for it before it acknowledges a write."""
RESERVE = 64 << 20
"""Bytes that a copy leaves free, so that others can still write."""
FADV_DONTNEED = 4


def copy(reader, writer, length, meter):
    # type: (t.Any, t.Any, int, t.Any) -> tuple[int, str]
    """Copy at most length bytes, and return their number and SHA-256. Zeros become holes."""
    digest = hashlib.sha256()
    size = 0
    while size < length:
        chunk = reader.read(min(length - size, CHUNK_BYTES))
        if not chunk:
            break
        if size % FLUSH_BYTES == 0:
            _require_reserve(writer.fileno())
        digest.update(chunk)
        if chunk == ZEROS:
            writer.seek(len(chunk), os.SEEK_CUR)
        else:
            writer.write(chunk)
        size += len(chunk)
        if size % FLUSH_BYTES == 0:
            writer.flush()
            os.fsync(writer.fileno())
            drop_cache(writer.fileno())
        meter.add(len(chunk))
    writer.truncate(size)
    writer.flush()
    return size, digest.hexdigest()


def _require_reserve(descriptor):
    # type: (int) -> None
    disk = os.fstatvfs(descriptor)
    has_size = disk.f_blocks > 0  # some network file systems report none
    if has_size and disk.f_bavail * disk.f_frsize < RESERVE:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def checksum(reader, meter):
    # type: (t.Any, t.Any) -> str
    """Return the SHA-256 of an open file."""
    digest = hashlib.sha256()
    for chunk in iter(lambda: reader.read(CHUNK_BYTES), b""):
        digest.update(chunk)
        meter.add(len(chunk))
    return digest.hexdigest()


def drop_cache(descriptor):
    # type: (int) -> None
    """Start to write a file out, and forget its written pages, so that the next read comes from the storage."""
    if hasattr(os, "posix_fadvise"):
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
    else:  # Python 2.7
        whole_file = ctypes.c_int64(0)
        ctypes.CDLL(None).posix_fadvise64(descriptor, whole_file, whole_file, FADV_DONTNEED)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decompresses package contents within the size limits."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import sys
import zlib
from collections.abc import Callable
from typing import Any

from ...module_utils import _limits
from ...module_utils._errors import FleetError
from .model import damaged

try:
    if sys.version_info >= (3, 14):
        from compression import zstd
    else:
        from backports import zstd
except ImportError:
    HAS_ZSTD = False
else:
    HAS_ZSTD = True

_CHUNK = 1 << 20
_TAIL = 1024
_DAMAGED: tuple[type[Exception], ...] = (OSError, EOFError, lzma.LZMAError, zlib.error)
if HAS_ZSTD:
    _DAMAGED += (zstd.ZstdError,)


def _open_plain(source: Any) -> Any:
    return source


def _open_gzip(source: Any) -> gzip.GzipFile:
    return gzip.GzipFile(fileobj=source)


def _open_zstd(source: Any) -> Any:
    return zstd.ZstdFile(source)


_METHODS: dict[str, Callable[[Any], Any]] = {
    "none": _open_plain,
    "gzip": _open_gzip,
    "bzip2": bz2.BZ2File,
    "xz": lzma.LZMAFile,
    "lzma": lzma.LZMAFile,
    "zstd": _open_zstd,
}


class Payload(io.BufferedIOBase):
    """The decompressed archive of a package.

    The caller announces each entry, so an oversized one is refused before it is decompressed. Bytes that belong to no
    entry, such as headers and padding, count as metadata.
    """

    def __init__(self, path: str, source: Any, method: str) -> None:
        super().__init__()
        if method not in _METHODS:
            raise FleetError(
                f"{path} uses the unsupported compression {method}", ", ".join(_METHODS), "Use another build"
            )
        if method == "zstd" and not HAS_ZSTD:
            raise FleetError(
                f"{path} is compressed with zstd, which the controller's Python cannot read",
                remedy="Install the collection's requirements.txt into the environment that runs Ansible. "
                "From Python 3.14 on, use a build of Python that has the module compression.zstd",
            )
        self._path = path
        self._stream = _METHODS[method](source)
        self._position = 0  # in the decompressed archive
        self._entry_end = 0  # the position at which the last announced entry ends
        self._entry_count = 0
        self._bytes_in_memory = 0
        self._tail = b""

    def announce(self, name: str, size: int, is_configuration: bool = False) -> None:
        """Check the next entry against the limits. Its name, and a configuration file's text, stay in memory."""
        self._entry_count += 1
        self._entry_end = self._position + size
        self._bytes_in_memory += len(name)
        if is_configuration:
            self._bytes_in_memory += size
            _limits.CONFIGURATION.check(f"{name} in {self._path}", size)
        _limits.FILES.check(self._path, self._entry_count)
        _limits.UNPACKED.check(self._path, self._entry_end)
        _limits.METADATA.check(self._path, self._bytes_in_memory)

    def read(self, size: int | None = _CHUNK, /) -> bytes:
        """Return up to size bytes."""
        try:
            data: bytes = self._stream.read(size)
        except _DAMAGED as error:
            raise damaged(self._path, f"decompression failed ({error})") from error
        self._position += len(data)
        self._tail = (self._tail + data[-_TAIL:])[-_TAIL:]
        bytes_after_entry = self._position - self._entry_end
        _limits.METADATA.check(self._path, bytes_after_entry)
        return data

    def drain(self) -> bytes:
        """Read to the end, which verifies the stream's checksum, and return the last 1,024 bytes."""
        while self.read():
            pass
        return self._tail

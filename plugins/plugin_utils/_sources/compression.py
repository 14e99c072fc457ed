# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decompresses package contents within the size limits."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import zlib
from collections.abc import Callable
from typing import Any

from ...module_utils import _limits
from ...module_utils._errors import FleetError
from .model import damaged

try:
    import zstandard
except ImportError:
    HAS_ZSTANDARD = False
else:
    HAS_ZSTANDARD = True

_CHUNK = 1 << 20
_ZSTD_INPUT = 1 << 10  # expands to at most 32 MiB
_TAIL = 1024


class _ZstdReader(io.RawIOBase):
    """Reads zstd frames. Unlike zstandard's stream_reader, it detects a truncated frame."""

    def __init__(self, source: Any) -> None:
        super().__init__()
        self._source = source
        self._frame = zstandard.ZstdDecompressor().decompressobj()
        self._output = io.BytesIO()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        count = self._output.readinto(buffer)
        while count == 0 and self._refill():
            count = self._output.readinto(buffer)
        return count

    def _refill(self) -> bool:
        """Decompress the next piece of input, which may give no output. Return False after the last frame."""
        # What follows the end of a frame is the start of the next.
        data = self._frame.unused_data or self._source.read(_ZSTD_INPUT)
        if not data:
            if self._frame.eof:
                return False
            raise EOFError("the zstd frame is incomplete")
        if self._frame.eof:
            self._frame = zstandard.ZstdDecompressor().decompressobj()
        try:
            self._output = io.BytesIO(self._frame.decompress(data))
        except zstandard.ZstdError as error:
            raise OSError(str(error)) from error
        return True


def _open_plain(source: Any) -> Any:
    return source


def _open_gzip(source: Any) -> gzip.GzipFile:
    return gzip.GzipFile(fileobj=source)


def _open_zstd(source: Any) -> io.BufferedIOBase:
    return io.BufferedReader(_ZstdReader(source))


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
        if method == "zstd" and not HAS_ZSTANDARD:
            raise FleetError(
                f"{path} is compressed with zstd, and the Python library zstandard is missing on the controller",
                remedy="Install the collection's requirements.txt into the environment that runs Ansible",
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
        except (OSError, EOFError, lzma.LZMAError, zlib.error) as error:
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

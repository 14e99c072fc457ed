# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests whether the node's dpkg supports the compression of a package.

Distributions added xz and zstd in different dpkg versions, so dpkg is given an empty package with the same member
names.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import tempfile

from ... import _annotations as t  # noqa: F401

_EMPTY_TAR = b"\0" * 1024
# The same in each compression format, in base64.
_COMPRESSED_EMPTY_TAR = {
    "gz": "H4sIAAAAAAACA2NgGAWjYBSMVAAALq+17wAEAAA=",
    "bz2": "QlpoOTFBWSZTWXT1rfcAAARAAMAAAAggADCAKmlFrDi7kinChIOnrW+4",
    "xz": "/Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4AP/AAtdAABv/f//o7d/RjIAAAAMJ2kgl2N4wwABJ4AIAAAALnmurbHEZ/sCAAAAAARZWg==",
    "lzma": "XQAAgAD//////////wAAb/3//6O3gAyC2///n/AAAA==",
    "zst": "KLUv/WAAA00AABAAAAEA+yuABQ==",
}


def is_readable(members, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> bool
    """Return whether dpkg can unpack a package with these members, such as "control.tar.zst data.tar.zst"."""
    with tempfile.NamedTemporaryFile(prefix="dbfleet-", suffix=".deb") as probe:
        probe.write(b"!<arch>\n" + _member("debian-binary", b"2.0\n"))
        for name in members.split():
            probe.write(_member(name, _empty_archive(name)))
        probe.flush()
        return bool(run(["dpkg-deb", "--fsys-tarfile", probe.name]).rc == 0)


def _empty_archive(name):
    # type: (str) -> bytes
    """Return an empty tar archive, compressed as the name says if that format is known."""
    _stem, _dot, suffix = name.rpartition(".")
    if suffix in _COMPRESSED_EMPTY_TAR:
        return base64.b64decode(_COMPRESSED_EMPTY_TAR[suffix])
    return _EMPTY_TAR


def _member(name, content):
    # type: (str, bytes) -> bytes
    """Return a member of an ar archive, padded to an even length."""
    layout = "{name:<16}{time:<12}{uid:<6}{gid:<6}{mode:<8}{size:<10}`\n"
    header = layout.format(name=name, time=0, uid=0, gid=0, mode=100644, size=len(content))
    padding = b"\n" if len(content) % 2 else b""
    return header.encode("ascii") + content + padding

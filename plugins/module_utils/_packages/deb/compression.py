# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests whether the node's dpkg supports the compression of a package.

Distributions added xz and zstd in different dpkg versions, so dpkg is given an empty package with the same member names.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import tempfile

try:
    from typing import Any, Callable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

# An empty tar archive (1,024 zero bytes) in each format, in base64.
_EMPTY = {
    "gz": "H4sIAAAAAAACA2NgGAWjYBSMVAAALq+17wAEAAA=",
    "bz2": "QlpoOTFBWSZTWXT1rfcAAARAAMAAAAggADCAKmlFrDi7kinChIOnrW+4",
    "xz": "/Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4AP/AAtdAABv/f//o7d/RjIAAAAMJ2kgl2N4wwABJ4AIAAAALnmurbHEZ/sCAAAAAARZWg==",
    "lzma": "XQAAgAD//////////wAAb/3//6O3gAyC2///n/AAAA==",
    "zst": "KLUv/WAAA00AABAAAAEA+yuABQ==",
}


def is_readable(members, run):
    # type: (str, Callable[[List[str]], Any]) -> bool
    """Return whether dpkg can unpack a package with these members, such as "control.tar.zst data.tar.zst"."""
    with tempfile.NamedTemporaryFile(prefix="dbfleet-", suffix=".deb") as probe:
        probe.write(b"!<arch>\n" + _member("debian-binary", b"2.0\n"))
        for name in members.split():
            probe.write(_member(name, base64.b64decode(_EMPTY.get(name.rpartition(".")[2], "")) or b"\0" * 1024))
        probe.flush()
        return bool(run(["dpkg-deb", "--fsys-tarfile", probe.name]).rc == 0)


def _member(name, content):
    # type: (str, bytes) -> bytes
    header = "{0:<16}{1:<12}{1:<6}{1:<6}{2:<8}{3:<10}`\n".format(name, 0, 100644, len(content))
    return header.encode("ascii") + content + b"\n" * (len(content) % 2)

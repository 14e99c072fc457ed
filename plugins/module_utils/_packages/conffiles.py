# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tracks which configuration files of a package are edited, for dpkg and rpm alike.

Both record the digest of each configuration file as packaged, and an update silently replaces a file that still has that digest. A rebuilt
package must therefore never contain an edited file byte for byte. Earlier versions of this collection built such packages. The record that
one of them leaves in the package database is called "tainted" here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import hashlib
import os
import stat

from .._host.store import read_json

try:
    from typing import Any, Callable, Dict, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PADDING = b"\n"
"""Appended to an edited file in a rebuilt package: it changes the digest, but not the meaning."""

LINK = "link:"
ALGORITHMS = {32: "md5", 40: "sha1", 56: "sha224", 64: "sha256", 96: "sha384", 128: "sha512"}
"""By the length of a hexadecimal digest."""

Conffile = collections.namedtuple("Conffile", ["path", "location", "digest"])
"""path: in the package; location: on disk; digest: as recorded, or LINK and the target for a symbolic link that rpm recorded."""


def read_bytes(path):
    # type: (str) -> bytes
    with open(path, "rb") as stream:
        return stream.read()


def has_digest(location, digest):
    # type: (str, str) -> bool
    """Return whether a file matches a recorded digest. A file that cannot be verified counts as edited."""
    if digest.startswith(LINK):
        return os.path.islink(location) and LINK + os.readlink(location) == digest
    try:
        return (
            os.path.isfile(location)
            and hashlib.new(ALGORITHMS[len(digest)], read_bytes(location)).hexdigest() == digest
        )
    except (KeyError, ValueError):  # dpkg's "newconffile", or MD5 in FIPS mode
        return False


def staged(stage):
    # type: (str) -> List[Dict[str, Any]]
    """Return the metadata of the packages in the staging directory, each with its path."""
    found = [
        dict(read_json(note), path=note[: -len(".json")]) for note in sorted(glob.glob(os.path.join(stage, "*.json")))
    ]
    return [one for one in found if "name" in one and "source" in one and os.path.isfile(one["path"])]


class Conffiles(object):
    """A package manager's records of configuration files. root prefixes paths on disk; stage is the staging directory."""

    def __init__(self, run, root=""):
        # type: (Callable[..., Any], str) -> None
        self.run = run
        self.root = root

    def listed(self, name):
        # type: (str) -> List[Conffile]
        """Return the configuration files of an installed package."""
        raise NotImplementedError

    def is_tainted(self, name):
        # type: (str) -> bool
        """Return whether the record may hold the digests of edited files."""
        raise NotImplementedError

    def vendor_digests(self, name, packages):
        # type: (str, List[str]) -> List[Dict[str, str]]
        """Return digests by path from each source that shows what the vendor shipped; packages are original package files."""
        raise NotImplementedError

    def suspects(self, name, stage):
        # type: (str, str) -> List[Conffile]
        """Return the files of a tainted record, except those that are verifiably the vendor's."""
        listed = self.listed(name)
        if not listed or not self.is_tainted(name):
            return []
        originals = [one["path"] for one in staged(stage) if one["name"] == name and one["source"] != "rebuilt"]
        known = self.vendor_digests(name, originals)
        unchanged = [one for one in listed if has_digest(one.location, one.digest)]
        shipped = [
            one for one in unchanged if any(has_digest(one.location, digests.get(one.path, "")) for digests in known)
        ]
        return [one for one in listed if one not in shipped]

    def unprotected(self, name, stage):
        # type: (str, str) -> List[str]
        """Return the files that may be edited and that the next update would replace nevertheless."""
        return [one.location for one in self.suspects(name, stage) if has_digest(one.location, one.digest)]

    def edited(self, name, stage):
        # type: (str, str) -> Set[Conffile]
        """Return the files that are edited or deleted, or have to be treated as edited."""
        return {one for one in self.listed(name) if not has_digest(one.location, one.digest)} | set(
            self.suspects(name, stage)
        )

    def substitutes(self, name, stage, directory):
        # type: (str, str, str) -> Dict[str, str]
        """Write what a rebuilt package contains in place of edited and deleted files; return those files by path in the package."""
        found = {}
        for number, one in enumerate(self.edited(name, stage)):
            if not os.path.isdir(one.location):
                found[one.path] = os.path.join(directory, "conffile-{0}".format(number))
                _write_substitute(one.location, found[one.path])
        return found


class NoConffiles(Conffiles):
    """The empty records of an archive install, which never installs configuration files."""

    def listed(self, name):
        # type: (str) -> List[Conffile]
        return []

    def is_tainted(self, name):
        # type: (str) -> bool
        return False


def _write_substitute(location, target):
    # type: (str, str) -> None
    """A deleted file gets a blank substitute: the package manager only respects the deletion of a file that it has on record."""
    info = os.stat(location) if os.path.isfile(location) else None
    with open(target, "wb") as stream:
        stream.write((read_bytes(location) if info else b"") + PADDING)
    if info:
        os.chown(target, info.st_uid, info.st_gid)
    os.chmod(target, stat.S_IMODE(info.st_mode) if info else 0o644)

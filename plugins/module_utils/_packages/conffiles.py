# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tracks which configuration files of a package are edited, for dpkg and rpm alike.

Both record the digest of each configuration file as packaged, and an update silently replaces a file that still has
that digest. A rebuilt package must therefore never contain an edited file byte for byte. Earlier versions of this
collection built such packages. The record that one of them leaves in the package database is called "tainted" here.

In doubt, a file counts as edited: if its digest cannot be verified, and, with a tainted record, unless a staged
original package or the package manager's own lists show that the vendor shipped this content.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import hashlib
import os
import stat

from .. import _annotations as t  # noqa: F401
from .._host.store import read_json

PADDING = b"\n"
"""Appended to an edited file in a rebuilt package: it changes the digest, but not the meaning."""

LINK = "link:"
ALGORITHMS = {32: "md5", 40: "sha1", 56: "sha224", 64: "sha256", 96: "sha384", 128: "sha512"}
"""By the length of a hexadecimal digest."""

Conffile = collections.namedtuple("Conffile", ["path", "location", "digest"])
"""A configuration file. path: in the package; location: on disk; digest: as recorded.

For a symbolic link that rpm recorded, the digest is LINK and the target.
"""


def read_bytes(path):
    # type: (str) -> bytes
    with open(path, "rb") as stream:
        return stream.read()


def has_digest(location, digest):
    # type: (str, str) -> bool
    """Return whether a file matches a recorded digest. A file that cannot be verified counts as edited."""
    if digest.startswith(LINK):
        return os.path.islink(location) and LINK + os.readlink(location) == digest
    if len(digest) not in ALGORITHMS:  # such as dpkg's "newconffile"
        return False
    try:
        if not os.path.isfile(location):
            return False
        return hashlib.new(ALGORITHMS[len(digest)], read_bytes(location)).hexdigest() == digest
    except ValueError:  # MD5 in FIPS mode
        return False


def is_as_recorded(conffile):
    # type: (Conffile) -> bool
    """Return whether the package manager takes a file for unedited."""
    return has_digest(conffile.location, conffile.digest)


def staged(stage):
    # type: (str) -> list[dict[str, t.Any]]
    """Return the metadata of the packages in the staging directory, each with its path."""
    records = []
    for record_file in sorted(glob.glob(os.path.join(stage, "*.json"))):
        record = dict(read_json(record_file), path=record_file[: -len(".json")])
        if "name" in record and "source" in record and os.path.isfile(record["path"]):
            records.append(record)
    return records


class Conffiles(object):
    """A package manager's records of configuration files.

    root prefixes paths on disk. In the methods, name is an installed package, and stage the staging directory.
    """

    def __init__(self, run, root=""):
        # type: (t.Callable[..., t.Any], str) -> None
        self.run = run
        self.root = root

    def listed(self, name):
        # type: (str) -> list[Conffile]
        """Return the configuration files of an installed package."""
        raise NotImplementedError

    def is_tainted(self, name):
        # type: (str) -> bool
        """Return whether the record may hold the digests of edited files."""
        raise NotImplementedError

    def vendor_digests(self, name, packages):
        # type: (str, list[str]) -> list[dict[str, str]]
        """Return the digests by path from each source that shows what the vendor shipped.

        packages are the paths of original package files.
        """
        raise NotImplementedError

    def suspects(self, name, stage):
        # type: (str, str) -> list[Conffile]
        """Return the files of a tainted record, except those that are verifiably the vendor's."""
        listed = self.listed(name)
        if not listed or not self.is_tainted(name):
            return []
        records = [record for record in staged(stage) if record["name"] == name]
        originals = [record["path"] for record in records if record["source"] != "rebuilt"]
        vendor_digests = self.vendor_digests(name, originals)
        return [conffile for conffile in listed if not _is_vendors(conffile, vendor_digests)]

    def unprotected(self, name, stage):
        # type: (str, str) -> list[str]
        """Return the files that may be edited and that the next update would replace nevertheless."""
        return [conffile.location for conffile in self.suspects(name, stage) if is_as_recorded(conffile)]

    def edited(self, name, stage):
        # type: (str, str) -> set[Conffile]
        """Return the files that are edited or deleted, or have to be treated as edited."""
        differing = {conffile for conffile in self.listed(name) if not is_as_recorded(conffile)}
        return differing | set(self.suspects(name, stage))

    def substitutes(self, name, stage, directory):
        # type: (str, str, str) -> dict[str, str]
        """Write what a rebuilt package contains in place of edited and deleted files.

        Return the written files by their paths in the package.
        """
        substitutes = {}
        for number, conffile in enumerate(self.edited(name, stage)):
            if not os.path.isdir(conffile.location):
                substitute = os.path.join(directory, "conffile-{0}".format(number))
                _write_substitute(conffile.location, substitute)
                substitutes[conffile.path] = substitute
        return substitutes


class NoConffiles(Conffiles):
    """The empty records of an archive install, which never installs configuration files."""

    def listed(self, name):
        # type: (str) -> list[Conffile]
        return []

    def is_tainted(self, name):
        # type: (str) -> bool
        return False


def _is_vendors(conffile, vendor_digests):
    # type: (Conffile, list[dict[str, str]]) -> bool
    """Return whether a file is as recorded, and one of the sources shows that the vendor shipped it so."""
    if not is_as_recorded(conffile):
        return False
    return any(has_digest(conffile.location, digests.get(conffile.path, "")) for digests in vendor_digests)


def _write_substitute(location, substitute):
    # type: (str, str) -> None
    """Write a padded copy of an edited file, with its owner and mode, or a blank file for a deleted one."""
    if not os.path.isfile(location):
        # The package manager only respects the deletion of a file that it has on record.
        with open(substitute, "wb") as stream:
            stream.write(PADDING)
        os.chmod(substitute, 0o644)
        return
    status = os.stat(location)
    with open(substitute, "wb") as stream:
        stream.write(read_bytes(location) + PADDING)
    os.chown(substitute, status.st_uid, status.st_gid)
    os.chmod(substitute, stat.S_IMODE(status.st_mode))

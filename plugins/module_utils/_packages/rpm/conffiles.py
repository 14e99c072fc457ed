# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and corrects rpm's records of configuration files.

rpm's record of a package is its header. `rpm --justdb` registers another header without touching any file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import os
import shutil
import stat
import tempfile

from ansible.module_utils.common.text.converters import to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.conffiles import LINK, Conffile, Conffiles
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNKNOWN = "0" * 63 + "1"
"""Recorded when the vendor's digest is lost. No file matches it, so the file counts as edited. All zeros would mean "no digest"."""


class RpmConffiles(Conffiles):
    """A record is the package's header in hexadecimal."""

    def listed(self, name):
        # type: (str) -> List[Conffile]
        table = self._query(name, "[%{FILENAMES}\t%{FILEFLAGS}\t%{FILEDIGESTS}\t%{FILELINKTOS}\n]")
        rows = [line.split("\t") for line in table.splitlines()]
        return [
            Conffile(path, self.root + path, LINK + link if link else digest)
            for path, flags, digest, link in (row for row in rows if len(row) == 4)
            if int(flags) & (rpm_file.CONFIG | rpm_file.GHOST) == rpm_file.CONFIG and (digest or link)
        ]

    def record(self, name):
        # type: (str) -> str
        """Return the current record, for restore(); empty if rpm has none."""
        return self._query(name, "%|HEADERIMMUTABLE?{%{HEADERIMMUTABLE}}|\n").partition("\n")[0]

    def is_tainted(self, name):
        # type: (str) -> bool
        """rpmbuild always names the build host. Tainting packages name none, and have these constants of rpm_file."""
        return self._query(name, "%{BUILDHOST} %{RPMVERSION} %{PAYLOADFLAGS}") == "(none) 4.8.0 1"

    def vendor_digests(self, name, packages):
        # type: (str, List[str]) -> List[Dict[str, str]]
        found = []
        for path in packages:
            try:
                about = rpm_file.read_metadata(path)
            except FleetError:  # a damaged package is no evidence
                continue
            rows = zip(about.paths, about.header.get("FILEDIGESTS", []), about.header.get("FILELINKTOS", []))
            found.append({file: LINK + link if link else digest for file, digest, link in rows})
        return found

    def _query(self, name, query):
        # type: (str, str) -> str
        result = self.run(["rpm", "-q", "--qf", query, name])
        return to_native(result.out) if result.rc == 0 else ""


class WritableRpmConffiles(RpmConffiles):
    """Also corrects records. register(path) puts the header of a package file into the database."""

    def __init__(self, run, register, root=""):
        # type: (Callable[..., Any], Callable[[str], Any], str) -> None
        super(WritableRpmConffiles, self).__init__(run, root)
        self._register = register

    def restore(self, name, record):
        # type: (str, str) -> None
        """Replace the header of a rebuilt package with the original one."""
        current = self.record(name)
        rebuilt = self.is_tainted(name) or self._query(name, "%{BUILDHOST}") == rpm_file.BUILD_HOST
        # The original header of a relocated package (--prefix) names other paths than the installed ones.
        if rebuilt and current != record and set(_about(current).paths) <= set(_about(record).paths):
            self._write(name, _header(record))

    def mark_edited(self, name, paths):
        # type: (str, List[str]) -> None
        """Record files of a rebuilt package as edited, and the record as no longer tainted."""
        about = _about(self.record(name))
        header = dict(about.header, BUILDHOST=rpm_file.BUILD_HOST)  # type: Dict[str, Any]
        for index in map(about.paths.index, paths):
            header["FILEDIGESTS"][index], header["FILELINKTOS"][index] = UNKNOWN, ""
            if stat.S_ISLNK(header["FILEMODES"][index]):
                header["FILEMODES"][index] = stat.S_IFREG | 0o644
        self._write(name, rpm_file.pack_header(header))

    def mark_deleted(self, name, paths):
        # type: (str, List[str]) -> None
        """Do nothing: an rpm update recreates a deleted file even if it is on record, unless the vendor declared it missingok."""

    def _write(self, name, header):
        # type: (str, bytes) -> None
        directory = tempfile.mkdtemp(prefix="dbfleet-")
        try:
            path = os.path.join(directory, name + ".rpm")
            rpm_file.write_without_payload(path, name, header)
            self._register(path)
        finally:
            shutil.rmtree(directory)


def _header(record):
    # type: (str) -> bytes
    return rpm_file.HEADER + b"\0" * 4 + binascii.unhexlify(record)


def _about(record):
    # type: (str) -> rpm_file.Metadata
    return rpm_file.Metadata(rpm_file.parse_header(_header(record)))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads rpm's records of configuration files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..conffiles import LINK, Conffile, Conffiles
from . import rpm_file


class RpmConffiles(Conffiles):
    """rpm records the package's header."""

    def listed(self, name):
        # type: (str) -> list[Conffile]
        conffiles = []
        table = self._query(name, "[%{FILENAMES}\t%{FILEFLAGS}\t%{FILEDIGESTS}\t%{FILELINKTOS}\n]")
        for line in table.splitlines():
            cells = line.split("\t")
            if len(cells) != 4:
                continue
            path, flags, digest, link_target = cells
            recorded = _digest_or_link(digest, link_target)
            if rpm_file.is_packed_conffile(int(flags)) and recorded:
                conffiles.append(Conffile(path, self.root + path, recorded))
        return conffiles

    def is_tainted(self, name):
        # type: (str) -> bool
        """Return whether the header is that of a tainting package."""
        # rpmbuild always names the build host. Tainting packages name none, and have these constants of rpm_file.
        return self._query(name, "%{BUILDHOST} %{RPMVERSION} %{PAYLOADFLAGS}") == "(none) 4.8.0 1"

    def vendor_digests(self, name, packages):
        # type: (str, list[str]) -> list[dict[str, str]]
        sources = []
        for package in packages:
            try:
                metadata = rpm_file.read_metadata(package)
            except FleetError:  # a damaged package is no evidence
                continue
            header = metadata.header
            rows = zip(metadata.paths, header.get("FILEDIGESTS", []), header.get("FILELINKTOS", []))
            sources.append({path: _digest_or_link(digest, link_target) for path, digest, link_target in rows})
        return sources

    def _query(self, name, query):
        # type: (str, str) -> str
        result = self.run(["rpm", "-q", "--qf", query, name])
        return to_native(result.out) if result.rc == 0 else ""


def _digest_or_link(digest, link_target):
    # type: (str, str) -> str
    """Return the digest of a Conffile, or "" if rpm records neither."""
    return LINK + link_target if link_target else digest

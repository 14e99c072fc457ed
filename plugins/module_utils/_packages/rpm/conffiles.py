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

try:
    from typing import Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class RpmConffiles(Conffiles):
    """rpm records the package's header."""

    def listed(self, name):
        # type: (str) -> List[Conffile]
        table = self._query(name, "[%{FILENAMES}\t%{FILEFLAGS}\t%{FILEDIGESTS}\t%{FILELINKTOS}\n]")
        rows = [line.split("\t") for line in table.splitlines()]
        return [
            Conffile(path, self.root + path, LINK + link if link else digest)
            for path, flags, digest, link in (row for row in rows if len(row) == 4)
            if int(flags) & (rpm_file.CONFIG | rpm_file.GHOST) == rpm_file.CONFIG and (digest or link)
        ]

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

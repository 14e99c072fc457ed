# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads dpkg's records of configuration files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..conffiles import Conffile, Conffiles, has_digest, read_bytes
from . import deb_file

try:
    from typing import Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ENTRY = re.compile(r"^ (/.*?) (\S+)((?: obsolete| remove-on-upgrade)*)$", re.MULTILINE)
REBUILT = "Rebuilt-By"
"""The control field of a rebuilt package, which dpkg keeps in its status file."""
BUILD_SLACK = 2.0
"""Seconds that a vendor's build may take between its other files and the list of configuration files."""


class DebConffiles(Conffiles):
    """dpkg records an MD5 digest for each path."""

    def listed(self, name):
        # type: (str) -> List[Conffile]
        record = {path: digest for path, digest, flags in self._entries(name) if not flags}
        locations = self._locations(name) if record else {}
        return [Conffile(path, locations.get(path, self.root + path), record[path]) for path in sorted(record)]

    def obsolete(self, name):
        # type: (str) -> List[str]
        """Return the configuration files that only earlier versions of the package shipped."""
        return [path for path, _digest, flags in self._entries(name) if flags]

    def is_tainted(self, name):
        # type: (str) -> bool
        """Either md5sums contradicts a file that counts as unedited, or the list of configuration files is newer than the vendor's build.

        dpkg preserves modification times, and that list is the one file that a tainting package did not copy.
        """
        if self._query("-W", "-f", "${" + REBUILT + "}", name):
            return False
        known = self._md5sums(name)
        if any(
            known.get(one.path, one.digest) != one.digest and has_digest(one.location, one.digest)
            for one in self.listed(name)
        ):
            return True
        path = self._info(name, "conffiles")
        return os.path.exists(path) and os.path.getmtime(path) > self._built_at(name) + BUILD_SLACK

    def vendor_digests(self, name, packages):
        # type: (str, List[str]) -> List[Dict[str, str]]
        found = [self._md5sums(name)]
        for path in packages:
            try:
                found.append(deb_file.members(path))
            except FleetError:  # a damaged package is no evidence
                continue
        return found

    def _built_at(self, name):
        # type: (str) -> float
        """Return the time of the vendor's build: that of md5sums, which is generated last, or else of the newest packaged file."""
        paths = [self._info(name, "md5sums")]
        if not os.path.exists(paths[0]):
            conffiles = [entry[0] for entry in self._entries(name)]
            paths = [self._info(name, script) for script in ("preinst", "postinst", "prerm", "postrm")]
            paths += [location for path, location in self._locations(name).items() if path not in conffiles]
        return max(
            [os.path.getmtime(path) for path in paths if os.path.isfile(path) and not os.path.islink(path)]
            or [float("inf")]
        )

    def _md5sums(self, name):
        # type: (str) -> Dict[str, str]
        """Rebuilt packages carry the original md5sums. It lists configuration files if dpkg generated it, but not in Debian's packages."""
        path = self._info(name, "md5sums")
        text = to_native(read_bytes(path)) if os.path.exists(path) else ""
        return {"/" + file: digest for digest, file in re.findall(r"(?m)^([0-9a-f]{32}) +(?:\./)?(.+)$", text)}

    def _info(self, name, kind):
        # type: (str, str) -> str
        base = "{0}/var/lib/dpkg/info/{1}".format(self.root, name)
        if not os.path.exists(base + ".list"):  # Multi-Arch: same
            base += ":" + self._query("-W", "-f", "${Architecture}", name)
        return base + "." + kind

    def _entries(self, name):
        # type: (str) -> List[Tuple[str, str, str]]
        return ENTRY.findall(self._query("-W", "-f", "${Conffiles}\\n", name))

    def _locations(self, name):
        # type: (str) -> Dict[str, str]
        return {path: self.root + location for path, location in listed_files(self._query("-L", name))}

    def _query(self, *arguments):
        # type: (*str) -> str
        return to_native(self.run(["dpkg-query"] + list(arguments)).out)


def listed_files(text):
    # type: (str) -> List[Tuple[str, str]]
    """Read what dpkg-query -L prints: path in the package, path on disk. A diverted file lies under another name."""
    pairs = []  # type: List[Tuple[str, str]]
    for line in text.splitlines():
        match = re.match(r"(?:locally diverted|diverted by \S+) to: (/.*)", line)
        if match and pairs:
            pairs[-1] = (pairs[-1][0], match.group(1))
        elif line.startswith("/") and line != "/.":
            pairs.append((line, line))
    return pairs

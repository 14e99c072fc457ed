# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads dpkg's records of configuration files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..conffiles import Conffile, Conffiles, is_as_recorded, read_bytes
from . import deb_file

ENTRY = re.compile(r"^ (/.*?) (\S+)((?: obsolete| remove-on-upgrade)*)$", re.MULTILINE)
MD5SUM = re.compile(r"(?m)^([0-9a-f]{32}) +(?:\./)?(.+)$")
DIVERTED_TO = re.compile(r"(?:locally diverted|diverted by \S+) to: (/.*)")
REBUILT = "Rebuilt-By"
"""The control field of a rebuilt package, which dpkg keeps in its status file."""
BUILD_SLACK = 2.0
"""Seconds that a vendor's build may take between its other files and the list of configuration files."""

Entry = collections.namedtuple("Entry", ["path", "digest", "is_obsolete"])
"""A line of dpkg's field Conffiles."""

ListedFile = collections.namedtuple("ListedFile", ["path", "location"])
"""An installed file. path: in the package; location: on disk, which differs if the file is diverted."""


class DebConffiles(Conffiles):
    """dpkg records an MD5 digest for each path."""

    def listed(self, name):
        # type: (str) -> list[Conffile]
        digests = {entry.path: entry.digest for entry in self._entries(name) if not entry.is_obsolete}
        if not digests:
            return []
        locations = self._locations(name)
        return [Conffile(path, locations.get(path, self.root + path), digests[path]) for path in sorted(digests)]

    def obsolete(self, name):
        # type: (str) -> list[str]
        """Return the configuration files that only earlier versions of the package shipped."""
        return [entry.path for entry in self._entries(name) if entry.is_obsolete]

    def is_tainted(self, name):
        # type: (str) -> bool
        """Return whether md5sums contradicts the record, or the list of configuration files is newer than the build."""
        if self._query("-W", "-f", "${" + REBUILT + "}", name):  # the tainting packages did not have this field
            return False
        md5sums = self._md5sums(name)
        for conffile in self.listed(name):
            is_contradicted = conffile.path in md5sums and md5sums[conffile.path] != conffile.digest
            if is_contradicted and is_as_recorded(conffile):
                return True
        # dpkg preserves modification times, and that list is the one file that a tainting package did not copy.
        conffile_list = self._info_file(name, "conffiles")
        if not os.path.exists(conffile_list):
            return False
        return os.path.getmtime(conffile_list) > self._built_at(name) + BUILD_SLACK

    def vendor_digests(self, name, packages):
        # type: (str, list[str]) -> list[dict[str, str]]
        sources = [self._md5sums(name)]
        for path in packages:
            try:
                sources.append(deb_file.members(path))
            except FleetError:  # a damaged package is no evidence
                continue
        return sources

    def _built_at(self, name):
        # type: (str) -> float
        """Return the time of the vendor's build, or infinity if no file shows it."""
        md5sums = self._info_file(name, "md5sums")
        if os.path.exists(md5sums):  # a build generates it last
            paths = [md5sums]
        else:
            conffiles = [entry.path for entry in self._entries(name)]
            paths = [self._info_file(name, script) for script in ("preinst", "postinst", "prerm", "postrm")]
            paths += [location for path, location in self._locations(name).items() if path not in conffiles]
        times = [os.path.getmtime(path) for path in paths if os.path.isfile(path) and not os.path.islink(path)]
        return max(times) if times else float("inf")

    def _md5sums(self, name):
        # type: (str) -> dict[str, str]
        """Return the digests in a package's md5sums, by path. Rebuilt packages carry the original one.

        It lists configuration files if dpkg generated it, but not in Debian's packages.
        """
        md5sums = self._info_file(name, "md5sums")
        if not os.path.exists(md5sums):
            return {}
        return {"/" + path: digest for digest, path in MD5SUM.findall(to_native(read_bytes(md5sums)))}

    def _info_file(self, name, suffix):
        # type: (str, str) -> str
        """Return the path of one of the files that dpkg keeps for a package."""
        base = "{0}/var/lib/dpkg/info/{1}".format(self.root, name)
        if not os.path.exists(base + ".list"):  # Multi-Arch: same
            base += ":" + self._query("-W", "-f", "${Architecture}", name)
        return base + "." + suffix

    def _entries(self, name):
        # type: (str) -> list[Entry]
        text = self._query("-W", "-f", "${Conffiles}\\n", name)
        return [Entry(path, digest, is_obsolete=bool(flags)) for path, digest, flags in ENTRY.findall(text)]

    def _locations(self, name):
        # type: (str) -> dict[str, str]
        """Return where each of a package's paths is on disk."""
        return {file.path: self.root + file.location for file in listed_files(self._query("-L", name))}

    def _query(self, *arguments):
        # type: (*str) -> str
        return to_native(self.run(["dpkg-query"] + list(arguments)).out)


def listed_files(text):
    # type: (str) -> list[ListedFile]
    """Parse the output of dpkg-query -L, in which a diversion follows the line of its file."""
    files = []  # type: list[ListedFile]
    for line in text.splitlines():
        diversion = DIVERTED_TO.match(line)
        if diversion and files:
            files[-1] = ListedFile(files[-1].path, diversion.group(1))
        elif line.startswith("/") and line != "/.":
            files.append(ListedFile(line, line))
    return files

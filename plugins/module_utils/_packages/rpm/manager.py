# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries, installs and downgrades rpm packages.

rpm is called directly, because yum, dnf and zypper differ on local files, downgrades and hosts without repositories.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import io
import os
import re
import stat

from ansible.module_utils.common.text.converters import to_native

from ..._host.store import read_json
from ..installed import RPM_VERSION
from ..layout import DIRECTORY, FILE, LINK, Change, kind_of
from ..package_manager import Fields, Installed, PackageManager
from . import rpm_file
from .conffiles import RpmConffiles

try:
    from typing import List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

# --oldpackage: for a rollback. --replacepkgs: repeats an interrupted installation.
# --nodeps: node_install_info has checked them, and a distribution-specific name would block a rollback.
INSTALL = ["rpm", "-U", "--oldpackage", "--replacepkgs", "--nodeps"]
UNSIGNED = ["--nodigest", "--nosignature"]
"""Only for a package that was rebuilt on this node. The caller has verified its SHA-256."""
FAILED_SCRIPT = re.compile(r"^.*scriptlet failed.*$", re.MULTILINE)
"""rpm reports a failed post-installation script with this line and exit code 0."""


class Rpm(PackageManager):
    """The package manager of Red Hat and SUSE systems."""

    program = "rpm"

    @staticmethod
    def locked(text):
        # type: (str) -> bool
        """Recent versions wait by themselves."""
        return "transaction lock" in text

    def installed(self, name):
        # type: (str) -> Installed
        """A failed script of the old package leaves both versions in the database. The files belong to the new one."""
        present = self._versions(name)
        return Installed(present[-1] if present else "", len(present) < 2)

    def conffiles(self, root=""):
        # type: (str) -> RpmConffiles
        """Return rpm's records of configuration files."""
        return RpmConffiles(self._run, root)

    def fields(self, path):
        # type: (str) -> Fields
        about = rpm_file.read_metadata(path)
        return Fields(about.name, about.version)

    def changed_at(self, name):
        # type: (str) -> float
        """Return the Unix time of the installation, or 0.0 if the package is not installed."""
        reported = self._query("%{INSTALLTIME}\n", name)
        return max([float(line) for line in reported if line.isdigit()] or [0.0])

    def brought(self, name, path):
        # type: (str, str) -> bool
        """Return whether a file's content is that of a packaged file. In FIPS mode, files with MD5 digests count as edited."""
        with io.open(path, "rb") as source:
            content = source.read()
        known = self._query("[%{FILEDIGESTS}\n]", name)
        try:
            return hashlib.sha256(content).hexdigest() in known or hashlib.md5(content).hexdigest() in known
        except ValueError:
            return False

    def changed_paths(self, name):
        # type: (str) -> List[Change]
        rows = [
            to_native(line).split("\t")
            for line in self._query("[%{FILENAMES}\t%{FILEMODES}\t%{FILEFLAGS}\t%{FILELINKTOS}\n]", name)
        ]
        changes = []
        for path, mode, flags, target in (row for row in rows if len(row) == 4):
            change = Change(
                path,
                LINK if target else DIRECTORY if stat.S_ISDIR(int(mode) & 0xFFFF) else FILE,
                kind_of(self.root + path),
            )
            if (
                not change.found
                or int(flags) & rpm_file.GHOST
                or (int(flags) & rpm_file.CONFIG and change.packaged == FILE)
            ):
                continue
            if change.found != change.packaged or (target and os.readlink(self.root + path) != target):
                changes.append(change)
        return changes

    def install(self, *paths):
        # type: (*str) -> None
        """Install the files."""
        names = [self.fields(path).name for path in paths]
        is_rebuilt = all(read_json(path + ".json").get("source") == "rebuilt" for path in paths)
        # rpm fails on a directory in place of a link.
        excluded = [
            "--excludepath=" + one.path for name in names for one in self.changed_paths(name) if one.found == DIRECTORY
        ]
        with self._changing(names):
            for name in names:
                self._remove_stale_versions(name)
            text = self._change(INSTALL + (UNSIGNED if is_rebuilt else []) + excluded + list(paths), "install", paths)
        failed = FAILED_SCRIPT.search(text)
        if failed:
            raise self._failure("installed {0}, but {1}".format(" and ".join(paths), failed.group(0).strip()), text)

    def remove(self, names):
        # type: (List[str]) -> None
        """Remove the packages if they are installed."""
        present = [name for name in names if self._versions(name)]
        if present:
            with self._changing(present):
                self._change(["rpm", "-e"] + present, "remove", present)

    def _remove_stale_versions(self, name):
        # type: (str) -> None
        """Remove stale versions from the database; the files on disk belong to the last one."""
        others = ["{0}-{1}".format(name, version.rpartition(":")[2]) for version in self._versions(name)[:-1]]
        if others:
            self._change(["rpm", "-e", "--justdb", "--noscripts", "--nodeps"] + others, "forget", others)

    def _versions(self, name):
        # type: (str) -> List[str]
        """Return the versions on record, in the order of their installation."""
        rows = [line.split("\t") for line in self._query("%{INSTALLTIME}\t" + RPM_VERSION + "\n", name)]
        return [row[1] for row in sorted(rows, key=lambda row: int(row[0]))]

    def _query(self, query, name):
        # type: (str, str) -> List[str]
        result = self._run(["rpm", "-q", "--qf", query, name])
        return result.out.splitlines() if result.rc == 0 else []

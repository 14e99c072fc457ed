# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries, installs and downgrades rpm packages.

rpm is called directly, because yum, dnf and zypper differ on local files, downgrades and hosts without repositories.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import io
import os
import re
import stat

from ansible.module_utils.common.text.converters import to_native

from ..._host.store import read_json
from ..installed import RPM_VERSION
from ..layout import DIRECTORY, FILE, LINK, Change, kind_of
from ..order import without_epoch
from ..package_manager import Fields, Installed, PackageManager
from . import rpm_file
from .conffiles import RpmConffiles

# --oldpackage: for a rollback. --replacepkgs: repeats an interrupted installation.
# --nodeps: node_install_info has checked them, and a distribution-specific name would block a rollback.
INSTALL = ["rpm", "-U", "--oldpackage", "--replacepkgs", "--nodeps"]
UNSIGNED = ["--nodigest", "--nosignature"]
"""Only for a package that was rebuilt on this node. The caller has verified its SHA-256."""
FAILED_SCRIPT = re.compile(r"^.*scriptlet failed.*$", re.MULTILINE)
"""rpm reports a failed post-installation script with this line and exit code 0."""

_VersionRecord = collections.namedtuple("_VersionRecord", ["installed_at", "version"])


class Rpm(PackageManager):
    """The package manager of Red Hat and SUSE systems."""

    program = "rpm"

    @staticmethod
    def locked(text):
        # type: (str) -> bool
        """Return whether the output has rpm's lock message. Recent versions wait by themselves."""
        return "transaction lock" in text

    def installed(self, name):
        # type: (str) -> Installed
        """Return the version that was installed last. It is intact if no other one is on record."""
        versions = self._versions(name)
        if not versions:
            return Installed("", intact=True)
        # A failed script of the old package leaves both versions in the database. The files belong to the new one.
        return Installed(versions[-1], intact=len(versions) == 1)

    def conffiles(self, root=""):
        # type: (str) -> RpmConffiles
        """Return rpm's records of configuration files."""
        return RpmConffiles(self._run, root)

    def fields(self, path):
        # type: (str) -> Fields
        """Return the name and version in a package file."""
        metadata = rpm_file.read_metadata(path)
        return Fields(metadata.name, metadata.version)

    def changed_at(self, name):
        # type: (str) -> float
        """Return the Unix time of the installation, or 0.0 if the package is not installed."""
        times = [float(line) for line in self._query("%{INSTALLTIME}\n", name) if line.isdigit()]
        return max(times) if times else 0.0

    def brought(self, name, path):
        # type: (str, str) -> bool
        """Return whether a file has the content of any file of an installed package."""
        with io.open(path, "rb") as source:
            content = source.read()
        digests = self._query("[%{FILEDIGESTS}\n]", name)
        try:
            return hashlib.sha256(content).hexdigest() in digests or hashlib.md5(content).hexdigest() in digests
        except ValueError:  # in FIPS mode, files with MD5 digests count as edited
            return False

    def changed_paths(self, name):
        # type: (str) -> list[Change]
        changes = []
        for line in self._query("[%{FILENAMES}\t%{FILEMODES}\t%{FILEFLAGS}\t%{FILELINKTOS}\n]", name):
            cells = to_native(line).split("\t")
            if len(cells) != 4:
                continue
            path, mode, flags, link_target = cells
            location = self.root + path
            change = Change(path, packaged=_packaged_kind(mode, link_target), found=kind_of(location))
            if not change.found or int(flags) & rpm_file.GHOST:
                continue
            if int(flags) & rpm_file.CONFIG and change.packaged == FILE:
                continue
            has_other_type = change.found != change.packaged
            if has_other_type or (link_target and os.readlink(location) != link_target):
                changes.append(change)
        return changes

    def install(self, *paths):
        # type: (*str) -> None
        """Install the files. Raises FleetError also if only a script of theirs fails."""
        names = [self.fields(path).name for path in paths]
        argv = list(INSTALL)
        if all(read_json(path + ".json").get("source") == "rebuilt" for path in paths):
            argv += UNSIGNED
        for name in names:
            for change in self.changed_paths(name):
                if change.found == DIRECTORY:  # rpm fails on a directory in place of a link
                    argv.append("--excludepath=" + change.path)
        argv += list(paths)

        with self._changing(names):
            for name in names:
                self._remove_stale_versions(name)
            output = self._change(argv, "install", paths)
        failed_script = FAILED_SCRIPT.search(output)
        if failed_script:
            problem = "installed {0}, but {1}".format(" and ".join(paths), failed_script.group(0).strip())
            raise self._failure(problem, output)

    def remove(self, names):
        # type: (list[str]) -> None
        """Remove the packages if they are installed."""
        installed_names = [name for name in names if self._versions(name)]
        if installed_names:
            with self._changing(installed_names):
                self._change(["rpm", "-e"] + installed_names, "remove", installed_names)

    def _remove_stale_versions(self, name):
        # type: (str) -> None
        """Remove stale versions from the database; the files on disk belong to the last one."""
        stale = ["{0}-{1}".format(name, without_epoch(version)) for version in self._versions(name)[:-1]]
        if stale:
            self._change(["rpm", "-e", "--justdb", "--noscripts", "--nodeps"] + stale, "forget", stale)

    def _versions(self, name):
        # type: (str) -> list[str]
        """Return the versions on record, in the order of their installation."""
        records = []
        for line in self._query("%{INSTALLTIME}\t" + RPM_VERSION + "\n", name):
            time, version = line.split("\t")
            records.append(_VersionRecord(int(time), version))
        records.sort(key=lambda record: record.installed_at)
        return [record.version for record in records]

    def _query(self, query, name):
        # type: (str, str) -> list[str]
        """Return the lines that rpm prints for a query format, or none if the package is not installed."""
        result = self._run(["rpm", "-q", "--qf", query, name])
        if result.rc != 0:
            return []
        return result.out.splitlines()


def _packaged_kind(mode, link_target):
    # type: (str, str) -> str
    """Return the type of a path, given its FILEMODES and FILELINKTOS as rpm prints them."""
    if link_target:
        return LINK
    if stat.S_ISDIR(int(mode) & rpm_file.MODE_BITS):
        return DIRECTORY
    return FILE

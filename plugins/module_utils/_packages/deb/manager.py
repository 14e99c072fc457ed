# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries and installs Debian packages non-interactively."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.command import (
    Result,  # noqa: F401
    run_command,
)
from ..._host.procfs import read, read_text
from ..layout import ASIDE, DIRECTORY, FILE, LINK, Change, kind_of
from ..package_manager import DISPENSABLE, Fields, Installed, PackageManager
from .conffiles import DebConffiles, listed_files

# --force-confold: keep edited configuration files without prompting.
# --force-downgrade: on by default, but dpkg.cfg can turn it off, and a rollback needs it.
INSTALL = ["dpkg", "--force-confold", "--force-downgrade", "--install"]

MD5_DIGITS = 32


def parse_status(result):
    # type: (Result) -> Installed
    """Parse the status and version that dpkg-query prints, separated by a tab."""
    status, _tab, version = result.out.strip().partition("\t")
    words = status.split()
    if result.rc != 0 or len(words) != 3:
        return Installed("", intact=True)
    _selection, error_flag, state = words
    # dpkg keeps removed packages as "deinstall ok config-files".
    if state in ("not-installed", "config-files"):
        return Installed("", intact=True)
    return Installed(version, intact=error_flag == "ok" and state == "installed")


class Dpkg(PackageManager):
    """The package manager of Debian and its derivatives."""

    program = "dpkg"

    def __init__(self, install, sleep, run=run_command, info="/var/lib/dpkg/info"):
        # type: (t.Callable[[list[str]], t.Any], t.Callable[[float], t.Any], t.Callable[..., Result], str) -> None
        super(Dpkg, self).__init__(install, sleep, run)
        self._info = info

    @staticmethod
    def locked(text):
        # type: (str) -> bool
        """Return whether the output has the lock message of an old or a current dpkg."""
        return "locked by another process" in text or "Unable to acquire the dpkg" in text

    def installed(self, name):
        # type: (str) -> Installed
        return parse_status(self._run(["dpkg-query", "-W", "-f", "${Status}\t${Version}", name]))

    def conffiles(self, root=""):
        # type: (str) -> DebConffiles
        """Return dpkg's records of configuration files."""
        return DebConffiles(self._run, root)

    def fields(self, path):
        # type: (str) -> Fields
        """Return the name and version in a package file."""
        result = self._run(["dpkg-deb", "-W", "--showformat=${Package}\t${Version}", path])
        name, tab, version = result.out.strip().partition("\t")
        if result.rc != 0 or not tab:
            raise FleetError(
                "{0} is not a Debian package: {1}".format(path, result.err.strip()), remedy="Stage the package again"
            )
        return Fields(name, version)

    def changed_at(self, name):
        # type: (str) -> float
        """Return the Unix time at which the package was last unpacked, or 0.0 if unknown."""
        for path in self._info_files(name, ".list"):
            try:
                return os.stat(path).st_mtime
            except OSError:
                continue
        return 0.0

    def _info_files(self, name, suffix):
        # type: (str, str) -> list[str]
        """Return the two paths that one of dpkg's files for a package may have: without and with an architecture."""
        return [os.path.join(self._info, name + suffix), os.path.join(self._info, name + ":amd64" + suffix)]

    def brought(self, name, path):
        # type: (str, str) -> bool
        """Return whether a file has the content of any file of an installed package."""
        try:
            with open(path, "rb") as source:
                return hashlib.md5(source.read()).hexdigest() in self._digests(name)
        except ValueError:  # in FIPS mode, without MD5, every file counts as edited
            return False

    def _digests(self, name):
        # type: (str) -> set[str]
        """Return the digests in a package's md5sums."""
        for path in self._info_files(name, ".md5sums"):
            try:
                return {line.split()[0] for line in read(path).splitlines() if line.strip()}
            except (IOError, OSError):
                continue
        return set()

    def changed_paths(self, name):
        # type: (str) -> list[Change]
        """Return the operator's links at a package's paths, and the operator's files in place of something else.

        dpkg records neither types nor link targets, so they are inferred. Diverted and dispensable paths are left out.
        """
        locations = dict(listed_files(to_native(self._run(["dpkg-query", "-L", name]).out)))
        if not locations:
            return []
        md5sums = "".join(read_text(path) for path in self._info_files(name, ".md5sums"))
        packaged_kinds = _files_and_directories(locations, md5sums)
        conffiles = to_native(self._run(["dpkg-query", "-W", "-f", "${Conffiles}", name]).out)
        installed_at = self.changed_at(name)

        changes = []
        for path in sorted(locations):
            if locations[path] != path or path.startswith(DISPENSABLE) or " {0} ".format(path) in conffiles:
                continue
            location = self.root + path
            change = Change(path, packaged=packaged_kinds.get(path, LINK), found=kind_of(location))
            if change.found == FILE and change.packaged != FILE:
                # Without md5sums, every packaged file passes for a link.
                if md5sums and _is_newer(location, installed_at):
                    changes.append(change)
            elif change.found == LINK and self._is_operators_link(change, locations, installed_at):
                changes.append(change)
        return changes

    def _is_operators_link(self, change, packaged_paths, installed_at):
        # type: (Change, dict[str, str], float) -> bool
        """Return whether a link at a packaged path is not the package's own, nor the system's."""
        location = self.root + change.path
        directory = os.path.dirname(change.path)
        if directory == "/":  # such as /lib on a merged /usr
            return False
        if change.packaged != LINK or _is_newer(location, installed_at):
            return True
        target = os.path.normpath(os.path.join(directory, os.readlink(location)))
        return os.path.isdir(location) and target not in packaged_paths

    def divert(self, path):
        # type: (str) -> None
        """Make dpkg install a path under another name. The link there then survives even a crash of the host."""
        self._run_dpkg_divert("--add", path)

    def undivert(self, path):
        # type: (str) -> bool
        diverted_to = to_native(self._run(["dpkg-divert", "--truename", path]).out).strip()
        if diverted_to != path + ASIDE:
            return False
        self._run_dpkg_divert("--remove", path)
        return True

    def _run_dpkg_divert(self, action, path):
        # type: (str, str) -> None
        arguments = ["--local", "--divert", path + ASIDE, action, path]
        result = self._run(["dpkg-divert", "--no-rename"] + arguments)
        if "--no-rename" in result.err:  # before 1.19.1, the option is unknown, and it is the default
            self._run(["dpkg-divert"] + arguments)

    def install(self, *paths):
        # type: (*str) -> None
        """Install the files in order, and restore package holds, which dpkg clears."""
        names = [self.fields(path).name for path in paths]
        self._change_keeping_holds(names, INSTALL + list(paths), "install", paths)

    def remove(self, names):
        # type: (list[str]) -> None
        """Remove the packages if they are installed, keeping their configuration, and their holds for a rollback."""
        installed_names = [name for name in names if self.installed(name).version]
        if installed_names:
            argv = ["dpkg", "--remove"] + installed_names
            self._change_keeping_holds(installed_names, argv, "remove", installed_names)

    def _change_keeping_holds(self, names, argv, verb, objects):
        # type: (list[str], list[str], str, t.Iterable[str]) -> None
        """Run a command that changes these packages, and set their holds again even if it fails."""
        selections = self._run(["dpkg", "--get-selections"] + names).out.splitlines()
        holds = [line for line in selections if line.endswith("hold")]
        prefix = []  # type: list[str]
        if self.lock.has_frontend():  # dpkg would otherwise try to take that lock itself
            prefix = ["env", "DPKG_FRONTEND_LOCKED=1"]
        with self._changing(names):
            try:
                self._change(prefix + argv, verb, objects)
            finally:
                if holds:
                    self._run(prefix + ["dpkg", "--set-selections"], data="\n".join(holds) + "\n")


def _files_and_directories(paths, md5sums):
    # type: (t.Iterable[str], str) -> dict[str, str]
    """Return the type of each packaged path that has a digest (FILE), or other paths below it (DIRECTORY)."""
    kinds = {}
    for line in md5sums.splitlines():
        relative_path = line[MD5_DIGITS:].lstrip()
        kinds[os.path.normpath("/" + relative_path)] = FILE
    for path in paths:
        kinds[os.path.dirname(path)] = DIRECTORY
    return kinds


def _is_newer(location, installed_at):
    # type: (str, float) -> bool
    """Return whether a file or link was modified after the installation, whose time is 0.0 if it is unknown."""
    return 0 < installed_at < os.lstat(location).st_mtime

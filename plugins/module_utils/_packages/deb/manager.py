# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries and installs Debian packages non-interactively."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._host.command import run_command
from ..._host.procfs import read_text
from ..layout import ASIDE, DIRECTORY, FILE, LINK, Change, kind_of
from ..package_manager import DISPENSABLE, Fields, Installed, PackageManager
from .conffiles import DebConffiles, listed_files

try:
    from typing import Any, Callable, List, Set  # noqa: F401 (read by type comments)

    from ..._host.command import Result  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

# --force-confold: keep edited configuration files without prompting.
# --force-downgrade: on by default, but dpkg.cfg can turn it off, and a rollback needs it.
INSTALL = ["dpkg", "--force-confold", "--force-downgrade", "--install"]


def parse_status(result):
    # type: (Result) -> Installed
    """Read the response of dpkg-query; dpkg keeps removed packages as "deinstall ok config-files"."""
    status, _tab, version = result.out.strip().partition("\t")
    words = status.split()
    if result.rc != 0 or len(words) != 3 or words[2] in ("not-installed", "config-files"):
        return Installed("", True)
    return Installed(version, words[1:] == ["ok", "installed"])


class Dpkg(PackageManager):
    """The package manager of Debian and its derivatives."""

    program = "dpkg"

    def __init__(self, install, sleep, run=run_command, info="/var/lib/dpkg/info"):
        # type: (Callable[[List[str]], Any], Callable[[float], Any], Callable[..., Result], str) -> None
        super(Dpkg, self).__init__(install, sleep, run)
        self._info = info

    @staticmethod
    def locked(text):
        # type: (str) -> bool
        """Match the messages of old and current dpkg."""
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
        for candidate in (name + ".list", name + ":amd64.list"):
            try:
                return os.stat(os.path.join(self._info, candidate)).st_mtime
            except OSError:
                continue
        return 0.0

    def brought(self, name, path):
        # type: (str, str) -> bool
        """Return whether a file's content is that of a packaged file. In FIPS mode, without MD5, every file counts as edited."""
        try:
            with open(path, "rb") as source:
                return hashlib.md5(source.read()).hexdigest() in self._digests(name)
        except ValueError:
            return False

    def _digests(self, name):
        # type: (str) -> Set[str]
        for candidate in (name + ".md5sums", name + ":amd64.md5sums"):
            try:
                with open(os.path.join(self._info, candidate)) as source:
                    return {line.split()[0] for line in source if line.strip()}
            except (IOError, OSError):
                continue
        return set()

    def changed_paths(self, name):
        # type: (str) -> List[Change]
        """dpkg records neither types nor link targets, so they are inferred.

        A link is the operator's if it is newer than the installation, or leads to a directory outside the package.
        """
        listed = dict(listed_files(to_native(self._run(["dpkg-query", "-L", name]).out)))
        sums = "".join(read_text(os.path.join(self._info, name + suffix)) for suffix in (".md5sums", ":amd64.md5sums"))
        packaged = {os.path.normpath("/" + line[32:].lstrip()): FILE for line in sums.splitlines()}
        packaged.update((os.path.dirname(path), DIRECTORY) for path in listed)
        conffiles = to_native(self._run(["dpkg-query", "-W", "-f", "${Conffiles}", name]).out) if listed else ""
        installed_at, changes = self.changed_at(name), []
        for path in sorted(one for one in listed if listed[one] == one and not one.startswith(DISPENSABLE)):
            location = self.root + path
            change = Change(path, packaged.get(path, LINK), kind_of(location))
            if (
                change.found not in (LINK, FILE)
                or change.packaged == change.found == FILE
                or " {0} ".format(path) in conffiles
            ):
                continue
            is_newer = 0 < installed_at < os.lstat(location).st_mtime
            if change.found == FILE:
                changes += [change] if is_newer and sums else []
                continue
            target = os.path.normpath(os.path.join(os.path.dirname(path), os.readlink(location)))
            is_system = os.path.dirname(path) == "/"  # such as /lib on a merged /usr
            if not is_system and (
                is_newer or change.packaged != LINK or (os.path.isdir(location) and target not in listed)
            ):
                changes.append(change)
        return changes

    def divert(self, path):
        # type: (str) -> None
        """The link then survives even a crash of the host."""
        self._divert("--add", path)

    def undivert(self, path):
        # type: (str) -> bool
        is_ours = to_native(self._run(["dpkg-divert", "--truename", path]).out).strip() == path + ASIDE
        if is_ours:
            self._divert("--remove", path)
        return bool(is_ours)

    def _divert(self, action, path):
        # type: (str, str) -> None
        arguments = ["--local", "--divert", path + ASIDE, action, path]
        if (
            "--no-rename" in self._run(["dpkg-divert", "--no-rename"] + arguments).err
        ):  # unknown, and the default, before 1.19.1
            self._run(["dpkg-divert"] + arguments)

    def install(self, *paths):
        # type: (*str) -> None
        """Install the files in order, and restore package holds, which dpkg clears."""
        self._keeping_holds([self.fields(path).name for path in paths], INSTALL + list(paths), "install", paths)

    def remove(self, names):
        # type: (List[str]) -> None
        """Remove the packages if they are installed, keeping their configuration, and their holds for a rollback."""
        present = [name for name in names if self.installed(name).version]
        if present:
            self._keeping_holds(present, ["dpkg", "--remove"] + present, "remove", present)

    def _keeping_holds(self, names, argv, verb, subjects):
        # type: (List[str], List[str], str, Any) -> None
        held = [
            line for line in self._run(["dpkg", "--get-selections"] + names).out.splitlines() if line.endswith("hold")
        ]
        prefix = ["env", "DPKG_FRONTEND_LOCKED=1"] if self.lock.has_frontend() else []
        with self._changing(names):
            try:
                self._change(prefix + argv, verb, subjects)
            finally:
                if held:
                    self._run(prefix + ["dpkg", "--set-selections"], data="\n".join(held) + "\n")

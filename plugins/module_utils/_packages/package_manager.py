# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The base class of dpkg and rpm, which waits for their locks and reports their failures."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.command import run_command
from .layout import Change, LinkGuard  # noqa: F401 (read by type comments)
from .lock import LIMIT, PackageLock

Installed = collections.namedtuple("Installed", ["version", "intact"])
"""version: "" if the package is not installed; intact: False after an interrupted or failed installation."""

Fields = collections.namedtuple("Fields", ["name", "version"])
"""What a package file says that it holds."""

LEFT_BESIDE = (".dpkg-dist", ".dpkg-new", ".dpkg-old", ".rpmnew", ".rpmsave", ".rpmorig")
"""Suffixes of the files that dpkg and rpm leave beside an edited configuration file."""
DISPENSABLE = tuple("/usr/share/" + name for name in ("doc", "man", "info", "locale", "licenses", "lintian"))
"""Directories that minimal systems exclude (path-exclude in dpkg.cfg, tsflags=nodocs in yum)."""
VARIABLE_DIRECTORIES = ("/var/lib/", "/var/log/", "/var/cache/", "/var/run/", "/run/")
"""Operators mount, move and empty the directories below these."""
PLACEHOLDERS = (".gitkeep", ".keepdir", ".keep", ".placeholder")
"""Files that only keep their directory from being empty. InfluxData's packages have the first two."""
TAIL = 30
"""Output lines to keep. Missing dependencies are listed before the error."""
LOCK_PAUSE = 2.0
"""Seconds between attempts while another process holds the lock."""


def may_be_missing(path):
    # type: (str) -> bool
    """Return whether a package can be rebuilt without one of its files."""
    return path.startswith(DISPENSABLE + VARIABLE_DIRECTORIES) or os.path.basename(path) in PLACEHOLDERS


class PackageManager(object):
    """What dpkg and rpm share.

    install(argv) runs a command that changes packages. It returns the exit code (None after a timeout) and the output.
    """

    program = ""

    def __init__(self, install, sleep, run=run_command):
        # type: (t.Callable[[list[str]], t.Any], t.Callable[[float], t.Any], t.Callable[..., t.Any]) -> None
        self._install = install
        self._sleep = sleep
        self._run = run
        self.root = ""  # prefixes installed paths in tests
        self.lock = PackageLock()
        self.links = LinkGuard(self, "")

    def changed_paths(self, name):
        # type: (str) -> list[Change]
        """Return an installed package's paths whose type or link target was changed, except configuration files."""
        raise NotImplementedError

    def divert(self, path):
        # type: (str) -> None
        """Make the package manager leave a path alone, if it can."""

    def undivert(self, path):
        # type: (str) -> bool
        """Undo divert(), and return whether it was in force."""
        return False

    def restore_links(self):
        # type: () -> None
        """Restore the operator's links after a killed installation."""
        self.links.restore()

    @contextlib.contextmanager
    def _changing(self, names):
        # type: (list[str]) -> t.Iterator[None]
        """Keep the operator's links, and lend our lock, while the block installs or removes these packages."""
        self.links.save(names)
        try:
            with self.lock.lent():
                yield
        finally:
            self.links.restore()

    @staticmethod
    def locked(text):
        # type: (str) -> bool
        """Return whether the output says that another process holds the lock."""
        raise NotImplementedError

    def _change(self, argv, verb, objects):
        # type: (list[str], str, t.Iterable[str]) -> str
        """Run the package manager and return its output. Retries while its lock is held.

        verb and objects describe the command in an error.
        """
        waited = 0.0
        exit_code, output = self._install(argv)
        while exit_code != 0 and self.locked(output) and waited < LIMIT:
            self._sleep(LOCK_PAUSE)
            waited += LOCK_PAUSE
            exit_code, output = self._install(argv)
        named = " and ".join(objects)
        if exit_code is None:
            raise FleetError("{0} timed out on {1} and is still running".format(self.program, named))
        if exit_code != 0:
            raise self._failure("could not {0} {1} (exit code {2})".format(verb, named, exit_code), output)
        return output

    def _failure(self, problem, output):
        # type: (str, str) -> FleetError
        """Return the error for a failed command, with the end of its output as log_tail."""
        lines = [line for line in output.splitlines() if line.strip()]
        return FleetError("{0} {1}".format(self.program, problem), log_tail=lines[-TAIL:])

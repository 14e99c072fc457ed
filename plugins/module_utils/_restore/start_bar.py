# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a service from starting until a restore allows it, also after a kill or a reboot, unlike _host/hold.py."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import files
from .server_files import rewrite

DROP_IN = """# A restore is unfinished, so this service must not start. Finish it with dbfleet.upgrade.restore.
[Unit]
ConditionPathExists=!{0}
"""
EXECUTABLE = 0o111


class Bar(object):
    """This one does nothing. It serves a container without a unit, which only its placeholder holds."""

    def files(self):
        # type: () -> list[str]
        """Return the files that the restore of the configuration must leave alone."""
        return []

    def close(self):
        # type: () -> None
        """Keep the service from starting."""

    def open(self):
        # type: () -> None
        """Let it start again."""


class UnitBar(Bar):
    """A drop-in that makes every start a successful no-op, from the next reload on."""

    def __init__(self, directory):
        # type: (str) -> None
        self._directory = directory
        self._path = os.path.join(directory, "dbfleet-restore.conf")

    def files(self):
        # type: () -> list[str]
        return [self._path]

    def close(self):
        # type: () -> None
        if not os.path.exists(self._path):
            rewrite(self._path, DROP_IN.format(self._path.replace("%", "%%")))

    def open(self):
        # type: () -> None
        files.remove_file(self._path)
        if os.path.isdir(self._directory) and not os.listdir(self._directory):
            files.remove_entry(self._directory)


class ScriptBar(Bar):
    """The boot and Debian's package scripts skip an init script that is not executable. Close it after each change."""

    def __init__(self, path):
        # type: (str) -> None
        self._path = path

    def close(self):
        # type: () -> None
        if os.path.exists(self._path):
            os.chmod(self._path, files.ownership(self._path)["mode"] & ~EXECUTABLE)
            files.sync_path(self._path)

    def open(self):
        # type: () -> None
        if os.path.exists(self._path):
            mode = files.ownership(self._path)["mode"]
            for_readers = (mode >> 2) & EXECUTABLE
            os.chmod(self._path, mode | for_readers)

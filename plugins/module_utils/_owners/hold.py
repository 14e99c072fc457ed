# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds a package at its installed version, with apt, the versionlock plugin of dnf and yum, or zypper.

A versionlock entry names a version, so it holds only while that is the installed one. The list is replaced atomically,
and our entry gets a comment (MARK), by which a later run recognizes it. A hold does not stop every tool: see
docs/owners.md. `root` prefixes absolute paths in tests.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import io
import os
import re
import stat

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.error_output import failure_text
from .._host.files import write_file
from .._packages.rpm.policy import LOCK_PLUGINS, MARK
from .jobs import lines, read

LOCK_ATTEMPTS = 150
LOCK_PAUSE = 2.0
"""How often, and after how many seconds, a command is tried while the package manager is busy."""
DNF_ENTRY = "{name}-{epoch}:{version}.*"
YUM_ENTRY = "{epoch}:{name}-{version}.*"


class Hold(object):
    """The hold of a package, which is a result of installed.package().

    tool is apt, versionlock or zypper, or "" if the node cannot hold the package.
    """

    def __init__(self, package, root=""):
        # type: (dict[str, t.Any], str) -> None
        self._package = package
        self._root = root
        self._lock_list = ""
        self.tool = ""
        if package["manager"] == "dpkg":
            self.tool = "apt"
        elif package["manager"] == "rpm":
            self._lock_list = _lock_list(root)
            if self._lock_list:
                self.tool = "versionlock"
            elif os.path.exists(root + "/usr/bin/zypper"):
                self.tool = "zypper"

    def is_set(self):
        # type: () -> bool
        """Return whether the package is installed and held at that version."""
        if not self.tool or not self._package["installed"]:
            return False
        name = self._package["name"]
        if self.tool == "apt":
            return bool(self._package["status"].startswith("hold "))
        if self.tool == "zypper":
            # A lock with a version applies to some versions only.
            patterns = re.findall(r"(?m)^solvable_name: *(\S+)$(?!\nversion:)", read(self._root + "/etc/zypp/locks"))
            return any(fnmatch.fnmatch(name, pattern) for pattern in patterns)
        entries = self._entries(name)
        if not entries:
            return False
        for_installed_version = (self._entry(DNF_ENTRY), self._entry(YUM_ENTRY))
        return all(entry in for_installed_version for entry in entries)

    def own_entries(self, names):
        # type: (list[str]) -> list[str]
        """Return the versionlock entries that an earlier run wrote for these packages."""
        all_lines = read(self._lock_list).splitlines()
        own = []  # type: list[str]
        for name in names:
            own += [entry for entry in self._entries(name) if MARK + entry in all_lines]
        return own

    def set(self, names, run, sleep):
        # type: (list[str], t.Callable[..., t.Any], t.Callable[[float], t.Any]) -> None
        """Hold the package, or raise FleetError. names are those of the packages that it may have replaced."""
        name = self._package["name"]
        if not self.tool:
            raise FleetError("The node has no tool that can hold " + name)
        if self.tool == "versionlock":
            self._replace_entries(self._entries(name) + self.own_entries(names))
        elif self.tool == "apt":
            _run_when_free(["dpkg", "--set-selections"], name + " hold\n", run, sleep)
        else:
            _run_when_free(["zypper", "-n", "addlock", name], None, run, sleep)

    def _entries(self, name):
        # type: (str) -> list[str]
        """Return the versionlock entries of a package, for any version."""
        pattern = r"(?:\d+:)?{0}-[\d*]".format(re.escape(name))
        return [line for line in lines(self._lock_list) if re.match(pattern, line)]

    def _entry(self, form):
        # type: (str) -> str
        """Return the versionlock entry for the installed version, in the form DNF_ENTRY or YUM_ENTRY."""
        epoch, _colon, version = self._package["version"].rpartition(":")
        return form.format(name=self._package["name"], epoch=epoch or 0, version=version)

    def _replace_entries(self, old_entries):
        # type: (list[str]) -> None
        """Remove versionlock entries with their marks, and append a marked one for the installed version."""
        has_dnf = os.path.exists(self._root + "/usr/bin/dnf")
        new_entry = self._entry(DNF_ENTRY if has_dnf else YUM_ENTRY)
        dropped = []
        for entry in old_entries + [new_entry]:
            dropped += [to_bytes(entry), to_bytes(MARK + entry)]
        with io.open(self._lock_list, "rb") as stream:
            new_lines = [line for line in stream.read().splitlines() if line.strip() not in dropped]
        new_lines += [to_bytes(MARK + new_entry), to_bytes(new_entry)]
        content = b"\n".join(new_lines) + b"\n"
        info = os.stat(self._lock_list)
        write_file(io.BytesIO(content), self._lock_list, (info.st_uid, info.st_gid, stat.S_IMODE(info.st_mode)))


def _run_when_free(argv, data, run, sleep):
    # type: (list[str], t.Optional[str], t.Callable[..., t.Any], t.Callable[[float], t.Any]) -> None
    """Run a package manager's command, and repeat it while another process has its lock. Raises FleetError."""
    for _attempt in range(LOCK_ATTEMPTS):
        result = run(argv, data=data)
        if result.rc == 0:
            return
        if "locked by" not in result.out + result.err:
            break
        sleep(LOCK_PAUSE)
    raise FleetError(failure_text(result))


def _lock_list(root):
    # type: (str) -> str
    """Return the path of the list of an enabled versionlock plugin, or ""."""
    if os.path.realpath(root + "/usr/bin/dnf").endswith("dnf5"):  # dnf 5 does not read that list
        return ""
    for directory in LOCK_PLUGINS:
        config = read(root + directory + "/versionlock.conf")
        list_setting = re.search(r"(?m)^locklist\s*=\s*(\S+)", config)
        is_enabled = re.search(r"(?mi)^enabled\s*=\s*(?:1|true|yes|on)\b", config)
        if not list_setting or not is_enabled:
            continue
        path = root + list_setting.group(1)
        if os.path.isfile(path):
            return path
    return ""

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds a package at its installed version, with apt, the versionlock plugin of dnf and yum, or zypper."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import io
import os
import re
import stat

from ansible.module_utils.common.text.converters import to_bytes

from .._errors import FleetError
from .._host.error_output import failure_text
from .._host.files import write_file
from .._packages.rpm.policy import LOCK_PLUGINS, MARK
from .jobs import lines, read

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOCK_ATTEMPTS = 150
LOCK_PAUSE = 2.0


class Hold(object):
    """package is a result of installed.package. tool is apt, versionlock or zypper, or "" if the node cannot hold the package."""

    def __init__(self, package, root=""):
        # type: (Dict[str, Any], str) -> None
        self._package, self._root = package, root
        self._list = _lock_list(root) if package["manager"] == "rpm" else ""
        self.tool = "apt" if package["manager"] == "dpkg" else "versionlock" if self._list else ""
        if package["manager"] == "rpm" and not self.tool and os.path.exists(root + "/usr/bin/zypper"):
            self.tool = "zypper"

    def is_set(self):
        # type: () -> bool
        if not self.tool or not self._package["installed"]:
            return False
        if self.tool == "apt":
            return bool(self._package["status"].startswith("hold "))
        if self.tool == "zypper":
            patterns = re.findall(r"(?m)^solvable_name: *(\S+)$(?!\nversion:)", read(self._root + "/etc/zypp/locks"))
            return any(fnmatch.fnmatch(self._package["name"], one) for one in patterns)
        entries = self._entries(self._package["name"])
        return bool(entries) and set(entries) <= set(self._spellings())

    def own_entries(self, names):
        # type: (List[str]) -> List[str]
        """Return the versionlock entries that an earlier run wrote for these packages."""
        return [one for name in names for one in self._entries(name) if MARK + one in read(self._list).splitlines()]

    def set(self, names, run, sleep):
        # type: (List[str], Callable[..., Any], Callable[[float], Any]) -> None
        """Hold the package. names are those of the packages that it may have replaced."""
        name = self._package["name"]
        if not self.tool:
            raise FleetError("The node has no tool that can hold " + name)
        if self.tool == "versionlock":
            self._replace(self._entries(name) + self.own_entries(names))
            return
        argv, data = (
            (["dpkg", "--set-selections"], name + " hold\n")
            if self.tool == "apt"
            else (["zypper", "-n", "addlock", name], None)
        )
        for _attempt in range(LOCK_ATTEMPTS):
            result = run(argv, data=data)
            if result.rc == 0:
                return
            if "locked by" not in result.out + result.err:
                break
            sleep(LOCK_PAUSE)
        raise FleetError(failure_text(result))

    def _entries(self, name):
        # type: (str) -> List[str]
        return [line for line in lines(self._list) if re.match(r"(?:\d+:)?{0}-[\d*]".format(re.escape(name)), line)]

    def _spellings(self):
        # type: () -> List[str]
        """Return the installed version as dnf and as yum write it."""
        epoch, _colon, version = self._package["version"].rpartition(":")
        return [form.format(self._package["name"], epoch or 0, version) for form in ("{0}-{1}:{2}.*", "{1}:{0}-{2}.*")]

    def _replace(self, entries):
        # type: (List[str]) -> None
        entry = self._spellings()[0 if os.path.exists(self._root + "/usr/bin/dnf") else 1]
        dropped = [to_bytes(prefix + one) for one in entries + [entry] for prefix in ("", MARK)]
        with io.open(self._list, "rb") as stream:
            kept = [line for line in stream.read().splitlines() if line.strip() not in dropped]
        content, info = b"\n".join(kept + [to_bytes(MARK + entry), to_bytes(entry), b""]), os.stat(self._list)
        write_file(io.BytesIO(content), self._list, (info.st_uid, info.st_gid, stat.S_IMODE(info.st_mode)))


def _lock_list(root):
    # type: (str) -> str
    """Return the list of an enabled versionlock plugin, or "". dnf 5 does not read it."""
    for directory in () if os.path.realpath(root + "/usr/bin/dnf").endswith("dnf5") else LOCK_PLUGINS:
        config = read(root + directory + "/versionlock.conf")
        named = re.search(r"(?m)^locklist\s*=\s*(\S+)", config)
        if (
            named
            and re.search(r"(?mi)^enabled\s*=\s*(?:1|true|yes|on)\b", config)
            and os.path.isfile(root + named.group(1))
        ):
            return root + named.group(1)
    return ""

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the user and groups under which a service's binary is run."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import grp
import os
import pwd

from . import procfs, unit_environment, unit_files
from .command import run_command

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Account(collections.namedtuple("Account", ["uid", "gid", "groups"])):
    """A user and a primary group, which need not have names, and the groups that a unit adds to the user's own."""

    def switch(self):
        # type: () -> None
        """Drop root's privileges permanently. Call this in a child process."""
        if os.geteuid() == 0 and self.uid != 0:
            os.initgroups(procfs.user_name(self.uid), self.gid)
            os.setgroups(sorted(set(os.getgroups()).union(self.groups)))
            os.setgid(self.gid)
            os.setuid(self.uid)

    def run(self, argv, environ=None):
        # type: (List[str], Optional[Dict[str, str]]) -> Any
        return run_command(argv, environ, account=self)


def account_for(binary, service=None):
    # type: (str, Optional[Dict[str, Any]]) -> Account
    """Return the account of the service, else of a process that runs the binary, else of the file's owner.

    service is the result of service_info.service(). The owner can change the file, so running it grants that user nothing.
    """
    real, info, service = os.path.realpath(binary), os.stat(binary), service or {}
    sources = [service] + [one for one in procfs.find(os.path.basename(real)) if one["exe"] == real]
    if not service.get("user") and os.path.basename((service.get("exec") or "").partition(" ")[0]) == os.path.basename(
        binary
    ):
        sources.append({"user": "root"})  # a stopped unit without User=
    for source in sources:
        uid, gid = _number(source.get("user"), pwd.getpwnam), _number(source.get("group"), grp.getgrnam)
        if uid is not None:
            unit = source.get("unit") or (procfs.service_unit(source["pid"]) if source.get("pid") else None)
            return Account(uid, _primary_group(uid) if gid is None else gid, unit_groups(unit))
    return Account(info.st_uid, _primary_group(info.st_uid), [])


def has_access(account, mode, path):
    # type: (Any, str, str) -> bool
    """Return whether an account may read (r), write (w) or execute (x) a path."""
    return not account.run(["test", "-" + mode, path]).rc


def unit_groups(name):
    # type: (Optional[str]) -> List[int]
    """Return the groups that a systemd unit names for its next start."""
    unit = unit_files.after_reload(unit_environment.show(name, run_command)) if name else {}
    names = [unit_files.value(unit, "Group")] + " ".join(unit.get("SupplementaryGroups", [])).split()
    return [gid for gid in (_number(one, grp.getgrnam) for one in names) if gid is not None]


def _number(name, lookup):
    # type: (Optional[str], Callable[[str], Any]) -> Optional[int]
    try:
        return int(name if name.isdigit() else lookup(name)[2]) if name else None
    except KeyError:
        return None


def _primary_group(uid):
    # type: (int) -> int
    try:
        return pwd.getpwuid(uid).pw_gid
    except KeyError:
        return uid

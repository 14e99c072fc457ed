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

from .. import _annotations as t  # noqa: F401
from . import procfs, unit_environment, unit_files
from .command import run_command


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
        # type: (list[str], t.Optional[dict[str, str]]) -> t.Any
        """Run a command under this account, and return its Result."""
        return run_command(argv, environ, account=self)


def account_for(binary, service=None):
    # type: (str, t.Optional[dict[str, t.Any]]) -> Account
    """Return the account of the service, else of a process that runs the binary, else of the file's owner.

    service is the result of service_info.service().
    """
    file_owner = os.stat(binary).st_uid
    for source in _account_sources(binary, service or {}):
        uid = _numeric_id(source.get("user"), pwd.getpwnam)
        if uid is None:
            continue
        gid = _numeric_id(source.get("group"), grp.getgrnam)
        if gid is None:
            gid = _primary_group(uid)
        unit = source.get("unit")
        if not unit and source.get("pid"):
            unit = procfs.service_unit(source["pid"])
        return Account(uid, gid, unit_groups(unit))
    # The owner can change the file, so running it grants that user nothing.
    return Account(file_owner, _primary_group(file_owner), [])


def _account_sources(binary, service):
    # type: (str, dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the service and the binary's processes, in order of precedence. Each may have user, group, unit, pid."""
    real_path = os.path.realpath(binary)
    sources = [service]
    sources += [process for process in procfs.find(os.path.basename(real_path)) if process["exe"] == real_path]
    unit_program = (service.get("exec") or "").partition(" ")[0]
    if not service.get("user") and os.path.basename(unit_program) == os.path.basename(binary):
        sources.append({"user": "root"})  # a stopped unit without User=
    return sources


def has_access(account, mode, path):
    # type: (t.Any, str, str) -> bool
    """Return whether an account may read (r), write (w) or execute (x) a path."""
    # The shell's own test asks the kernel. That of uutils judges by the mode, without supplementary groups and ACLs.
    return not account.run(["sh", "-c", 'test "$@"', "sh", "-" + mode, path]).rc


def unit_groups(name):
    # type: (t.Optional[str]) -> list[int]
    """Return the existing groups that a systemd unit names for its next start; none without a unit."""
    if not name:
        return []
    unit = unit_files.after_reload(unit_environment.show(name, run_command))
    groups = [unit_files.value(unit, "Group")] + " ".join(unit.get("SupplementaryGroups", [])).split()
    gids = [_numeric_id(group, grp.getgrnam) for group in groups]
    return [gid for gid in gids if gid is not None]


def _numeric_id(name, lookup):
    # type: (t.Optional[str], t.Callable[[str], t.Any]) -> t.Optional[int]
    """Return the id of a user or group that is given by name or number, or None if the name is empty or unknown."""
    if not name:
        return None
    if name.isdigit():
        return int(name)
    try:
        _name, _password, number = lookup(name)[:3]  # the entries of pwd and of grp begin alike
    except KeyError:
        return None
    return int(number)


def _primary_group(uid):
    # type: (int) -> int
    """Return the gid of a user, or the uid itself if the user is unknown."""
    try:
        return pwd.getpwuid(uid).pw_gid
    except KeyError:
        return uid

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The groups through which a service reads its files, such as ssl-cert for a key. A new machine lacks the membership.

Only a group that owns a file or directory of the backup counts. The result is the manifest's field groups.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.paths import path_text
from .._runtime.layout import is_below
from . import manifest


def members_of(group):
    # type: (str) -> t.Optional[list[str]]
    """Return the users that a group lists, or None if the host lacks it."""
    try:
        return list(grp.getgrnam(group).gr_mem)
    except KeyError:
        return None


def memberships(entries, data, look_up=members_of):
    # type: (t.Iterable[dict[str, t.Any]], t.Iterable[str], t.Callable[[str], t.Any]) -> list[dict[str, str]]
    """Return user and group of each membership. The service's users are those that own the data."""
    tops = [manifest.FILES + path_text(path) for path in data]
    users = set()
    groups = set()
    for entry in entries:
        if any(is_below(entry["path"], top) for top in tops):
            if entry["uid"] and entry["user"]:
                users.add(entry["user"])
        elif entry["gid"] and entry["group"]:
            groups.add(entry["group"])
    found = []
    for group in sorted(groups - users):  # the package creates the one with the user's name
        members = users.intersection(look_up(group) or ())
        found += [{"user": user, "group": group} for user in sorted(members)]
    return found


def missing(recorded):
    # type: (list[dict[str, str]]) -> list[dict[str, str]]
    """Return the memberships whose group the host lacks."""
    return [membership for membership in recorded if members_of(membership["group"]) is None]


def restore(recorded, run_command, note, look_up=members_of):
    # type: (list[dict[str, str]], t.Callable[..., t.Any], t.Callable[[str], None], t.Callable[[str], t.Any]) -> None
    """Create the groups and the memberships that are missing. This can be repeated."""
    for membership in recorded:
        members = look_up(membership["group"])
        if membership["user"] in (members or ()):
            continue
        commands = [["usermod", "--append", "--groups", membership["group"], "--", membership["user"]]]
        if members is None:
            commands.insert(0, ["groupadd", "--system", "--", membership["group"]])
        for command in commands:
            result = run_command(command)
            if result.rc:
                problem = "{user} cannot be added to the group {group}: ".format(**membership) + result.err.strip()
                raise FleetError(problem, remedy="add it yourself")
        note("{user} was added to the group {group}, as at the backup".format(**membership))

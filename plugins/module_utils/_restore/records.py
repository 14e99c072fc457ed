# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records that a restore stores on the node, and that node_restore returns. The controller uses these types too.

They are plain dictionaries, so only mypy checks them. A record that is built in steps, that is {} until it is known, or
whose fields an earlier release lacks, has total=False. Times are Unix times, and durations are in seconds.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t
from .._backup.records import MachineComparison, Manifest

# What the server's files say

Shard = t.TypedDict("Shard", {"id": int, "start": int, "end": int})
Policy = t.TypedDict("Policy", {"name": str, "database": str, "policy": str, "duration": int, "shards": "list[Shard]"})
"""Only the shards with files. For a bucket of InfluxDB 2, database is its id."""
Login = t.TypedDict("Login", {"name": str, "secret": str, "rights": "list[str]"})
ServerState = t.TypedDict(
    "ServerState",
    {
        "problem": str,  # alone, if the files cannot be read
        "product": str,
        "policies": "list[Policy]",  # without the server's own
        "check_interval": "t.Optional[float]",  # between retention checks, if there are any
        "logins": "dict[str, Login]",
        "checks_logins": bool,  # they have any effect
        "requires_login": bool,  # anonymous requests are refused
    },
    total=False,
)
Forecast = t.TypedDict("Forecast", {"policy": Policy, "usual": int, "duration": int})
"""policy: as in the backup, with only the shards that the first check deletes. usual: the longer of its durations in the
backup and before the restore. duration: the one that the restore gives it."""
Identity = t.TypedDict(
    "Identity",
    {
        "server": str,  # the id that the metadata got when it was created, or "" without that file
        "shards": "dict[str, str]",  # a mark for each with users' data, and "" for one that is listed but has none
        "expiry": "dict[str, int]",  # when retention deletes a shard
    },
)
"""What tells a server's data from that of a new one. Writes, restarts, compactions and upgrades change no id or mark."""

# restore.json

Installation = t.TypedDict(
    "Installation",
    {
        "package": str,
        "version": str,
        "running": bool,
        "serves": bool,
        "served_version": str,
        # Only in the result:
        "paths": "list[str]",  # those that a restore replaces
        "has_rollback": bool,
        # Only in the record, because package scripts overwrite them:
        "answers": "dict[str, str]",  # of debconf
        "enabled": "t.Optional[bool]",
        "runtime": "list[t.Any]",
        "owners": "list[dict[str, t.Any]]",
        "logs": "list[dict[str, t.Any]]",
        "model": "dict[str, t.Any]",  # of a container
        "package_path": str,  # its package or image, or "" if that could not be kept
    },
    total=False,
)
Backup = t.TypedDict(
    "Backup",
    {
        "name": str,
        "directory": str,
        "path": str,
        "manifest": Manifest,
        "backups": "list[str]",  # the host's finished ones, oldest first
        "incomplete": "list[str]",
        "damaged": "dict[str, list[str]]",  # why any of them is not whole
        "own_backup": str,  # this host's newest, if it is newer than the chosen one of another host
    },
    total=False,
)
"""The chosen backup, or the server before a restore that is undone."""
_Progress = t.TypedDict(
    "_Progress",
    {
        "done": "list[str]",  # the states that were reached, in their order
        "follows_unfinished": bool,  # it began on the remains of another restore, so it cannot return
        "keeps_expired": bool,
        "is_drill": bool,
        "notes": "list[str]",
        # From "prepared" on:
        "places": "list[dict[str, t.Any]]",  # see survey.py
        "works_inside": bool,
        "in_the_way": "list[str]",  # each lost+found that the server would take for a database
        # From "begun" on:
        "former": Installation,
        "former_state": "t.Optional[ServerState]",
        "mounts": "list[str]",  # the mount points that hold the data
        "suffix": str,  # of what is moved aside
        "destinations": "list[str]",  # where former files go, also those of the restores that it follows
        "stopped_at": float,
        # From "saved" on:
        "saved": "list[str]",  # the saved configuration
        "kept": "list[str]",  # the part of it that stays
        "placed": "list[str]",  # the part from the backup
        "kept_certificates": "list[str]",
        "kept_links": "list[str]",
        # From "replaced" on:
        "aside": "list[str]",  # the destinations that have got files
        "landmarks": "list[list[str]]",  # the top entries of the data at the start
        "lengthened": "list[Forecast]",
        "downtime": "t.Optional[float]",
        "process": "list[t.Any]",  # the version, which nothing reads, and then what identifies the server's process
        "identity": "t.Optional[Identity]",
        "started_state": ServerState,  # without the policies
        # In a return:
        "failure": "t.Optional[dict[str, t.Any]]",
        "failed_suffix": str,  # of the data with which the server has failed
        # In a rebuild:
        "taken": "list[str]",  # the settings that came from the peers
        "differing": "list[str]",  # others that differ from theirs
        "unbuilt": "list[str]",  # the design documents that are not known to be built
    },
    total=False,
)


class Stored(Backup, _Progress):
    """The content of restore.json."""


HandedDown = t.TypedDict("HandedDown", {"former": Installation, "destinations": "list[str]"})
Unfinished = t.TypedDict(
    "Unfinished",
    {
        "name": str,
        "directory": str,
        "host": str,
        "rebuild": bool,
        "handed_down": HandedDown,  # only stored: what a restore that follows this one cannot observe
        "state": str,  # only returned, like is_drill
        "is_drill": bool,
    },
    total=False,
)
"""The content of restore-unfinished.json."""

# The result

Earlier = t.TypedDict(
    "Earlier",
    {"name": str, "host": str, "time": float, "is_same": bool, "condition": str, "decision": str},
    total=False,
)
"""A finished restore that the run would repeat or replace. See serving.py."""
# The values of its condition
SERVED = "served"
DOWN = "down"
INCOMPLETE = "incomplete"
UNKNOWN = "unknown"
SUPERSEDED = "superseded"
GONE = "gone"

OldSetting = t.TypedDict("OldSetting", {"place": str, "change": str})
ExpiredCertificate = t.TypedDict("ExpiredCertificate", {"path": str, "time": float})
Files = t.TypedDict(
    "Files",
    {
        "strays": "list[str]",
        "stray_count": int,
        "expired": "list[ExpiredCertificate]",
        "unread_certificates": "list[str]",
        "missing": "list[dict[str, str]]",
        "missing_groups": "list[dict[str, str]]",
        "missing_users": "list[str]",
        "old_settings": "list[OldSetting]",
    },
    total=False,
)
_Node = t.TypedDict(
    "_Node",
    {
        "changed": bool,
        "finished": bool,
        "current": Installation,
        "machine": MachineComparison,
        "unfinished": Unfinished,
        "restored": bool,
        "earlier": Earlier,
        "undo": "list[dict[str, t.Any]]",  # see _host/undo_points.py
        "undo_obstacle": str,
        "files": Files,
        "review": "Outlook",  # that of the state reviewed, from the call that has finished the work
        "aside": "list[str]",
        "notes": "list[str]",
        "downtime": "t.Optional[float]",
        "stopped_at": "t.Optional[float]",
    },
    total=False,
)


class Found(Backup, _Node):
    """What node_restore reports about the node and the chosen backup."""


# The result outlook

Sending = t.TypedDict(
    "Sending",
    {
        "problem": str,
        "senders": "list[str]",  # the first few of count
        "count": int,
        "is_marked": bool,  # it is the backup of a drill copy
        "obstacle": "dict[str, str]",  # the problem that rules out a drill, and its remedy
    },
    total=False,
)
Holding = t.TypedDict("Holding", {"problem": str, "is_marked": bool, "gaps": "list[str]"}, total=False)
"""Whether the node's server is a drill copy, and what is not held."""
Outlook = t.TypedDict(
    "Outlook",
    {
        "problem": str,  # with this, it has only sending and hold
        "hold": Holding,
        "retention": "list[Forecast]",  # after the restore, only the lengthened policies
        "changed": bool,
        # Before the restore:
        "sending": Sending,
        "can_lengthen": bool,
        "logins": "dict[str, list[str]]",  # the names of those that differ, by the kinds in logins.py
        "opens": bool,  # to anonymous clients
        "checks_logins": bool,
        "will_be_rejected": bool,  # the inventory's login
        "comparison_problem": str,  # why the replaced server's files cannot be read
        "cookie": "dict[str, t.Optional[bool]]",  # alone, for a rebuild
    },
    total=False,
)


def remedy_for(fatal):
    # type: (t.Sequence[OldSetting]) -> str
    """Return how to change some fatal settings."""
    return " and ".join(sorted({setting["change"] for setting in fatal}))

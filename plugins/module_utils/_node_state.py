# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides a node's state from its installed, running and last-writing versions and the record of its changes.

Every playbook and product uses this account. docs/status.md lists the states.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ._release import FORM, number

try:
    from typing import Any, Callable, Dict, Optional, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

BEGUN, APPLIED, UNDONE = "begun", "applied", "undone"
"""The phases of a change."""

CHANGE = re.compile(r"^(?P<path>\w+)-(?P<source>[^-_]+)(?:_[^-]+)?-(?P<target>[^-_]+)(?:_[^-]+)?$")

RETURNS_WHEN_DOWN = ("influxdb", "influxdb2", "influxdb_to_2", "haproxy")
RETURNS_IN_PLACE = RETURNS_WHEN_DOWN + ("influxdb_cluster", "influxdb_enterprise", "couchdb")
"""The paths whose rollback keeps the data. The others restore a backup, which must precede the installation of the old version."""

Evidence = collections.namedtuple(
    "Evidence", ["installed", "running", "wrote", "foreign", "unfinished", "changes", "backups"]
)
"""installed: the package's version, or "". running: the version that the service's own process reports, or "".
wrote: the version that the data shows as its last writer, and where it is; None leaves that to the record.
foreign: describes another process that answers in the service's place, or "". unfinished: a change is under way.
changes: the product's entries of change_record.history(). backups: the ids of the changes that can be rolled back.
"""

State = collections.namedtuple("State", ["name", "message", "remedy", "is_sound", "undo"])
"""is_sound: the installed version is the one that runs, if any, and nothing says that it cannot serve the newest data.
undo: id, source and target of the change whose rollback resolves the state, or None.
"""

FINDINGS = {
    "foreign": "process-foreign",
    "diverged": "data-diverged",
    "removed": "package-removed",
    "downgraded": "change-undone",
    "stranded": "data-stranded",
    "replaced": "package-mismatch",
    "bypassed": "change-bypassed",
}
"""The finding of each state other than consistent and unfinished."""


def state_of(seen, misreads=lambda _reader, _writer: False):
    # type: (Evidence, Callable[[str, str], bool]) -> State
    """misreads: whether a version starts on the files of a newer one, and silently serves less than they hold."""
    if seen.unfinished:
        return State("unfinished", "", "", False, None)
    if seen.foreign:
        remedy = (
            "if that is the server, name a container in fleet_container, or another service in the role's variable, such as"
            " influxdb_service. Otherwise stop it, and then start the service"
        )
        return State(
            "foreign", "The answer does not come from the service, but from " + seen.foreign, remedy, False, None
        )
    expected, change = _expected(seen.changes)
    moved = next((one for one in reversed(seen.changes) if one.get("moved", {}).get("has_new")), None)
    if moved and (moved["moved"]["old_written"] or seen.running.startswith("1.")):
        return _diverged(seen, moved, change)
    if not seen.installed:
        return _removed(expected) if expected and not seen.running else State("consistent", "", "", True, None)
    if _is_older(seen.installed, expected):
        return (
            _misread(seen, expected)
            if misreads(seen.installed, expected)
            else _downgraded(seen, expected, change, moved)
        )
    if seen.wrote and (seen.wrote[0] == "1.x" or _is_older(seen.installed, seen.wrote[0])):
        return _stranded(seen)
    if _is_older(seen.installed, seen.running) or _is_older(seen.running, seen.installed):
        return _replaced(seen)
    if _is_older(expected, seen.installed):
        message = "{0} was installed from outside, without any verification. The last run left {1}".format(
            seen.installed, expected
        )
        return State(
            "bypassed", message, "check the data, and install no older version by hand; " + _adopt(seen), True, None
        )
    return State("consistent", "", "", True, None)


def _order(version):
    # type: (str) -> Optional[Tuple[int, ...]]
    found = FORM.match(number(version))
    return tuple(map(int, found.group("release").split("."))) + (not found.group("candidate"),) if found else None


def _is_older(version, other):
    # type: (str, str) -> bool
    """False if either is unknown."""
    first, second = _order(version), _order(other)
    return bool(first and second and first < second)


def _expected(changes):
    # type: (Sequence[Dict[str, Any]]) -> Tuple[str, Optional[Dict[str, Any]]]
    """Return the version that the last run left, and the change that led to it."""
    known = [
        dict(one, **match.groupdict()) for one, match in ((one, CHANGE.match(one["id"])) for one in changes) if match
    ]
    if not known or known[-1]["phase"] == BEGUN:
        return "", None
    version = known[-1].get("adopted") or known[-1]["target" if known[-1]["phase"] == APPLIED else "source"]
    return version, next((one for one in reversed(known) if one["phase"] == APPLIED and one["target"] == version), None)


def _undo(seen, change):
    # type: (Evidence, Optional[Dict[str, Any]]) -> Optional[Dict[str, str]]
    """A rollback installs the change's old version, which must not be an upgrade."""
    if (
        not change
        or change["id"] not in seen.backups
        or change["path"] not in (RETURNS_IN_PLACE if seen.running else RETURNS_WHEN_DOWN)
    ):
        return None
    if (
        not seen.installed
        or _is_older(seen.installed, change["source"])
        or not change.get("moved", {}).get("has_new", True)
    ):
        return None
    return {key: change[key] for key in ("id", "source", "target")}


def _adopt(seen):
    # type: (Evidence) -> str
    return "to keep {0}, run the upgrade playbook with it as the target, which only records it".format(seen.installed)


def _diverged(seen, moved, change):
    # type: (Evidence, Dict[str, Any], Optional[Dict[str, Any]]) -> State
    message = (
        "InfluxDB 1.x has run since the conversion to 2.x, so each can have writes that the other lacks."
        " Those of 1.x are in {old[data]} and {old[wal]}, those of 2.x in {new[data]} and {new[wal]}"
    ).format(**moved["moved"])
    remedy = 'delete neither. Copy the missing points as "If 1.x returns" in docs/influxdb2.md describes'
    undo = _undo(seen, change) if change and change["id"] == moved["id"] else None
    return State(
        "diverged", message, remedy, seen.installed.startswith("2.") and seen.running in ("", seen.installed), undo
    )


def _removed(expected):
    # type: (str) -> State
    message = "The package is not installed, although the last run left " + expected
    return State("removed", message, "install {0} again, and start the service".format(expected), False, None)


def _downgraded(seen, expected, change, moved):
    # type: (Evidence, str, Optional[Dict[str, Any]], Optional[Dict[str, Any]]) -> State
    serves, undo = seen.running == seen.installed, _undo(seen, change)
    parts = ["{0} was installed from outside over {1}, which the last run left".format(seen.installed, expected)]
    package = "influxdb2 " if moved and seen.installed.startswith("1.") else ""
    if moved and package:
        parts.append(
            "The data of 1.x is stale. The newer points are in {data} and {wal}".format(**moved["moved"]["new"])
        )
    if serves:
        parts.append("It runs, but nothing has verified that it serves all data")
    elif seen.running:
        parts.append("{0} still runs, and the next start can fail".format(seen.running))
    again = (
        "run the upgrade again" if serves else "install {0}{1} again and restart the service".format(package, expected)
    )
    choices = ["correct the version in whatever manages this host, then " + again]
    if undo:
        choices.append(
            "run dbfleet.upgrade.rollback, which returns to {0} with the writes since the upgrade".format(
                undo["source"]
            )
        )
    elif serves:
        choices.append(_adopt(seen))
    return State("downgraded", ". ".join(parts), "; or ".join(choices), serves, undo)


def _misread(seen, expected):
    # type: (Evidence, str) -> State
    message = (
        "{0} was installed from outside over {1}, and can show the files that {1} wrote as old or empty databases."
        " Whatever it writes to them makes that permanent"
    )
    remedy = (
        "stop the service now, and copy its data directory. Then install {1} by hand, and restore what is still missing from a replica"
        " or a backup. If you have restored the data of {0} yourself, add data-stranded to fleet_accept"
    )
    return State(
        "stranded", message.format(seen.installed, expected), remedy.format(seen.installed, expected), False, None
    )


def _stranded(seen):
    # type: (Evidence) -> State
    version, place = seen.wrote
    message = "{0} is installed, but does not read the data that {1} wrote, which is intact in {2}".format(
        seen.installed, version, place
    )
    remedy = "install {0} again, and restart the service".format(version)
    if version == "1.x":
        remedy = "do not set up 2.x. Replace the package influxdb2 by influxdb, and restart the service. The upgrade playbook converts it"
    return State("stranded", message, remedy, False, None)


def _replaced(seen):
    # type: (Evidence) -> State
    message = "{0} is installed, but {1} still runs. The next start changes the version unchecked".format(
        seen.installed, seen.running
    )
    upgrade = (
        "run the upgrade playbook with the target {0}, or ".format(seen.installed)
        if _is_older(seen.running, seen.installed)
        else ""
    )
    return State(
        "replaced", message, "before any restart, {0}install {1} again".format(upgrade, seen.running), False, None
    )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides a node's state from its installed, running and last-writing versions and the record of its changes.

Every playbook and product uses this rule; docs/status.md lists the states. The record gives the version that the last
run left. state_of() compares that and the other versions with the installed one, and returns the first state that
applies. It advises a rollback only if the change has a backup, its path keeps the data, and the rollback would not
install a newer version.

A version that is unknown or cannot be parsed is never a mismatch, so missing evidence leads to "consistent". Package
revisions are ignored. A version that was installed and removed again is noticed only by what it wrote to the data.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from . import _annotations as t
from ._release import FORM, number
from ._version_rules.influxdb import V1_PREFIX, V2_PREFIX

Change = t.Dict[str, t.Any]

# The phases of a change.
BEGUN = "begun"
APPLIED = "applied"
UNDONE = "undone"

CHANGE = re.compile(r"^(?P<path>\w+)-(?P<source>[^-_]+)(?:_[^-]+)?-(?P<target>[^-_]+)(?:_[^-]+)?$")
"""The id of a change: PATH-SOURCE-TARGET. Each version may be followed by _ and a revision."""

ROLLS_BACK_WHEN_DOWN = ("influxdb", "influxdb2", "influxdb_to_2", "haproxy")
ROLLS_BACK_WHEN_RUNNING = ROLLS_BACK_WHEN_DOWN + ("influxdb_cluster", "influxdb_enterprise", "couchdb")
"""The paths whose rollback keeps the data.

The others restore a backup, which must precede the installation of the old version.
"""

ANY_V1 = "1.x"
"""As the last writer: an InfluxDB 1.x that still runs beside an installed 2.x, or whose data was never converted."""

Evidence = collections.namedtuple(
    "Evidence", ["installed", "running", "wrote", "foreign", "unfinished", "changes", "backups"]
)
"""What is known of a node.

installed: the package's version, or "".
running: the version that the service's own process reports, or "".
wrote: the fields of a LastWriter, if the data shows one. None leaves that to the record.
foreign: describes another process that answers in the service's place, or "".
unfinished: whether a change is under way.
changes: the product's entries of change_record.history(), oldest first. Each has id and phase, and may have adopted
    (a version from outside that a run has recorded) and moved (the two copies of the data after a conversion to 2.x).
backups: the ids of the changes that can be rolled back.
"""

LastWriter = collections.namedtuple("LastWriter", ["version", "data_path"])

State = collections.namedtuple("State", ["name", "message", "remedy", "is_sound", "undo"])
"""The result of state_of().

is_sound: the installed version is the one that runs, if any, and nothing says that it cannot serve the newest data.
undo: id, source and target of the change whose rollback resolves the state, or None.
"""

_CONSISTENT = State("consistent", "", "", is_sound=True, undo=None)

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


def state_of(evidence, misreads=lambda _reader, _writer: False):
    # type: (Evidence, t.Callable[[str, str], bool]) -> State
    """Return the state of a node.

    misreads(reader, writer): whether a version starts on the files of a newer one, and silently serves less than they
    hold.
    """
    if evidence.unfinished:
        return State("unfinished", "", "", is_sound=False, undo=None)
    if evidence.foreign:
        return _foreign(evidence)

    installed = evidence.installed
    changes = _parsed_changes(evidence.changes)
    expected = _version_left_by_last_run(changes)
    upgrade = _change_that_installed(expected, changes)
    conversion = _last_conversion(evidence.changes)

    if conversion and (conversion["moved"]["old_written"] or evidence.running.startswith(V1_PREFIX)):
        return _diverged(evidence, conversion, upgrade)
    if not installed:
        if expected and not evidence.running:
            return _removed(expected)
        return _CONSISTENT
    if _is_older(installed, expected):
        if misreads(installed, expected):
            return _stranded_by_misreading(installed, expected)
        return _downgraded(evidence, expected, upgrade, conversion)
    if evidence.wrote:
        writer = LastWriter(*evidence.wrote)
        if writer.version == ANY_V1 or _is_older(installed, writer.version):
            return _stranded(installed, writer)
    if _is_older(installed, evidence.running) or _is_older(evidence.running, installed):
        return _replaced(installed, evidence.running)
    if _is_older(expected, installed):
        return _bypassed(installed, expected)
    return _CONSISTENT


def expected_version(changes):
    # type: (t.Sequence[Change]) -> str
    """Return the version that the last run left, or "". changes: as in Evidence."""
    return _version_left_by_last_run(_parsed_changes(changes))


def _sort_key(version):
    # type: (str) -> t.Optional[tuple[int, ...]]
    """Return a key that puts a pre-release before its release, or None if the text is not a version."""
    match = FORM.match(number(version))
    if not match:
        return None
    numbers = tuple(int(part) for part in match.group("release").split("."))
    is_final = not match.group("candidate")
    return numbers + (is_final,)


def _is_older(version, other):
    # type: (str, str) -> bool
    """Return whether a version is older than another. False if either is unknown."""
    key = _sort_key(version)
    other_key = _sort_key(other)
    if key is None or other_key is None:
        return False
    return key < other_key


def _parsed_changes(changes):
    # type: (t.Sequence[Change]) -> list[Change]
    """Return the changes whose id is understood, each with its path, source and target added."""
    parsed = []
    for change in changes:
        match = CHANGE.match(change["id"])
        if match:
            parsed.append(dict(change, **match.groupdict()))
    return parsed


def _version_left_by_last_run(changes):
    # type: (list[Change]) -> str
    """Return the version that should be installed, or "" if there is no change or the last one has only begun."""
    if not changes:
        return ""
    last = changes[-1]
    if last["phase"] == BEGUN:
        return ""
    if last.get("adopted"):
        return last["adopted"]
    return last["target"] if last["phase"] == APPLIED else last["source"]


def _change_that_installed(version, changes):
    # type: (str, list[Change]) -> t.Optional[Change]
    """Return the latest applied change that has a version as its target."""
    for change in reversed(changes):
        if change["phase"] == APPLIED and change["target"] == version:
            return change
    return None


def _last_conversion(changes):
    # type: (t.Sequence[Change]) -> t.Optional[Change]
    """Return the latest conversion to InfluxDB 2 whose converted data is still there."""
    for change in reversed(changes):
        if change.get("moved", {}).get("has_new"):
            return change
    return None


def _possible_rollback(evidence, change):
    # type: (Evidence, t.Optional[Change]) -> t.Optional[dict[str, str]]
    """Return id, source and target of a change if it can be rolled back now with its data, or else None."""
    if not change or change["id"] not in evidence.backups:
        return None
    possible_paths = ROLLS_BACK_WHEN_RUNNING if evidence.running else ROLLS_BACK_WHEN_DOWN
    if change["path"] not in possible_paths:
        return None
    # A rollback installs the change's old version, which must not be an upgrade.
    if not evidence.installed or _is_older(evidence.installed, change["source"]):
        return None
    is_converted_data_gone = not change.get("moved", {}).get("has_new", True)
    if is_converted_data_gone:
        return None
    return {key: change[key] for key in ("id", "source", "target")}


def _how_to_adopt(installed):
    # type: (str) -> str
    return "to keep {0}, run the upgrade playbook with it as the target, which only records it".format(installed)


def _foreign(evidence):
    # type: (Evidence) -> State
    message = "The answer does not come from the service, but from " + evidence.foreign
    remedy = (
        "if that is the server, name a container in fleet_container, or another service in the role's variable, such as"
        " influxdb_service. Otherwise stop it, and then start the service"
    )
    return State("foreign", message, remedy, is_sound=False, undo=None)


def _diverged(evidence, conversion, upgrade):
    # type: (Evidence, Change, t.Optional[Change]) -> State
    """Return the state after InfluxDB 1.x has run again. upgrade: the change that installed the expected version."""
    message = (
        "InfluxDB 1.x has run since the conversion to 2.x, so each can have writes that the other lacks."
        " Those of 1.x are in {old[data]} and {old[wal]}, those of 2.x in {new[data]} and {new[wal]}"
    ).format(**conversion["moved"])
    remedy = 'delete neither. Copy the missing points as "If 1.x returns" in docs/influxdb2.md describes'
    undo = None
    if upgrade and upgrade["id"] == conversion["id"]:
        undo = _possible_rollback(evidence, upgrade)
    is_sound = evidence.installed.startswith(V2_PREFIX) and evidence.running in ("", evidence.installed)
    return State("diverged", message, remedy, is_sound, undo)


def _removed(expected):
    # type: (str) -> State
    message = "The package is not installed, although the last run left " + expected
    remedy = "install {0} again, and start the service".format(expected)
    return State("removed", message, remedy, is_sound=False, undo=None)


def _downgraded(evidence, expected, upgrade, conversion):
    # type: (Evidence, str, t.Optional[Change], t.Optional[Change]) -> State
    """Return the state after an older version was installed. upgrade: the change that installed the expected one."""
    installed = evidence.installed
    is_serving = evidence.running == installed
    undo = _possible_rollback(evidence, upgrade)

    sentences = ["{0} was installed from outside over {1}, which the last run left".format(installed, expected)]
    package_prefix = ""
    if conversion and installed.startswith(V1_PREFIX):
        package_prefix = "influxdb2 "
        new_copy = conversion["moved"]["new"]
        sentences.append("The data of 1.x is stale. The newer points are in {data} and {wal}".format(**new_copy))
    if is_serving:
        sentences.append("It runs, but nothing has verified that it serves all data")
    elif evidence.running:
        sentences.append("{0} still runs, and the next start can fail".format(evidence.running))

    if is_serving:
        reinstall = "run the upgrade again"
    else:
        reinstall = "install {0}{1} again and restart the service".format(package_prefix, expected)
    choices = ["correct the version in whatever manages this host, then " + reinstall]
    if undo:
        rollback = "run dbfleet.upgrade.rollback, which returns to {0} with the writes since the upgrade"
        choices.append(rollback.format(undo["source"]))
    elif is_serving:
        choices.append(_how_to_adopt(installed))
    return State("downgraded", ". ".join(sentences), "; or ".join(choices), is_sound=is_serving, undo=undo)


def _stranded_by_misreading(installed, expected):
    # type: (str, str) -> State
    message = (
        "{0} was installed from outside over {1}, and can show the files that {1} wrote as old or empty databases."
        " Whatever it writes to them makes that permanent"
    ).format(installed, expected)
    remedy = (
        "stop the service now, and copy its data directory. Then install {1} by hand, and restore what is still missing from a replica"
        " or a backup. If you have restored the data of {0} yourself, add data-stranded to fleet_accept"
    ).format(installed, expected)
    return State("stranded", message, remedy, is_sound=False, undo=None)


def _stranded(installed, writer):
    # type: (str, LastWriter) -> State
    message = "{0} is installed, but does not read the data that {1} wrote, which is intact in {2}".format(
        installed, writer.version, writer.data_path
    )
    if writer.version == ANY_V1:
        remedy = "do not set up 2.x. Replace the package influxdb2 by influxdb, and restart the service. The upgrade playbook converts it"
    else:
        remedy = "install {0} again, and restart the service".format(writer.version)
    return State("stranded", message, remedy, is_sound=False, undo=None)


def _replaced(installed, running):
    # type: (str, str) -> State
    message = "{0} is installed, but {1} still runs. The next start changes the version unchecked".format(
        installed, running
    )
    upgrade_choice = ""
    if _is_older(running, installed):
        upgrade_choice = "run the upgrade playbook with the target {0}, or ".format(installed)
    remedy = "before any restart, {0}install {1} again".format(upgrade_choice, running)
    return State("replaced", message, remedy, is_sound=False, undo=None)


def _bypassed(installed, expected):
    # type: (str, str) -> State
    message = "{0} was installed from outside, without any verification. The last run left {1}".format(
        installed, expected
    )
    remedy = "check the data, and install no older version by hand; " + _how_to_adopt(installed)
    return State("bypassed", message, remedy, is_sound=True, undo=None)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a procedure on a node, from wherever its record says that it is. restore.py, undo.py and rebuild.py have one each.

A procedure is only a table of steps. A step is a function of the Work, and can be repeated: a killed process leaves no
trace of how far it got within a stage. The fields that a step sets in the record are stored with the stage's state.

After a failure, a single node whose server ran returns to what it had, in stages too. Any other node stays as it is:
a member must not meet restored peers with its newer data.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import traceback

from .. import _annotations as t  # noqa: F401
from .._backup.meter import Meter  # noqa: F401
from .._errors import FleetError, is_full
from .._host import duplicates
from .._host.error_output import with_logged_error
from .._host.paths import os_path
from .._http.ready import Probe  # noqa: F401
from .._swap.places import require_mounted
from . import states
from .host import Host  # noqa: F401
from .record import Record  # noqa: F401
from .records import Backup  # noqa: F401
from .server_files import (
    ServerFiles,  # noqa: F401
    container_description,
)
from .states import BEGUN, PREPARED, REPLACED, RETURNED, SAVED, STARTED, STARTING

Procedure = collections.namedtuple(
    "Procedure",
    [
        "wording",
        "check",  # the function of a dry run
        "predict",  # the function that foresees its harms
        "preparation",  # the steps that put all on the node while the server runs. They record "prepared"
        "beginning",  # those that describe the server for a return. They lead to "begun"
        "change",  # the stages from the stop to the start
        "sequel",  # the steps of each further state that a caller can ask for
        "finish",  # those after "started"
        "way_back",  # a WayBack, or None
    ],
)
WayBack = collections.namedtuple(
    "WayBack",
    [
        "transitions",  # a table of states.py
        "stages",
        "failed_suffix",  # the function that returns the suffix for the data with which the server has failed
        "is_on_request",  # whether a caller may also take it without a failure
    ],
)
Wording = collections.namedtuple("Wording", ["subject", "replaced", "placed", "other_choice"])
"""What the message of a failure calls the procedure, the data that it replaces, its own, and the alternative to it."""


class Stage(object):
    """The steps that lead to a state. The checks follow in each call, also if an earlier one has reached the state."""

    def __init__(self, state, steps, checks=()):
        # type: (str, t.Sequence[t.Callable[[Work], None]], t.Sequence[t.Callable[[Work], None]]) -> None
        self.state = state
        self.steps = steps
        self.checks = checks


class Work(object):
    """What the steps of one process share. options: those of node_restore."""

    def __init__(self, backup, record, host, meter, options):
        # type: (Backup, Record, Host, Meter, dict[str, t.Any]) -> None
        self.backup = backup
        self.manifest = backup["manifest"]
        self.record = record
        self.host = host
        self.meter = meter
        self.options = options
        # A restore that has begun with one of these options ends with it, even if it gets a new record.
        self.is_drill = bool(options.get("drill"))
        self.keeps_expired = bool(options.get("keep_expired"))
        if record.is_unfinished():
            self.is_drill |= bool(record.fields.get("is_drill"))
            self.keeps_expired |= bool(record.fields.get("keeps_expired"))

    def is_single(self):
        # type: () -> bool
        return len(self.manifest["server"]["members"]) <= 1

    def node_files(self):
        # type: () -> ServerFiles
        """Return the files on the node. Those of a container that is gone come from the nearest copy of the backup."""
        if self.record.is_about(self.backup) and container_description(self.record.workspace):
            return self.host.server_files(self.record.workspace)
        return self.host.server_files(os_path(self.backup["path"]))

    def show(self, activity):
        # type: (str) -> None
        """Report progress. From the stop on, neither a lost controller nor a full disk may cancel the work."""
        try:
            self.meter.begin(activity)
        except (FleetError, EnvironmentError):
            pass

    def lock_packages(self):
        # type: () -> None
        self.show("waiting for the package manager")
        self.host.node.packages.lock.acquire(self.host.node.sleep)

    def start_server(self, probe, activity="starting the service"):
        # type: (Probe, str) -> float
        """Start the server on the files that are in place, and return when it first responded."""
        self.show(activity)
        paths = [place.live for place in self.record.places()] + self.record.fields.get("saved", [])
        existing = [path for path in paths if os.path.exists(path)]
        return self.host.start(probe, existing, lambda: self.show(activity))

    def run(self, steps):
        # type: (t.Sequence[t.Callable[[Work], None]]) -> None
        for step in steps:
            step(self)


def settle(work, procedure):
    # type: (Work, Procedure) -> None
    """Make an unfinished record ready for any other work. The arguments are those of that record.

    This ends a return, so that the next attempt finds the data in one place. If that fails, the attempt begins anyway.
    """
    require_mounted(work.record.fields.get("mounts", ()))
    if not work.record.is_returning():
        return
    try:
        _return(work, procedure)
    except (FleetError, EnvironmentError):
        traceback.print_exc()
        work.record.discard()


def reach(work, procedure, state):
    # type: (Work, Procedure, str) -> None
    """After the preparation, do all that is missing up to a state."""
    record = work.record
    if not record.has(STARTED):
        if state in procedure.sequel:
            work.run(procedure.sequel[state])
        else:
            _change(work, procedure, state)
    if record.has(STARTED):
        work.run(procedure.finish)
        record.mark_finished()


def _change(work, procedure, wanted):
    # type: (Work, Procedure, str) -> None
    record = work.record
    if not record.has(BEGUN):
        work.run(procedure.beginning)
        record.add(BEGUN)
        record.mark_unfinished()
    if not record.has(REPLACED):
        work.lock_packages()
    try:
        for stage in procedure.change:
            if not record.has(states.REPEATED_UNTIL.get(stage.state, stage.state)):
                work.run(stage.steps)
            if stage.state in states.FORWARD and not record.has(stage.state):
                record.add(stage.state)
            work.run(stage.checks)
            if stage.state == wanted:
                return
    except Exception as error:  # no error may leave a node down that could serve
        raise _after_failure(work, procedure, _explained(error))


def abandon(work, procedure):
    # type: (Work, Procedure) -> None
    """End the work without its result, and let the server that the node had run again."""
    record = work.record
    way_back = procedure.way_back
    if not record.is_unfinished():
        record.discard()
        return
    if way_back and way_back.is_on_request and _has_former_package(record) and not record.has(STARTING):
        failure = {"msg": "The {0} was canceled".format(procedure.wording.subject)}
        record.save({"failure": failure, "failed_suffix": way_back.failed_suffix(work)})
    elif record.has(SAVED) or record.fields["follows_unfinished"]:
        problem = "The restore of {name} has begun to replace the data, and cannot be abandoned".format(**work.backup)
        raise FleetError(problem, remedy="finish it with dbfleet.upgrade.restore", reason="busy")
    else:
        record.save({"done": [PREPARED, BEGUN]})
    _return(work, procedure)


def _has_former_package(record):
    # type: (Record) -> bool
    """A procedure that began on the remains of another has no server to return to."""
    return not record.fields["follows_unfinished"] and bool(record.fields["former"]["package_path"])


def _return(work, procedure):
    # type: (Work, Procedure) -> list[str]
    """Bring back what the node had, and return the directories with files that were not put back."""
    record = work.record
    if record.has(SAVED) and not record.has(RETURNED):
        work.lock_packages()
        work.host.stop()
        for stage in procedure.way_back.stages:
            if stage.state == procedure.way_back.transitions.get(record.fields["done"][-1]):
                work.run(stage.steps)
                record.add(stage.state)

    suffix = record.fields["suffix"]
    for place in record.places():
        duplicates.remove(place.base + suffix, place.directory)
    duplicates.remove(record.base + suffix, os.sep)
    record.discard_staged_data()
    left = record.aside()
    if record.fields["former"]["serves"]:
        work.start_server(work.host.node.old_probe, "starting the former version")
    else:
        work.host.resume(record.fields["former"])
    record.mark_finished()
    record.discard()
    return left


def _after_failure(work, procedure, error):
    # type: (Work, Procedure, FleetError) -> FleetError
    """Return the node to what it had if that is possible, and return the error for the user."""
    words = procedure.wording
    remedy = "{0}, and repeat the {1}; or {2} with fleet_backup_name"
    remedy = remedy.format(error.remedy or "remove the cause", words.subject, words.other_choice)
    problem = "The {0} failed: {1}".format(words.subject, error.description)
    has_run = work.record.fields["former"]["running"]
    if procedure.way_back and work.is_single() and has_run and _has_former_package(work.record):
        try:
            problem += _return_after(work, procedure, error)
        except Exception as second:
            problem += ". The return to the {0} version failed too: ".format(words.replaced)
            problem += _explained(second).problem
        else:
            return FleetError(problem, remedy=remedy, changed=True, returned=True, **error.facts)
    aside = work.record.aside()
    problem += ". It is unfinished"
    if aside:
        problem += ", and the {0} files are in {1}".format(words.replaced, ", ".join(aside))
    return FleetError(problem, remedy=remedy, changed=True, returned=False, aside=aside, **error.facts)


def _return_after(work, procedure, error):
    # type: (Work, Procedure, FleetError) -> str
    """Return the node to what it had, and describe the result."""
    words = procedure.wording
    failed_suffix = procedure.way_back.failed_suffix(work)
    was_started = work.record.has(STARTING)
    text = ". The {0} version was started on its data. Check that it serves".format(words.replaced)
    if work.record.fields["former"]["serves"]:
        text = ". The node serves its {0} version and data again".format(words.replaced)

    work.record.save({"failure": error.fields(), "failed_suffix": failed_suffix})
    left = _return(work, procedure)
    if left:
        text += ". Some {0} files remain in {1}".format(words.replaced, ", ".join(left))
    if was_started:
        text += ". The {0} data is beside it, with the suffix {1}".format(words.placed, failed_suffix)
    return text


def _explained(error):
    # type: (Exception) -> FleetError
    """Return any error as a FleetError with a reason, and with the most relevant line of its log."""
    if not isinstance(error, FleetError):
        traceback.print_exc()
        return FleetError("{0}: {1}".format(type(error).__name__, error), reason="space" if is_full(error) else "")
    explained = with_logged_error(error)
    return explained.with_facts(reason=error.facts.get("reason", ""), **explained.facts)

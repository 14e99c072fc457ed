# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a swap in the requested direction, reverses it on failure, and records the outcome.

A failed upgrade is rolled back, unless the request says rollback=manual, or that would undo changes by clients. A
requested rollback that fails is reversed only with roll_forward, and only if the new version was serving and still has
its data. The outcome is one of:

swapped   the new version serves; with an error, because a failed rollback was reversed
restored  the old version serves; with an error, because the upgrade failed
failed    the node is left as it is; the error describes its state and the next step

With each outcome, the hold on the service and the package manager's lock are released. A killed process records no
outcome: the next call resumes from the node's state.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import traceback

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, abridged, full_disk_error, is_full
from .._host import clean_stop
from .._host.error_output import with_logged_error
from .._host.paths import list_dir
from .._packages.package_manager import Fields
from . import check, steps
from .context import Context  # noqa: F401
from .forward import Forward
from .journal import Journal  # noqa: F401
from .request import (
    FAILED,
    MANUAL_ROLLBACK,
    RESTORED,
    SWAPPED,
    Observation,  # noqa: F401
    Package,
)
from .rollback import Rollback

TRACEBACK_LINES = 10


class Swap(object):
    """One attempt to change a node's version. observed is the node's state at the start."""

    def __init__(self, context, journal, observed):
        # type: (Context, Journal, Observation) -> None
        self.context = context
        self.journal = journal
        self.observed = observed

    def run(self):
        # type: () -> None
        """Change the version, and record the outcome in the journal."""
        try:
            self.context.uncompress_package(self.observed)
            self._change_version()
        finally:
            self.context.discard_uncompressed()

    def _change_version(self):
        # type: () -> None
        if self.context.request.state == RESTORED:
            self._roll_back(upgrade_error=None, forward=None)
        else:
            self._upgrade()

    def _upgrade(self):
        # type: () -> None
        forward = Forward(self.context, self.journal, self.observed)
        try:
            forward.run()
        except Exception as error:  # no error may leave the node half upgraded
            upgrade_error = self._record_error(error)
            if self.context.request.rollback == MANUAL_ROLLBACK:
                self._fail(upgrade_error)
            elif any(change.has_later_changes() for change in self.context.data_changes):
                self._fail(_prefixed("The upgrade failed after clients had changed the metadata", upgrade_error))
            else:
                self._roll_back(upgrade_error, forward)
        else:
            self._end(SWAPPED)

    def _roll_back(self, upgrade_error, forward):
        # type: (t.Optional[FleetError], t.Optional[Forward]) -> None
        """Return to the old version. upgrade_error says why forward failed; a requested rollback has neither."""
        request = self.context.request
        has_watched_start = forward is not None and forward.has_watched_first_start()
        rollback = None
        try:
            observed = self.observed if request.state == RESTORED else self.context.observe()
            rollback = Rollback(self.context, self.journal, observed, has_watched_start)
            rollback.run()
        except Exception as error:
            rollback_error = self._record_error(error)
            if upgrade_error:
                self._fail(_prefixed(upgrade_error.description + ". The rollback failed too", rollback_error))
                return
            failure = _prefixed("The rollback failed", rollback_error)
            if request.roll_forward and rollback and rollback.is_reversible():
                self._roll_forward(abridged(failure.problem), rollback)
            else:
                self._fail(failure)
        else:
            if forward and not forward.may_have_run_new_version():
                self.journal.attempt(self.context.backup.mark_never_ran)
            self._end(RESTORED, upgrade_error)

    def _roll_forward(self, rollback_error, rollback):
        # type: (str, Rollback) -> None
        """Return to the version that served before the rollback. The upgrade's backup stays, for another attempt."""
        try:
            if not self._is_new_version_serving():
                self._reinstall_new_version(rollback)
        except Exception as error:
            self._fail(_prefixed(rollback_error + ". The new version failed too", self._record_error(error)))
        else:
            problem = rollback_error + ". The new version serves again"
            self._end(SWAPPED, FleetError(problem, remedy="remove the cause, and repeat the rollback"))

    def _is_new_version_serving(self):
        # type: () -> bool
        """Return whether the package from before the rollback is installed, and the new version responds."""
        current = self.context.observe()
        if current.installed != self.observed.installed:
            return False
        return current.service.running and self.context.node.probe.passes(current.response)

    def _reinstall_new_version(self, rollback):
        # type: (Rollback) -> None
        """Stop the service, install the new package with the files that it had before the rollback, and start it."""
        context = self.context
        package = context.request.package or self._find_staged_package(self.observed.installed.version)
        context.request = context.request._replace(package=package)
        check.verify_package(context, package)

        self.journal.step(steps.REDO + steps.STOP, rollback.stop)
        forward = Forward(context, self.journal, context.observe())
        self.journal.step(steps.REDO + steps.INSTALL, forward.install)
        self.journal.step(steps.REDO + steps.RESTORE_SERVICE, forward.restore_service)
        self.journal.step(steps.REDO + steps.RETURN_FILES, rollback.return_files)
        self.journal.step(steps.REDO + steps.RELOAD, forward.reload)
        self.journal.step(steps.REDO + steps.START, forward.start)
        self.journal.step(steps.REDO + steps.WAIT_READY, forward.wait_ready)
        self.journal.step(steps.REDO + steps.CHECK_STABLE, forward.check_stable)

    def _find_staged_package(self, version):
        # type: (str) -> Package
        """Return the product's package of this version, from the directory of the rollback package."""
        name = self.context.package_names()[0]
        for path in _files_beside(self.context.request.rollback_package):
            try:
                fields = self.context.node.packages.fields(path)
            except FleetError:  # not a package
                continue
            if fields == Fields(name, version):
                return Package(path, name, version, sha256=None)
        raise FleetError("the package of {0} {1} is no longer beside the old one".format(name, version))

    def _record_error(self, error):
        # type: (Exception) -> FleetError
        """Record an error's reason code and log, and return it with the most relevant log line.

        The reason code and the log of an earlier error are not replaced.
        """
        record = self.journal.record
        if not record["reason"]:
            record["reason"] = getattr(error, "facts", {}).get("reason", "")
        if is_full(error):
            return full_disk_error(error, [self.context.backup.directory])
        if not isinstance(error, FleetError):
            record["log_tail"] += traceback.format_exc().splitlines()[-TRACEBACK_LINES:]
            return FleetError("{0}: {1}".format(type(error).__name__, error))

        explained = with_logged_error(error)
        if not record["log_tail"]:
            record["log_tail"] = explained.facts["log_tail"]
        return explained

    def _fail(self, error):
        # type: (FleetError) -> None
        """End the swap without changing the node any further."""
        problem = "{0}. {1}".format(error.description, _describe_state(self.context))
        remedy = "remove the cause, then repeat the command, or run dbfleet.upgrade.recover"
        if error.remedy:
            remedy = "{0}; {1}".format(error.remedy, remedy)
        self._end(FAILED, FleetError(problem, remedy=remedy))

    def _end(self, outcome, error=None):
        # type: (str, t.Optional[FleetError]) -> None
        """Release the service and the package manager, and complete the record."""
        node = self.context.node
        backup = self.context.backup
        record = self.journal.record
        if node.service.was_killed:
            self.journal.note("the server did not stop in time, and was killed; raise the container's stop timeout")
        if any(stop.has_timed_out for stop in self.context.clean_stops):
            message = "the server had not exited {0:.0f} seconds after SIGINT, and was stopped with SIGTERM"
            self.journal.note(message.format(clean_stop.LIMIT))
        self.journal.attempt(node.service.release)
        node.packages.lock.release()
        self.journal.attempt(self.context.snapshots.seal)

        if not record["served_by_new"]:
            record["served_by_new"] = backup.has_served()
        record["kept"] = backup.summary()
        self.journal.finish(outcome, error)


def _prefixed(prefix, error):
    # type: (str, FleetError) -> FleetError
    return FleetError("{0}: {1}".format(prefix, error.problem), error.expected, error.remedy)


def _files_beside(package):
    # type: (t.Optional[Package]) -> list[str]
    """Return the files in a package's directory that have its suffix."""
    if not package:
        return []
    directory = os.path.dirname(package.path)
    suffix = os.path.splitext(package.path)[1]
    return [os.path.join(directory, name) for name in list_dir(directory) if name.endswith(suffix)]


def _describe_state(context):
    # type: (Context) -> str
    """Describe the node's state and the backup's location, for an error message."""
    service = context.node.service
    installed = context.installed()
    package = "{0} {1}".format(context.package_name(), installed.version or "(no version)")
    if not installed.intact:
        package += " in part"
    facts = [
        "{0} is installed".format(package),
        "the service {0} is {1}".format(service.name, "running" if service.state().running else "not running"),
        "the files are {0}".format("as before" if context.backup.are_files_as_before() else "not as before"),
        "the backup is in {0}".format(context.backup.directory),
    ]
    return "Now " + ", ".join(facts)

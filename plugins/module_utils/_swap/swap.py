# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a swap in the requested direction, reverses it on failure, and records the outcome."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import traceback

from .._errors import FleetError, problem_of
from .._host.error_output import error_line
from .._host.paths import list_dir
from .._host.urls import mask_urls
from .._packages.deb.uncompressed import uncompressed
from .._packages.package_manager import Fields
from . import check
from .forward import Forward
from .request import Package
from .rollback import Rollback, describe_state

try:
    from typing import Optional  # noqa: F401 (read by type comments)

    from .context import Context  # noqa: F401
    from .journal import Journal  # noqa: F401
    from .request import Observation  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Swap(object):
    """observed is the node's state at the start."""

    def __init__(self, context, journal, observed):
        # type: (Context, Journal, Observation) -> None
        self.context = context
        self.journal = journal
        self.observed = observed

    def run(self):
        # type: () -> None
        context, request = self.context, self.context.request
        package = request.rollback_package if request.state == "restored" else request.package
        if not (package and request.stop_first and request.serving and self.observed.state.running):
            self._change()
            return
        with uncompressed(package.path, context.copies.directory + ".package") as copy:
            context.package_copies = {package.path: copy}
            self._change()

    def _change(self):
        # type: () -> None
        if self.context.request.state == "restored":
            self._roll_back("", self.observed, False)
        else:
            self._forward()

    def _forward(self):
        # type: () -> None
        forward = Forward(self.context, self.journal, self.observed)
        try:
            forward.run()
        except Exception as error:  # no error may leave the node half upgraded
            self._failed(error, forward)
        else:
            self._end("swapped")

    def _failed(self, error, forward):
        # type: (Exception, Forward) -> None
        reason = self._reason(error)
        if self.context.request.rollback == "manual":
            self._end("failed", "{0}. {1}".format(reason, describe_state(self.context)))
            return
        self._roll_back(reason, None, forward.starting is not None)

    def _roll_back(self, reason, observed, watched):
        # type: (str, Optional[Observation], bool) -> None
        rollback = None
        try:
            rollback = Rollback(self.context, self.journal, observed or self.context.observe(), watched)
            rollback.run()
        except Exception as error:
            second = self._reason(error)
            reported = (
                "{0}. The rollback failed too: {1}".format(reason, second)
                if reason
                else "The rollback failed: {0}".format(second)
            )
            if not reason and self.context.request.roll_forward and rollback and rollback.is_reversible():
                self._roll_forward(problem_of(reported), rollback)
            else:
                self._end("failed", "{0}. {1}".format(reported, describe_state(self.context)))
        else:
            self._end("restored", reason)

    def _roll_forward(self, reason, rollback):
        # type: (str, Rollback) -> None
        """Return to the version that served before the rollback. The upgrade's backup stays, for another attempt."""
        try:
            self._reinstall(rollback)
        except Exception as error:
            second = self._reason(error)
            self._end(
                "failed",
                "{0}. The new version failed too: {1}. {2}".format(reason, second, describe_state(self.context)),
            )
        else:
            self._end(
                "swapped",
                "{0}. The new version serves again. What to do: remove the cause, and repeat the rollback".format(
                    reason
                ),
            )

    def _reinstall(self, rollback):
        # type: (Rollback) -> None
        context, observed = self.context, self.context.observe()
        if (
            observed.installed == self.observed.installed
            and observed.state.running
            and context.node.probe.passes(observed.response)
        ):
            return
        context.request = context.request._replace(
            package=context.request.package or self._staged(self.observed.installed.version)
        )
        check.verify_package(context, context.request.package)
        self.journal.step("redo_stop", rollback.stop)
        forward = Forward(context, self.journal, context.observe())
        for action in (
            forward.install,
            forward.service,
            rollback.return_files,
            forward.reload,
            forward.start,
            forward.ready,
            forward.stay,
        ):
            self.journal.step("redo_" + action.__name__, action)

    def _staged(self, version):
        # type: (str) -> Package
        """Find a version's package beside the old one."""
        name, old = self.context.package_names()[0], self.context.request.rollback_package
        directory, suffix = (os.path.dirname(old.path), os.path.splitext(old.path)[1]) if old else ("", "")
        for path in (
            [os.path.join(directory, one) for one in list_dir(directory) if one.endswith(suffix)] if old else []
        ):
            try:
                if self.context.node.packages.fields(path) == Fields(name, version):
                    return Package(path, name, version, None)
            except FleetError:  # not a package
                continue
        raise FleetError("the package of {0} {1} is no longer beside the old one".format(name, version))

    def _reason(self, error):
        # type: (Exception) -> str
        """Return the error with its most relevant log line and no final period, and record the log tail."""
        self.journal.record["reason"] = self.journal.record["reason"] or getattr(error, "facts", {}).get("reason", "")
        if not isinstance(error, FleetError):
            self.journal.record["log_tail"] += traceback.format_exc().splitlines()[-10:]
            return "{0}: {1}".format(type(error).__name__, error)
        # A server logs the whole URL of a destination that it cannot use.
        lines = [mask_urls(line) for line in error.facts.get("log_tail") or ()]
        self.journal.record["log_tail"] = self.journal.record["log_tail"] or lines
        why = error_line(lines)
        return str(error).rstrip(".") + ("; from its log: " + why if why else "")

    def _end(self, outcome, error=""):
        # type: (str, str) -> None
        if self.context.node.service.was_killed:
            self.journal.note("the server did not stop in time, and was killed; raise the container's stop timeout")
        self.journal.attempt(self.context.node.service.release)
        self.context.node.packages.lock.release()
        self.journal.attempt(self.context.snapshots.seal)
        self.journal.record["served_by_new"] = self.journal.record["served_by_new"] or self.context.copies.served()
        self.journal.record["kept"] = {"dir": self.context.copies.directory, "files": self.context.copies.listing()}
        self.journal.finish(outcome, error + "." if error and not error.endswith(".") else error)

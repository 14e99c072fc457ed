# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node to the old version. It starts from the node as it is, and takes from the backup only what the upgrade replaced."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os

from .._errors import FleetError, problem_of
from .._packages.package_manager import Installed
from .backup import Backup
from .context import Starting
from .downtime import watch_downtime

try:
    from typing import Callable, List, Optional  # noqa: F401 (read by type comments)

    from .context import Context  # noqa: F401
    from .data import DataChange  # noqa: F401
    from .journal import Journal  # noqa: F401
    from .request import Observation  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


STOPPED_ORDER = ("stop", "remove", "files", "data", "keep", "install", "service", "reload", "left", "start")
SERVING_ORDER = ("files", "install", "service", "reload", "stop", "data", "keep", "left", "start")


class Rollback(object):
    """Runs the rollback. A healthy new version keeps serving until the old package is installed.

    observed is the node's initial state. watched means that this process started the new version and saw it fail. Otherwise it may have
    acknowledged writes, so the old version is first tried on the current data.
    """

    def __init__(self, context, journal, observed, watched):
        # type: (Context, Journal, Observation, bool) -> None
        self.context = context
        self.journal = journal
        self.request = context.request
        self.node = context.node
        self.copies = context.copies
        self.untouched = context.is_untouched(observed)
        self.old = context.old_version() or observed.installed.version
        self.install_due = observed.installed != Installed(self.old, True)
        self.serves_now = observed.state.running and not self.untouched and context.node.probe.passes(observed.response)
        if self.serves_now:
            journal.attempt(self.copies.mark_served)
        self.never_served = watched and not self.serves_now and not self.copies.served()
        self.starting = None  # type: Optional[Starting]
        self._current_files = Backup(os.path.join(self.copies.directory, "current"), self.copies.directory)
        self._has_undone_data = False
        self._has_saved_state = True

    def run(self):
        # type: () -> None
        self.node.packages.restore_links()
        self._refuse_impossible()
        self.journal.attempt(self.copies.seal_keep_copy)
        if (
            self.install_due and self.copies.served() and not self.copies.started()
        ):  # older state directories lack this marker
            self.journal.attempt(self.copies.mark_started)
        self.context.snapshots.begin_rollback(self.journal.note)
        self.journal.attempt(self._current_files.discard)
        if self.serves_now:
            self.context.prepare_snapshot()
        for name in SERVING_ORDER if self.serves_now and not self.request.stop_first else STOPPED_ORDER:
            if name == "data":
                for change in self.context.data:
                    self.journal.step("undo_" + change.step, functools.partial(self.data, change))
            elif name != "remove" or self.copies.before().get("successor"):
                self.journal.step("undo_" + name, getattr(self, name))
        try:
            self.journal.step("undo_ready", self.ready)
        except FleetError as error:
            if self.untouched:
                self._start_if_exited()
            elif self._copy_may_help():
                self._second_try(str(error))
            else:
                raise
        self.journal.step("undo_stay", self.stay)
        self.journal.attempt(self._current_files.discard)

    def is_reversible(self):
        # type: () -> bool
        """Return whether the new version served when the rollback began, and still has its data."""
        return self.serves_now and not self._has_undone_data

    def return_files(self):
        # type: () -> bool
        """Give the new version the files that it had when the rollback began."""
        changed = self._current_files.restore_files()
        self.journal.attempt(self._current_files.discard)
        return self.copies.tidy() or bool(changed)

    def _refuse_impossible(self):
        # type: () -> None
        if self.install_due and not self.request.rollback_package:
            raise FleetError(
                "the package of the old version ({0} {1}) is needed (rollback_package)".format(
                    self.context.package_name(), self.old
                ),
            )

    def stop(self):
        # type: () -> Optional[bool]
        if self.untouched:
            return False
        self.context.prepare_snapshot()
        self.context.stop(self._going_down)
        return True

    def _going_down(self):
        # type: () -> None
        if self.serves_now:
            self.context.hooks.turn_clients_away(self.journal)
        self.journal.went_down()

    def remove(self):
        # type: () -> Optional[bool]
        """Remove a new package of another name before its files go, because a reboot would start it without them."""
        name = self.copies.before()["successor"]
        if not self.node.packages.installed(name).version:
            return False
        if not self.context.service_state.is_pending():
            self.journal.attempt(functools.partial(self.context.service_state.save, name))
        self.node.packages.remove([name])
        return True

    def files(self):
        # type: () -> Optional[bool]
        """An interrupted installation is undone first, so that its changes do not pass for the operator's."""
        if not self.copies.before():
            return False
        if self.context.service_state.is_pending():
            self._guard_conffiles(functools.partial(self.context.conffiles.finish, rollback=True))
        is_restored = bool(self.context.service_state.restore(back=not self.install_due))
        replaced = [entry["dest"] for entry in self.copies.before()["files"]]
        dests = sorted(set(replaced + [spec.dest for spec in self.request.rollback_files]))
        if dests and self.serves_now:
            self.journal.attempt(functools.partial(self._current_files.take, dests, [], {"service": []}))
        changing = self.context.files_to_restore() + [spec.dest for spec in self.request.rollback_files]
        edited = [dest for dest in replaced if dest not in changing and not self.copies.files_as_before([dest])]
        if edited:
            self.journal.note("edited since the upgrade, and left as it is: {0}".format(", ".join(edited)))
        return self._place_files() or is_restored

    def _place_files(self):
        # type: () -> bool
        due = [spec for spec in self.request.rollback_files if not self.context.is_placed(spec)]
        for spec in due:
            self.context.place(spec)
        return bool(self.copies.restore_files(self.context.files_to_restore()) or due)

    def data(self, change):
        # type: (DataChange) -> Optional[bool]
        if self.untouched:
            change.discard_preparations()
            return False
        had_undone, self._has_undone_data = self._has_undone_data, True  # also if it fails halfway
        undone = change.undo(self.journal.note)
        self._has_undone_data = had_undone or (undone and not change.is_reversible)
        return undone

    def keep(self):
        # type: () -> Optional[bool]
        never_served = self.never_served and self.copies.keep_copy_differs()
        unreadable = self._must_restore_data() or any(change.needs_copy() for change in self.context.data)
        is_left_alone = self.untouched or self.copies.has_moved(self.request.keep)
        if is_left_alone or not (self.copies.keep_needs_restore() or never_served or unreadable):
            return False
        self._restore_keep_copy()
        return True

    def _must_restore_data(self):
        # type: () -> bool
        """Return whether the backup must be restored. That happens before the old package is installed."""
        return self.copies.renames() and self.install_due and self.copies.keep_copy_differs()

    def _restore_keep_copy(self):
        # type: () -> str
        self._has_undone_data = True
        aside = self.copies.restore_keep_copy()
        self.journal.note(
            "what the new version left in the kept paths was moved to {0}, and their copy restored".format(aside)
        )
        return aside

    def install(self):
        # type: () -> Optional[bool]
        paths = [self.request.rollback_package.path] if self.install_due else []
        paths += [one.path for one in self.context.missing()]
        if paths:
            self._guard_conffiles(self.context.conffiles.begin)
            self.journal.attempt(functools.partial(self.context.service_state.save, self.context.package_name()))
            self._has_saved_state = self.context.service_state.is_pending()
            try:
                with watch_downtime(self.node, self.context.process(self.node.service.state()), self.journal):
                    self.context.install(paths)
            except FleetError as error:
                self._installation_failed(error)
            self._guard_conffiles(functools.partial(self.context.conffiles.protect, install=self.context.install))
        self._guard_conffiles(functools.partial(self.context.conffiles.finish, rollback=True))
        return self.copies.tidy() or bool(paths)

    def _installation_failed(self, error):
        # type: (FleetError) -> None
        """Continue if the old version is unpacked. Otherwise let the new one serve again, and raise the error."""
        if self.context.installed().version == self.old and not self.context.missing():
            self.journal.record["unconfigured"] = (
                "The old version was started, but its package is not fully installed: {0}. What to do: fix the cause, then run"
                " dpkg --configure -a, or install the package again.".format(problem_of(error))
            )
            return
        if self.is_reversible() and self.context.installed().version != self.old:
            self.context.service_state.restore()
            self._current_files.restore_files()
            self.reload()
            if not self.node.service.state().running:
                starting = self.context.start()
                starting.wait(self.node.probe, self.journal.came_up, self.journal.advanced)
                self.context.hooks.admit_clients(self.journal, is_upgrade=False)
                starting.stay()
            self.node.service.reset_start_timeout(0.0)
        raise error

    def _guard_conffiles(self, action):
        # type: (Callable[[List[str]], None]) -> None
        """A full disk or a locked package database must not keep the old version from starting."""
        try:
            action(self.context.package_names())
        except (FleetError, EnvironmentError) as error:
            self.journal.note(
                "could not preserve the edited configuration files; check them before an update: {0}".format(error)
            )

    def service(self):
        # type: () -> Optional[bool]
        changed = self.context.service_state.restore(back=True, fallback=not self._has_saved_state)
        if not self._has_saved_state:
            self._place_files()
        return self.context.hooks.restore_service(restarts=not self.untouched) or bool(changed)

    def reload(self):
        # type: () -> Optional[bool]
        if self.context.is_stopped:  # the init script may have been replaced
            self.node.service.hold()
        self.node.service.extend_start_timeout()
        self.node.service.reload()
        if not self.untouched:
            self.node.service.require_executables()
        return True

    def left(self):
        # type: () -> Optional[bool]
        """Move aside what the new version added to the data, however briefly it ran."""
        if self.untouched or not self.copies.started() or any(change.replaced_data() for change in self.context.data):
            return False
        moved = self.context.set_aside()
        if moved:
            more = " and {0} more".format(len(moved) - 5) if len(moved) > 5 else ""
            self.journal.note(
                "what the old version cannot read was moved away: {0}{1}".format(", ".join(moved[:5]), more)
            )
        return self.context.hooks.downgrade_data(self.journal.note) or bool(moved)

    def start(self):
        # type: () -> Optional[bool]
        if self.untouched:
            return False
        self.starting = self.context.start()
        return True

    def ready(self):
        # type: () -> None
        (self.starting or Starting(self.node, None)).wait(
            self.node.old_probe, self._serves_again, self.journal.advanced
        )
        self.context.hooks.admit_clients(self.journal, is_upgrade=False)

    def _serves_again(self):
        # type: () -> None
        self.journal.came_up()
        self.journal.attempt(self.copies.forget_start)

    def stay(self):
        # type: () -> None
        drop_in = self.starting.stay() if self.starting else self.node.service.reset_start_timeout(0.0)
        if drop_in:
            self.journal.note("the start was slow: {0} raises the unit's start timeout".format(drop_in))

    def _start_if_exited(self):
        # type: () -> None
        """Start the service if the old process has exited, for example by a killed run's stop command."""
        self.untouched = False
        self.journal.step("undo_start", self.start)
        self.journal.step("undo_ready", self.ready)

    def _copy_may_help(self):
        # type: () -> bool
        return (
            self.copies.has_keep_copy()
            and not self.copies.has_moved(self.request.keep)
            and self.copies.keep_copy_differs()
        )

    def _second_try(self, problem):
        # type: (str) -> None
        """Restore the backup, because the old version does not start on the current data."""
        self.journal.note("the old version did not start on the new version's data: {0}".format(problem))
        self.journal.step("undo_stop", self.stop)
        asides = []  # type: List[str]
        had_undone = self._has_undone_data
        self.journal.step("undo_keep", lambda: asides.append(self._restore_keep_copy()))
        try:
            for name in ("reload", "start", "ready"):
                self.journal.step("undo_" + name, getattr(self, name))
        except FleetError:
            if not self.copies.renames():
                self.context.stop()
                self.copies.reinstate(asides[0])
                self._has_undone_data = had_undone
                self.journal.note("the copy did not help, so the kept paths have their current content again")
            raise


def describe_state(context):
    # type: (Context) -> str
    """Describe the node's state, the backup's location and the next step, for an error message."""
    installed = context.installed()
    parts = [
        "{0} {1}{2} is installed".format(
            context.package_name(), installed.version or "(no version)", "" if installed.intact else " in part"
        ),
        "the service {0} is {1}running".format(
            context.node.service.name, "" if context.node.service.state().running else "not "
        ),
        "the files are {0}as before".format("" if context.copies.files_as_before() else "not "),
        "the backup is in {0}".format(context.copies.directory),
    ]
    remedy = "remove the cause, then repeat the command, or run dbfleet.upgrade.recover"
    return "Now {0}. What to do: {1}".format(", ".join(parts), remedy)

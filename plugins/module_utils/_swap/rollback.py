# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node to the old version, starting from the node as it is.

The backup supplies only what the upgrade replaced: a file that was edited since stays. If the process from before the
swap still serves, it is not restarted. A healthy new version serves until the old package is installed (SERVING_ORDER),
unless the request says stop_first. A step returns False if it had nothing to do.

The new version may have acknowledged writes, so the old version starts on the current data. The copy of the kept paths
is restored only if that data is known to be unusable, or if this process saw the new version's only start fail. Before
any restore, the current data is set aside. A failed start of the old version says nothing about the data: it may have
been killed for lack of memory. So it is started once more, and then the rollback fails.

Whether the old version serves all of its data is not checked here: only that it responds and stays up.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, problem_of
from .._packages.package_manager import Installed
from . import completion, steps
from .backup import Backup
from .context import Context  # noqa: F401
from .data import DataChange  # noqa: F401
from .downtime import watch_downtime
from .journal import Journal  # noqa: F401
from .request import Observation  # noqa: F401
from .starting import Starting

# After either order, the rollback waits for the old version, and checks that it stays up.
SERVING_ORDER = (
    steps.RESTORE_FILES,
    steps.INSTALL,
    steps.RESTORE_SERVICE,
    steps.RELOAD,
    steps.STOP,
    steps.CHANGE_DATA,
    steps.RESTORE_KEEP_COPY,
    steps.MOVE_NEW_FILES_ASIDE,
    steps.START,
)
STOPPED_ORDER = (
    steps.STOP,
    steps.REMOVE_SUCCESSOR,
    steps.RESTORE_FILES,
    steps.CHANGE_DATA,
    steps.RESTORE_KEEP_COPY,
    steps.INSTALL,
    steps.RESTORE_SERVICE,
    steps.RELOAD,
    steps.MOVE_NEW_FILES_ASIDE,
    steps.START,
)

NAMED_PATHS = 5
"""How many of the moved paths a note names."""


class Rollback(object):
    """Runs the rollback.

    observed is the node's state at the start. has_watched_start: this process saw the new version's first start fail.
    """

    def __init__(self, context, journal, observed, has_watched_start):
        # type: (Context, Journal, Observation, bool) -> None
        self.context = context
        self.journal = journal
        self.request = context.request
        self.node = context.node
        self.backup = context.backup
        self.keep_copy = context.backup.keep_copy
        self.needs_restart = not completion.runs_original_process(context, observed)
        self.old_version = context.old_version() or observed.installed.version
        self.needs_install = observed.installed != Installed(self.old_version, intact=True)
        self.was_new_serving = (
            observed.service.running and self.needs_restart and context.node.probe.passes(observed.response)
        )
        if self.was_new_serving:
            journal.attempt(self.backup.mark_served)
        self.has_new_never_served = has_watched_start and not self.was_new_serving and not self.backup.has_served()
        self.starting = None  # type: t.Optional[Starting]
        # The files of the serving new version, in case the rollback has to be reversed.
        self._new_files = Backup(os.path.join(self.backup.directory, "current"), self.backup.directory)
        self._has_undone_data = False
        self._has_saved_service_state = True

    def run(self):
        # type: () -> None
        self._prepare()
        actions = self._actions()
        order = SERVING_ORDER if self.was_new_serving and not self.request.stop_first else STOPPED_ORDER
        for name in order:
            if name == steps.CHANGE_DATA:
                for change in self.context.data_changes:
                    self._step(change.step, functools.partial(self.undo_data_change, change))
            elif name in actions:
                self._step(name, actions[name])

        try:
            self._require_serving()
        except FleetError as error:
            if not self.needs_restart:
                self._start_after_exit()
            elif self.starting and self.starting.has_exited:
                self._start_again(problem_of(error))
            else:
                raise
        self.journal.attempt(self._new_files.discard)

    def _require_serving(self):
        # type: () -> None
        self._step(steps.WAIT_READY, self.wait_ready)
        self._step(steps.CHECK_STABLE, self.check_stable)

    def _prepare(self):
        # type: () -> None
        """Refuse a rollback without the old package, and complete the backup."""
        self.node.packages.restore_links()
        if self.needs_install and not self.request.rollback_package:
            problem = "the package of the old version ({0} {1}) is needed (rollback_package)"
            raise FleetError(problem.format(self.context.package_name(), self.old_version))
        self.journal.attempt(self.keep_copy.seal)
        # Older state directories lack this marker.
        if self.needs_install and self.backup.has_served() and not self.backup.has_started():
            self.journal.attempt(self.backup.mark_started)
        self.context.snapshots.begin_rollback(self.journal.note)
        self.journal.attempt(self._new_files.discard)
        if self.was_new_serving:
            self.context.prepare_snapshot()

    def _actions(self):
        # type: () -> dict[str, t.Callable[[], bool]]
        """Return the method of each step that this swap has, by the step's name."""
        actions = {
            steps.STOP: self.stop,
            steps.RESTORE_FILES: self.restore_files,
            steps.RESTORE_KEEP_COPY: self.restore_keep_copy,
            steps.INSTALL: self.install,
            steps.RESTORE_SERVICE: self.restore_service,
            steps.RELOAD: self.reload,
            steps.MOVE_NEW_FILES_ASIDE: self.move_new_files_aside,
            steps.START: self.start,
        }
        if self.backup.successor():
            actions[steps.REMOVE_SUCCESSOR] = self.remove_successor
        return actions

    def _step(self, name, action):
        # type: (str, t.Callable[[], t.Any]) -> t.Any
        return self.journal.step(steps.UNDO + name, action)

    # The steps

    def stop(self):
        # type: () -> bool
        if not self.needs_restart:
            return False
        self.context.prepare_snapshot()
        self.context.stop(self._begin_downtime, self.journal.served_until)
        return True

    def _begin_downtime(self):
        # type: () -> None
        if self.was_new_serving:
            self.context.hooks.before_stop(self.journal)
        self.journal.went_down()

    def remove_successor(self):
        # type: () -> bool
        """Remove a new package of another name before its files go, because a reboot would start it without them."""
        name = self.backup.successor()
        if not self.node.packages.installed(name).version:
            return False
        if not self.context.service_state.is_pending():
            self.journal.attempt(functools.partial(self.context.service_state.save, name))
        self.node.packages.remove([name])
        return True

    def restore_files(self):
        # type: () -> bool
        """Restore the files that the upgrade replaced, except edited ones, and place those of rollback_files."""
        if not self.backup.exists():
            return False
        # An interrupted installation is undone first, so that its changes do not pass for the operator's.
        if self.context.service_state.is_pending():
            self._guard_conffiles(self.context.conffiles.finish, rollback=True)
        service_paths = self.context.service_state.restore(is_old_package=not self.needs_install)

        replaced = self.backup.replaced_files()
        with_replacement = [spec.dest for spec in self.request.rollback_files]
        affected = sorted(set(replaced + with_replacement))
        if affected and self.was_new_serving:
            self.journal.attempt(lambda: self._new_files.take(affected, keep=[], facts={"service": []}))

        changing = self.context.files_to_restore() + with_replacement
        staying = [dest for dest in replaced if dest not in changing]
        edited = [dest for dest in staying if not self.backup.are_files_as_before([dest])]
        if edited:
            self.journal.note("edited since the upgrade, and left as it is: {0}".format(", ".join(edited)))
        has_changed_files = self._place_old_files()
        return has_changed_files or bool(service_paths)

    def _place_old_files(self):
        # type: () -> bool
        """Place rollback_files and restore the others from the backup. Return whether any file changed."""
        due = [spec for spec in self.request.rollback_files if not self.context.is_placed(spec)]
        for spec in due:
            self.context.place(spec)
        restored = self.backup.restore_files(self.context.files_to_restore())
        return bool(restored or due)

    def undo_data_change(self, change):
        # type: (DataChange) -> bool
        if not self.needs_restart:
            change.discard_preparations()
            return False
        if change.edits_in_place:
            self.context.take_snapshot()
        had_undone_data = self._has_undone_data
        self._has_undone_data = True  # stays set if the undo fails halfway
        was_undone = change.undo(self.journal.note)
        if not was_undone or change.is_reversible:  # the new version can still read its data
            self._has_undone_data = had_undone_data
        return was_undone

    def restore_keep_copy(self):
        # type: () -> bool
        """Restore the kept paths if the old version cannot use them, or if they hold no acknowledged writes."""
        is_changed_by_failed_start = self.has_new_never_served and self.keep_copy.differs()
        is_unreadable = self._is_data_unreadable_for_old()
        if not self.needs_restart or self.keep_copy.has_moved(self.request.keep):
            return False
        if self.keep_copy.needs_restore() or is_changed_by_failed_start or is_unreadable:
            self._set_aside_and_restore()
            return True
        return False

    def _is_data_unreadable_for_old(self):
        # type: () -> bool
        """Return whether the old version is known not to read the current data."""
        # The copy is restored before the old package is installed. Once that is there, a difference is its own work.
        if self.keep_copy.is_always_restored() and self.needs_install and self.keep_copy.differs():
            return True
        return any(change.needs_copy() for change in self.context.data_changes)

    def _set_aside_and_restore(self):
        # type: () -> None
        self._has_undone_data = True
        aside = self.keep_copy.restore(self.journal.note)
        self.journal.note(
            "what the new version left in the kept paths was moved to {0}, and their copy restored".format(aside)
        )

    def install(self):
        # type: () -> bool
        """Install the old package and the displaced ones, where they are missing."""
        paths = []
        if self.needs_install:
            paths.append(self.request.rollback_package.path)
        for package in self.context.missing_packages():
            paths.append(package.path)
        if paths:
            self._install_packages(paths)
        self._guard_conffiles(self.context.conffiles.finish, rollback=True)
        had_leftovers = self.backup.restore_leftovers()
        return had_leftovers or bool(paths)

    def _install_packages(self, paths):
        # type: (list[str]) -> None
        context = self.context
        self._guard_conffiles(context.conffiles.begin)
        self.journal.attempt(functools.partial(context.service_state.save, context.package_name()))
        self._has_saved_service_state = context.service_state.is_pending()  # false on a full disk
        try:
            process = context.server_process(self.node.service.state())
            with watch_downtime(self.node, process, self.journal.was_down_since, since=self.node.now()):
                context.install(paths)
        except FleetError as error:
            self._handle_failed_installation(error)
        self._guard_conffiles(context.conffiles.protect, install=context.install)

    def _handle_failed_installation(self, error):
        # type: (FleetError) -> None
        """Continue if the old version is unpacked. Otherwise let the new one serve again if it can, and raise."""
        if self.context.installed().version == self.old_version and not self.context.missing_packages():
            self.journal.record["unconfigured"] = (
                "The old version was started, but its package is not fully installed: {0}. What to do: fix the cause,"
                " then run dpkg --configure -a, or install the package again.".format(problem_of(error))
            )
            return
        if self.is_reversible() and self.context.installed().version != self.old_version:
            self._resume_new_version()
        raise error

    def _resume_new_version(self):
        # type: () -> None
        """Give the new version, whose package is still installed, its files again, and start it if it is down."""
        self.context.service_state.restore()
        self._new_files.restore_files()
        self.reload()
        if not self.node.service.state().running:
            starting = self.context.start()
            starting.wait(self.node.probe, self.journal.came_up, self.journal.advanced)
            starting.stay()
        self.node.service.reset_start_timeout(0.0)

    def _guard_conffiles(self, method, **options):
        # type: (t.Callable[..., None], t.Any) -> None
        """Call a method of the ConffileGuard for the swap's packages, and only report a failure."""
        try:
            method(self.context.package_names(), **options)
        except (FleetError, EnvironmentError) as error:
            # A full disk or a locked package database must not keep the old version from starting.
            self.journal.note(
                "could not preserve the edited configuration files; check them before an update: {0}".format(error)
            )

    def restore_service(self):
        # type: () -> bool
        """Undo what the installation did to the operator's files and the service, and apply the product's settings."""
        is_unsaved = not self._has_saved_service_state
        restored = self.context.service_state.restore(is_old_package=True, may_use_backup=is_unsaved)
        if is_unsaved:
            self._place_old_files()
        was_configured = self.context.hooks.restore_service(restarts=self.needs_restart)
        return was_configured or bool(restored)

    def reload(self):
        # type: () -> bool
        """Make the service manager read the unit. Before a restart, require that what it starts can be executed."""
        if self.context.is_stopped:  # the init script may have been replaced
            self.node.service.hold()
        self.node.service.extend_start_timeout()
        self.node.service.reload()
        if self.needs_restart:
            self.node.service.require_executables()
        return True

    def move_new_files_aside(self):
        # type: () -> bool
        """Move aside what the new version added to the data, however briefly it ran."""
        if not self.needs_restart or not self.backup.has_started():
            return False
        if any(change.replaced_data() for change in self.context.data_changes):
            return False
        self.context.take_snapshot()
        moved = self.context.move_new_files_aside()
        if moved:
            named = ", ".join(moved[:NAMED_PATHS])
            if len(moved) > NAMED_PATHS:
                named += " and {0} more".format(len(moved) - NAMED_PATHS)
            self.journal.note("what the old version cannot read was moved away: {0}".format(named))
        was_downgraded = self.context.hooks.downgrade_data(self.journal.note)
        return was_downgraded or bool(moved)

    def start(self):
        # type: () -> bool
        if not self.needs_restart:
            return False
        self.starting = self.context.start()
        return True

    def wait_ready(self):
        # type: () -> None
        """Wait until the old version responds."""
        starting = self.starting or Starting(self.node, job=None)
        starting.wait(self.node.old_probe, self._record_serving, self.journal.advanced)

    def _record_serving(self):
        # type: () -> None
        self.journal.came_up()
        self.journal.attempt(self.backup.forget_start)

    def check_stable(self):
        # type: () -> None
        """Require that a service which this process started stays up, and reset the start timeout."""
        if self.starting:
            drop_in = self.starting.stay()
        else:
            drop_in = self.node.service.reset_start_timeout(0.0)
        if drop_in:
            self.journal.note("the start was slow: {0} raises the unit's start timeout".format(drop_in))

    # If the old version does not respond

    def _start_after_exit(self):
        # type: () -> None
        """Start the service because the original process has exited, for example by a killed run's stop command."""
        self.needs_restart = True
        self._step(steps.START, self.start)
        self._require_serving()

    def _start_again(self, problem):
        # type: (str) -> None
        """Start the old version once more, on the same data."""
        self.journal.note("the old version exited after its first start, and was started again: {0}".format(problem))
        self._step(steps.STOP, self.stop)
        self._step(steps.RELOAD, self.reload)
        self._step(steps.START, self.start)
        self._require_serving()

    # Reversing a failed rollback

    def is_reversible(self):
        # type: () -> bool
        """Return whether the new version served when the rollback began, and still has its data."""
        return self.was_new_serving and not self._has_undone_data

    def return_files(self):
        # type: () -> bool
        """Give the new version the files that it had when the rollback began."""
        restored = self._new_files.restore_files()
        self.journal.attempt(self._new_files.discard)
        had_leftovers = self.backup.restore_leftovers()
        return had_leftovers or bool(restored)

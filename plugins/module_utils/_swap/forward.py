# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The upgrade steps of a swap.

The package is installed while the old process serves (SERVING_ORDER). If its scripts would start the service, it is
installed after the stop instead (STOPPED_ORDER). A step returns False if it had nothing to do.

Progress is read from the node, so a killed swap can resume at any step. The backup comes before the upgrade's first
change. Files are placed after the new package is installed, and restored before the old one is; a node with the old
package intact therefore has its old files, and can be backed up. Only a package of another name gets its files first.

A failing step raises its error and leaves the node as it is: swap.py decides on the rollback.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools

from .. import _annotations as t  # noqa: F401
from .._host import files
from .._packages.package_manager import Installed
from . import completion, steps
from .context import Context  # noqa: F401
from .data import (
    NO_SNAPSHOTS,
    DataChange,  # noqa: F401
)
from .downtime import watch_downtime
from .journal import Journal  # noqa: F401
from .request import Observation  # noqa: F401
from .starting import Starting

SERVING_ORDER = (
    steps.REFUSE_STALE,
    steps.BACK_UP_FILES,
    steps.PREPARE_SNAPSHOT,  # before the installation, because some package scripts stop the service
    steps.INSTALL,
    steps.RESTORE_SERVICE,
    steps.PLACE_FILES,
    steps.RELOAD,
    steps.STOP,
    steps.FINISH_KEEP_COPY,
    steps.CHANGE_DATA,
    steps.START,
    steps.WAIT_READY,
    steps.CHECK_STABLE,
)
STOPPED_ORDER = (
    steps.REFUSE_STALE,
    steps.BACK_UP_FILES,
    steps.PREPARE_SNAPSHOT,
    steps.BEGIN_KEEP_COPY,
    steps.STOP,
    steps.FINISH_KEEP_COPY,
    steps.INSTALL,
    steps.RESTORE_SERVICE,
    steps.PLACE_FILES,
    steps.RELOAD,
    steps.CHANGE_DATA,
    steps.START,
    steps.WAIT_READY,
    steps.CHECK_STABLE,
)


class Forward(object):
    """Runs the remaining upgrade steps. observed is the node's state at the start."""

    def __init__(self, context, journal, observed):
        # type: (Context, Journal, Observation) -> None
        self.context = context
        self.journal = journal
        self.observed = observed
        self.request = context.request
        self.node = context.node
        self.backup = context.backup
        self.keep_copy = context.backup.keep_copy
        self.needs_install = not context.has_new_package(observed)
        self.needs_restart = self._needs_restart()
        self.starting = None  # type: t.Optional[Starting]
        self._is_keep_copy_current = False
        self._may_scripts_have_started = False

    def may_have_run_new_version(self):
        # type: () -> bool
        """Return False only if nothing has started the new version since the backup."""
        if self.journal.record["resumed"] or not self.needs_install:  # an earlier process has installed it
            return True
        return self.starting is not None or self._may_scripts_have_started or self.backup.has_served()

    def has_watched_first_start(self):
        # type: () -> bool
        """Return whether this process saw every start since the copy of the kept paths.

        After an interruption, the new version may have served without a record of that.
        """
        return self._is_keep_copy_current and self.starting is not None

    def _needs_restart(self):
        # type: () -> bool
        """Return False only if the new version already runs, with its package, files and data complete."""
        runs_new_version = (
            self.observed.service.running
            and completion.runs_new_version(self.context, self.observed)
            and not self.context.has_unfinished_data_change()
        )
        if self.context.service_state.is_pending() or self.needs_install:
            return True
        return not self.observed.are_files_placed or not runs_new_version

    def run(self):
        # type: () -> None
        self.node.packages.restore_links()
        actions = self._actions()
        order = STOPPED_ORDER if self.request.stop_first and self.needs_restart else SERVING_ORDER
        for name in order:
            if name == steps.CHANGE_DATA:
                for change in self.context.data_changes:
                    self.journal.step(change.step, functools.partial(self.change_data, change))
            elif name in actions:
                self.journal.step(name, actions[name])

    def _actions(self):
        # type: () -> dict[str, t.Callable[[], t.Optional[bool]]]
        """Return the method of each step that this product has, by the step's name."""
        actions = {
            steps.BACK_UP_FILES: self.back_up_files,
            steps.INSTALL: self.install,
            steps.RESTORE_SERVICE: self.restore_service,
            steps.PLACE_FILES: self.place_files,
            steps.RELOAD: self.reload,
            steps.BEGIN_KEEP_COPY: self.begin_keep_copy,
            steps.STOP: self.stop,
            steps.FINISH_KEEP_COPY: self.finish_keep_copy,
            steps.START: self.start,
            steps.WAIT_READY: self.wait_ready,
            steps.CHECK_STABLE: self.check_stable,
        }  # type: dict[str, t.Callable[[], t.Optional[bool]]]
        if self.context.data_changes:
            actions[steps.REFUSE_STALE] = self.refuse_stale
        if self.context.snapshots is not NO_SNAPSHOTS:
            actions[steps.PREPARE_SNAPSHOT] = self.prepare_snapshot
        return actions

    def refuse_stale(self):
        # type: () -> None
        """Refuse prepared data changes that are out of date."""
        # Incomplete data cannot be judged yet. change_data() checks it after its restore.
        if not self.keep_copy.needs_restore():
            self._refuse_stale_changes()

    def _refuse_stale_changes(self):
        # type: () -> None
        for change in self.context.data_changes:
            change.refuse_stale()

    def back_up_files(self):
        # type: () -> bool
        """Back up the files and the service's state, unless the backup of an earlier attempt is still needed."""
        # Leftovers of an interrupted rollback must not enter the new backup.
        if self.journal.record["resumed"]:
            self.backup.restore_leftovers()
        if self.needs_install:  # an interrupted rollback may have reinstalled the old package
            self.context.conffiles.finish(self.context.package_names(), rollback=True)
            self.context.service_state.restore(is_old_package=self.context.has_old_package(self.observed))

        if self.backup.exists() and self._is_backup_outdated():
            self.backup.retire()
        if self.backup.exists():
            return False

        facts = self._facts_for_backup()
        self.context.conffiles.save(self.context.package_names())
        self.backup.take([spec.dest for spec in self.request.files], self.request.keep, facts)
        return True

    def _is_backup_outdated(self):
        # type: () -> bool
        """Return whether the backup belongs to a rolled-back attempt, after which the old version may have run."""
        if self.keep_copy.is_partly_restored() or self.context.has_data_change_to_undo():
            return False  # an interrupted rollback still needs it
        old_version = self.backup.before()["package"]["version"]
        has_old_package = self.observed.installed == Installed(old_version, intact=True)
        if not self.journal.record["resumed"]:
            return has_old_package

        # A resumed swap may also have the old package because it was interrupted before the installation.
        went_further = self.keep_copy.exists() or self.backup.has_served() or not self.backup.are_files_as_before()
        # If the swap changes only files, the package does not show a rollback.
        changes_version = old_version != self.request.package.version
        return has_old_package and went_further and changes_version

    def _facts_for_backup(self):
        # type: () -> dict[str, t.Any]
        """Return what before.json records beside the files."""
        old_version = self.observed.installed.version
        if not self.needs_install:
            old_version = self.context.old_version() or old_version
        old_name = self.context.package_name()
        facts = {
            "taken": self.node.now(),
            "package": {"name": old_name, "version": old_version},
            "put_back": self.request.put_back,
            "displaced": [dict(package._asdict()) for package in self.request.displaced],
        }  # type: dict[str, t.Any]
        if self.request.package.name != old_name:
            facts["successor"] = self.request.package.name
        facts.update(self.context.service_state.facts(old_name))
        return facts

    def prepare_snapshot(self):
        # type: () -> bool
        if not self.needs_restart:
            return False
        return self.context.prepare_snapshot()

    def install(self):
        # type: () -> bool
        """Save what package scripts overwrite, remove the displaced packages, and install the new one."""
        if not self.needs_install:
            return False
        for change in self.context.data_changes:
            change.before_install()
        if self.backup.successor():  # its files are its own, and a reboot would start it without them
            self.place_files()
        self.context.conffiles.begin(self.context.package_names())
        self.context.service_state.save(self.context.package_name())
        self.context.hooks.configure_service(self.journal.note)
        self.node.packages.remove([package.name for package in self.context.displaced_packages()])
        if self.request.stop_first:
            self._install_while_stopped()
        else:
            self._install_while_serving()
        return True

    def _install_while_stopped(self):
        # type: () -> None
        # The new version must not run before its files are in place.
        was_started = self.context.install([self.request.package.path])
        if was_started:
            self._may_scripts_have_started = True
            self.journal.note("the package's own scripts had started the service; it was stopped again")

    def _install_while_serving(self):
        # type: () -> None
        old_process = self.observed.process
        with watch_downtime(self.node, old_process, self.journal.was_down_since, since=self.node.now()):
            self.context.install([self.request.package.path])
        if old_process is not None and not self.node.processes.alive(old_process):
            self._may_scripts_have_started = True
            self.journal.went_down()
            self.journal.note("the package's own scripts, or a crash, ended the old process during the installation")

    def restore_service(self):
        # type: () -> bool
        """Undo what the installation did to the operator's files and the service, and apply the product's settings."""
        if self.context.service_state.lost_files():
            self.context.install([self.request.package.path])
            self.journal.note(
                "a script of the old package removed the service's files, so the new package was installed again"
            )
        self.context.conffiles.finish(self.context.package_names(), rollback=False)
        if not self.needs_restart:
            return False

        replaced_anyway = [spec.dest for spec in self.request.files]
        restored = [path for path in self.context.service_state.restore() if path not in replaced_anyway]
        if restored:
            self.journal.note("the package replaced or changed {0}; they were restored".format(", ".join(restored)))
        was_configured = self.context.hooks.configure_service(self.journal.note)
        return was_configured or bool(restored)

    def place_files(self):
        # type: () -> bool
        """Remove the package manager's leftovers, whose content the merged files include, and place the files."""
        had_leftovers = self.backup.restore_leftovers()
        due = self.context.files_to_place()
        if due:
            self.backup.mark_placed({spec.dest: files.digest_of(spec.src) for spec in self.request.files})
        for spec in due:
            self.context.place(spec)
        return had_leftovers or bool(due)

    def reload(self):
        # type: () -> bool
        """Make the service manager read the new unit, and require that what it starts can be executed."""
        if not self.needs_restart:
            return False
        if self.context.is_stopped:  # the init script may have been replaced
            self.node.service.hold()
        self.journal.attempt(self.backup.mark_started)
        self.node.service.extend_start_timeout()
        self.node.service.reload()
        self.node.service.require_executables()
        return True

    def begin_keep_copy(self):
        # type: () -> bool
        """Copy the settled files of the kept paths while the service still runs."""
        if not self._needs_keep_copy() or not self.observed.service.running:
            return False
        # Whole databases may have to be copied, and most of their files never change.
        self.keep_copy.begin(self.node.now())
        return True

    def _needs_keep_copy(self):
        # type: () -> bool
        return self.needs_restart and bool(self.request.keep) and not self.keep_copy.exists()

    def stop(self):
        # type: () -> bool
        """Do what can still be done while the old version serves, then stop it."""
        if not self.needs_restart:
            return False
        if self.observed.service.running:
            for change in self.context.data_changes:
                change.before_stop()
        self.context.prepare_snapshot()
        self.context.stop(self._begin_downtime, self.journal.served_until)
        return True

    def _begin_downtime(self):
        # type: () -> None
        if self.observed.service.running:
            self.context.hooks.before_stop(self.journal)
        self.journal.went_down()

    def finish_keep_copy(self):
        # type: () -> bool
        """Copy the kept paths, or finish restoring them after an interrupted rollback."""
        if self.needs_restart and self.keep_copy.needs_restore():
            self.keep_copy.restore(self.journal.note)
            self._is_keep_copy_current = True
            return True
        if not self._needs_keep_copy():
            return False
        self.keep_copy.finish()
        self._is_keep_copy_current = True
        return True

    def change_data(self, change):
        # type: (DataChange) -> bool
        """Run one data change."""
        if not self.needs_restart:
            return False
        # It may take hours, so all changes are checked first.
        self._refuse_stale_changes()
        return change.perform(self.journal.note)

    def start(self):
        # type: () -> bool
        if not self.needs_restart:
            return False
        self.starting = self.context.start()
        return True

    def wait_ready(self):
        # type: () -> None
        """Wait until the new version responds."""
        starting = self.starting or Starting(self.node, job=None)
        starting.wait(self.node.probe, self._record_served, self.journal.advanced)

    def _record_served(self):
        # type: () -> None
        """Record that the new version has served and may hold acknowledged writes."""
        self.journal.came_up()
        self.journal.record["served_by_new"] = True
        self.journal.attempt(self.backup.mark_served)
        self.journal.attempt(self.keep_copy.seal)

    def check_stable(self):
        # type: () -> None
        """Require that a service which this process started stays up."""
        if not self.starting:
            return
        drop_in = self.starting.stay()
        if drop_in:
            self.journal.note("the start was slow: {0} raises the unit's start timeout".format(drop_in))

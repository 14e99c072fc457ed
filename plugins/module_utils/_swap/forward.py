# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The upgrade steps of a swap.

Progress is read from the node, so a killed swap can resume at any step. Files are placed after the new package is installed and restored
before the old one is. A node with the old package intact therefore has its old files, and only such a node is backed up.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools

from .._host import files as tools
from .._packages.package_manager import Installed
from .context import Starting
from .data import NO_SNAPSHOTS
from .downtime import watch_downtime

try:
    from typing import Any, Dict, Optional  # noqa: F401 (read by type comments)

    from .context import Context  # noqa: F401
    from .data import DataChange  # noqa: F401
    from .journal import Journal  # noqa: F401
    from .request import Observation  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVING_ORDER = (
    "fresh",
    "keep_files",
    "snapshot",
    "install",
    "service",
    "place_files",
    "reload",
    "stop",
    "copy_keep",
) + (("data", "start", "ready", "stay"))
STOPPED_ORDER = ("fresh", "keep_files", "snapshot", "copy_ahead", "stop", "copy_keep") + (
    ("install", "service", "place_files", "reload", "data", "start", "ready", "stay")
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
        self.copies = context.copies
        self.install_due = observed.installed != Installed(self.request.package.version, True)
        serves_new = observed.state.running and context.runs_new(observed) and not context.has_unfinished_data()
        self.restart_due = (
            context.service_state.is_pending() or self.install_due or not observed.placed or not serves_new
        )
        self.starting = None  # type: Optional[Starting]

    def run(self):
        # type: () -> None
        self.node.packages.restore_links()
        for name in STOPPED_ORDER if self.request.stop_first and self.restart_due else SERVING_ORDER:
            if name == "data":
                for change in self.context.data:
                    self.journal.step(change.step, functools.partial(self.data, change))
            elif {"fresh": self.context.data, "snapshot": self.context.snapshots is not NO_SNAPSHOTS}.get(name, True):
                self.journal.step(name, getattr(self, name))

    def fresh(self):
        # type: () -> None
        """Refuse prepared data changes that are out of date."""
        if not self.copies.keep_needs_restore():
            self._refuse_stale()

    def _refuse_stale(self):
        # type: () -> None
        for change in self.context.data:
            change.refuse_stale()

    def keep_files(self):
        # type: () -> Optional[bool]
        """Back up the files. The backup of a rolled-back attempt is retired if the node has run since.

        Leftovers of an interrupted rollback must not enter the new backup.
        """
        if self.journal.record["resumed"]:
            self.copies.tidy()
        if self.install_due:  # an interrupted rollback may have reinstalled the old package
            self.context.conffiles.finish(self.context.package_names(), rollback=True)
            self.context.service_state.restore(
                back=self.observed.installed == Installed(self.context.old_version(), True)
            )
        if self.copies.before() and self._copies_are_outdated():
            self.copies.retire()
        if self.copies.before():
            return False
        version = (
            self.observed.installed.version
            if self.install_due
            else self.context.old_version() or self.observed.installed.version
        )
        package = {"name": self.context.package_name(), "version": version}
        facts = {
            "taken": self.node.now(),
            "package": package,
            "put_back": self.request.put_back,
        }  # type: Dict[str, Any]
        facts.update({"successor": self.request.package.name} if self.request.package.name != package["name"] else {})
        facts["displaced"] = [dict(one._asdict()) for one in self.request.displaced]
        facts.update(self.context.service_state.facts(package["name"]))
        self.context.conffiles.save(self.context.package_names())
        self.copies.take([spec.dest for spec in self.request.files], self.request.keep, facts)
        return True

    def _copies_are_outdated(self):
        # type: () -> bool
        if self.copies.is_partly_restored() or self.context.has_new_data():  # an interrupted rollback still needs them
            return False
        old = self.copies.before()["package"]["version"]
        at_start = self.observed.installed == Installed(old, True)
        if not self.journal.record["resumed"]:
            return at_start
        ran_since = self.copies.has_keep_copy() or self.copies.served() or not self.copies.files_as_before()
        return at_start and ran_since and old != self.request.package.version

    def snapshot(self):
        # type: () -> Optional[bool]
        """Comes before the installation, because some package scripts stop the service."""
        return self.restart_due and self.context.prepare_snapshot()

    def install(self):
        # type: () -> Optional[bool]
        if not self.install_due:
            return False
        for change in self.context.data:
            change.before_install()
        if self.copies.before().get("successor"):  # its files are its own, and a reboot would start it without them
            self.place_files()
        self.context.conffiles.begin(self.context.package_names())
        self.context.service_state.save(self.context.package_name())
        self.context.hooks.configure_service(self.journal.note)
        self.node.packages.remove([one.name for one in self.context.displaced()])
        if self.request.stop_first:
            self._install_held()
        else:
            with watch_downtime(self.node, self.observed.process, self.journal):
                self.context.install([self.request.package.path])
        if (
            self.observed.process is not None
            and not self.request.stop_first
            and not self.node.processes.alive(self.observed.process)
        ):
            self.journal.went_down()
            self.journal.note("the package's own scripts, or a crash, ended the old process during the installation")
        return True

    def _install_held(self):
        # type: () -> None
        """The new version must not run before its files are in place."""
        if self.context.install([self.request.package.path]):
            self.journal.note("the package's own scripts had started the service; it was stopped again")

    def service(self):
        # type: () -> Optional[bool]
        if self.context.service_state.lost_files():
            self.context.install([self.request.package.path])
            self.journal.note(
                "a script of the old package removed the service's files, so the new package was installed again"
            )
        self.context.conffiles.finish(self.context.package_names(), rollback=False)
        if not self.restart_due:
            return False
        replaced = [spec.dest for spec in self.request.files]
        changed = [path for path in self.context.service_state.restore() if path not in replaced]
        if changed:
            self.journal.note("the package replaced or changed {0}; they were restored".format(", ".join(changed)))
        return self.context.hooks.configure_service(self.journal.note) or bool(changed)

    def place_files(self):
        # type: () -> Optional[bool]
        """Remove the package manager's leftovers, whose content the merged files already include, and place the files."""
        tidied = self.copies.tidy()
        due = self.context.files_to_place()
        if due:
            self.copies.mark_placed({spec.dest: tools.digest_of(spec.src) for spec in self.request.files})
        for spec in due:
            self.context.place(spec)
        return tidied or bool(due)

    def reload(self):
        # type: () -> Optional[bool]
        if not self.restart_due:
            return False
        if self.context.is_stopped:  # the init script may have been replaced
            self.node.service.hold()
        self.journal.attempt(self.copies.mark_started)
        self.node.service.extend_start_timeout()
        self.node.service.reload()
        self.node.service.require_executables()
        return True

    def stop(self):
        # type: () -> Optional[bool]
        if not self.restart_due:
            return False
        for change in self.context.data if self.observed.state.running else ():
            change.before_stop()
        self.context.prepare_snapshot()
        self.context.stop(self._going_down)
        return True

    def _going_down(self):
        # type: () -> None
        if self.observed.state.running:
            self.context.hooks.turn_clients_away(self.journal)
        self.journal.went_down()

    def copy_ahead(self):
        # type: () -> Optional[bool]
        """Whole databases may have to be copied, and most of their files never change."""
        if (
            not self.restart_due
            or not self.request.keep
            or self.copies.has_keep_copy()
            or not self.observed.state.running
        ):
            return False
        self.copies.copy_ahead(self.node.now())
        return True

    def copy_keep(self):
        # type: () -> Optional[bool]
        """Copy the backed-up paths, or finish restoring them after an interrupted rollback."""
        if self.restart_due and self.copies.keep_needs_restore():
            self.copies.restore_keep_copy()
            return True
        if not self.restart_due or not self.request.keep or self.copies.has_keep_copy():
            return False
        self.copies.finish_keep_copy()
        return True

    def data(self, change):
        # type: (DataChange) -> Optional[bool]
        """Run one data change. It may take hours, so all changes are first checked for staleness."""
        if not self.restart_due:
            return False
        self._refuse_stale()
        return change.perform(self.journal.note)

    def start(self):
        # type: () -> Optional[bool]
        if not self.restart_due:
            return False
        self.starting = self.context.start()
        return True

    def ready(self):
        # type: () -> None
        waiting = self.starting or Starting(self.node, None)
        waiting.wait(self.node.probe, self._served, self.journal.advanced)
        self.context.hooks.admit_clients(self.journal, is_upgrade=True)

    def stay(self):
        # type: () -> None
        drop_in = self.starting.stay() if self.starting else ""
        if drop_in:
            self.journal.note("the start was slow: {0} raises the unit's start timeout".format(drop_in))

    def _served(self):
        # type: () -> None
        """Record that the new version has served and may hold acknowledged writes."""
        self.journal.came_up()
        self.journal.record["served_by_new"] = True
        self.journal.attempt(self.copies.mark_served)
        self.journal.attempt(self.copies.seal_keep_copy)

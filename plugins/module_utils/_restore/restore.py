# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a node through the states of a restore, from wherever its record says that it is. states.py lists them.

Data is placed before the package is installed, so a script that got past the bar would find all of it. Data that a
server may have written is removed only after a recorded step has moved or copied it elsewhere.

After a failure, a single node whose server ran returns to what it had, in recorded steps too. Any other node stays as it is:
a member must not meet restored peers with its newer data. undo.py takes a node back later, through the same steps.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import traceback

from .._backup import groups
from .._backup.job import is_full
from .._errors import FleetError
from .._host import duplicates, files
from .._host.error_output import with_logged_error
from .._host.paths import os_path, path_text
from .._host.store import make_dir
from .._swap.places import free_suffix, require_mounted, with_further
from . import history, identity, listing, old_settings, relocation, states
from .configuration import Configuration
from .moved_files import keep_point
from .outlook.outlook import Outlook
from .preparation import Preparation
from .serving import landmarks, running_server, was_emptied
from .states import (
    BEGUN,
    CLEARED,
    EMPTIED,
    FILLED,
    INSTALLED,
    KEPT,
    PREPARED,
    PUT_BACK,
    REPLACED,
    RETURNED,
    SAVED,
    SET_ASIDE,
    STARTED,
    STARTING,
    STOPPED,
)

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)

    from .._backup.meter import Meter  # noqa: F401
    from .host import Host  # noqa: F401
    from .record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Restore(object):
    """One process's work on a restore. backup: the result of choose()."""

    # For the message of a failure.
    subject = "restore"
    other_choice = "choose another backup"
    replaced_name = "former"
    placed_name = "restored"

    def __init__(self, backup, record, host, meter):
        # type: (Dict[str, Any], Record, Host, Meter) -> None
        self.backup = backup
        self.record = record
        self.host = host
        self.meter = meter
        self.manifest = backup["manifest"]
        self._outlook = Outlook(backup, record, host)

    def prepare(self, again):
        # type: (bool) -> None
        """Put all that the rest of the restore needs on the node. again: keep no data that a server has opened."""
        record = self.record
        if record.is_unfinished():
            require_mounted(record.fields.get("mounts", ()))
        if states.is_returning(record):
            self._resume_return()
        self._provide_copies(again)
        if not record.has(BEGUN) and not self._is_single():  # before any member is down
            self._keep_package(self.host.current())

    def reach(self, state):
        # type: (str) -> None
        """After prepare(), do all that is missing up to a later state."""
        record = self.record
        if not record.has(BEGUN):
            record.save(former_state=self._outlook.former_state())
            self._begin()
        if not record.has(REPLACED):
            self._lock_packages()
        try:
            self._advance(state)
        except Exception as error:  # no error may leave a node down that could serve
            raise self._after_failure(_explained(error))
        if record.has(STARTED):
            self._finish()

    def abandon(self):
        # type: () -> None
        """End a restore that has replaced nothing."""
        record = self.record
        if not record.is_unfinished():
            record.discard()
            return
        if states.may_have_replaced_files(record):
            problem = "The restore of {0} has begun to replace the data, and cannot be abandoned".format(record["name"])
            raise FleetError(problem, remedy="finish it with dbfleet.upgrade.restore", reason="busy")
        record.save(done=[PREPARED, BEGUN])
        self._return()

    def _show(self, activity):
        # type: (str) -> None
        """Report progress. From the stop on, neither a lost controller nor a full disk may cancel the work."""
        try:
            self.meter.begin(activity)
        except (FleetError, EnvironmentError):
            pass

    def _step(self, state, activity, action):
        # type: (str, str, Callable[[], None]) -> None
        """Do the work that leads to a state and record that, unless an earlier run has."""
        if not self.record.has(state):
            self._show(activity)
            action()
            self.record.add(state)

    def _step_in_places(self, state, activity, action):
        # type: (str, str, Callable[[Any], None]) -> None
        if not self.record.has(state):
            self._show(activity)
            for place in self.record.places():
                action(place)
            self.record.add(state)

    def _lock_packages(self):
        # type: () -> None
        self._show("waiting for the package manager")
        self.host.node.packages.lock.acquire(self.host.node.sleep)

    def _is_single(self):
        # type: () -> bool
        return len(self.manifest["server"]["members"]) <= 1

    def _free_suffix(self):
        # type: () -> str
        return free_suffix(self._bases())

    def _bases(self):
        # type: () -> List[str]
        return self.record.bases() + [os_path(link) for link in sorted(self.record["manifest"]["links"])]

    def _aside(self):
        # type: () -> List[str]
        paths = []  # type: List[str]
        for destination in self.record["destinations"]:
            paths += with_further(destination)
        configuration = self.record.base + self.record["suffix"]
        if configuration in paths and not any(names for _top, _directories, names in os.walk(configuration)):
            paths.remove(configuration)  # the machine had none
        return [path_text(path) for path in paths]

    # Forward

    def _provide_copies(self, again):
        # type: (bool) -> None
        record = self.record
        is_resumed = states.is_resumed(record, self.backup)
        starts_over = again and record.has(STARTING)  # even a start that has timed out may have led to writes
        is_replacing = is_resumed and record.has(SAVED)
        if is_replacing and not starts_over and not self._has_lost_data():
            return
        preparation = Preparation(self.backup, record, self.host)
        if record.has(SAVED) or not preparation.is_usable():
            preparation.run(self.meter)
        elif not is_resumed and record.has(BEGUN):  # the server may have changed since
            record.save(done=[PREPARED], failure=None)

    def _has_lost_data(self):
        # type: () -> bool
        """Return whether restored data was removed during an interruption. The server would start empty."""
        record = self.record
        if not states.awaits_start(record):
            return False
        if not record.has(STARTING):
            return bool(self._missing_file())
        return was_emptied(record)

    def _missing_file(self):
        # type: () -> str
        """Return a file of the backup's data that is not in place, or ""."""
        for place in self.record.places():
            for live, entry in listing.entries_of(self.record.workspace, place):
                if not listing.is_present(live, entry):
                    return live
        return ""

    def _begin(self):
        # type: () -> None
        """Record the server as it is, with all that a return to it needs."""
        record = self.record
        directories = [place.directory for place in record.places()]
        mounts = []  # type: List[str]
        for place in record.places():
            mounts += place.disks()
        former = self._observe(directories)
        earlier = record.handed_down()
        former.update(earlier["former"])
        former["package_path"] = self._keep_package(former)
        self._lock_packages()
        self.meter.begin("stopping the service")  # the last chance to cancel
        destinations = earlier["destinations"] + self.host.save_volatile_files()
        suffix = self._free_suffix()
        destinations += [base + suffix for base in self._bases() if base + suffix not in destinations]
        now = self.host.node.now()
        record.add(BEGUN, former=former, mounts=mounts, suffix=suffix, destinations=destinations, stopped_at=now)
        record.mark_unfinished()

    def _observe(self, directories):
        # type: (List[str]) -> Dict[str, Any]
        return self.host.observe(directories)

    def _keep_package(self, former):
        # type: (Dict[str, Any]) -> str
        if not former["package"]:
            return ""
        self.meter.begin("saving the installed version")
        return self.host.keep_package(former, self.record.workspace, self.record.note)

    def _advance(self, state):
        # type: (str) -> None
        record = self.record
        if not record.has(REPLACED):  # each process stops it, in case someone has started it meanwhile
            self._show("stopping the service")
            self.host.stop(self._record_last_response)
        if not record.has(STOPPED):
            record.add(STOPPED)
        if state == STOPPED:
            return
        self._replace()
        if record.has(STARTED):
            return
        old_settings.require_startable(record.workspace, self.manifest)
        if state == REPLACED:
            return

        if not record.has(STARTING):
            self._discard_spare_data()
            record.add(STARTING, landmarks=landmarks(record), restored_state=self._outlook.current_state())
        self._start_placed()

    def _start_placed(self):
        # type: () -> None
        """Start the server on the files that are in place, and record that."""
        record = self.record
        self._outlook.before_start()
        responded_at = self._start_replaced()
        self._outlook.after_start()
        downtime = None
        if record["former"]["serves"]:
            downtime = round(responded_at - record["stopped_at"], 2)
        process = running_server(self.host)
        record.add(STARTED, downtime=downtime, process=process, landmarks=landmarks(record))

    def _discard_spare_data(self):
        # type: () -> None
        """Remove the second copy of the data that is in place."""
        self.record.discard_staged_data()

    def _start_replaced(self):
        # type: () -> float
        return self._start(self.host.node.probe, "starting the service")

    def _record_last_response(self, moment):
        # type: (float) -> None
        if not self.record.has(STOPPED):
            self.record.save(stopped_at=moment)

    def _replace(self):
        # type: () -> None
        record = self.record
        configuration = Configuration(record, self.host)
        moving = "moving the current data aside"
        self._step(SAVED, "saving the current configuration", configuration.save)
        self._step_in_places(SET_ASIDE, moving, lambda place: place.set_aside(record["suffix"]))
        self._step_in_places(CLEARED, moving, lambda place: place.vacate(record["suffix"]))
        self._step_in_places(FILLED, "placing the data", self._fill)
        self._step(INSTALLED, "installing the package", lambda: self._install(configuration))
        self._step(REPLACED, "placing the configuration", lambda: self._configure(configuration))

    def _fill(self, place):
        # type: (Any) -> None
        if os.path.isdir(place.staged):
            listing.make_directories(self.record.workspace, [place.directory])
            place.fill(place.staged, self.record["suffix"])

    def _install(self, configuration):
        # type: (Configuration) -> None
        configuration.place()
        self.host.install(self.record.workspace, self.record["former"])
        # Now the package has created the user, and the files do not have their owners yet.
        groups.restore(self.manifest.get("groups", []), self.host.node.run_command, self.record.note)

    def _configure(self, configuration):
        # type: (Configuration) -> None
        record = self.record
        configuration.place()
        for place in record.places():
            for live, entry in listing.entries_of(record.workspace, place):
                if entry["type"] == "directory":  # an empty one can go with a package
                    make_dir(live)
                if listing.is_present(live, entry):
                    listing.give(live, self.host.owner_of(entry), entry["mode"])
        configuration.give_owners()
        self._configure_service()
        record.save(aside=self._aside())
        for note in self.host.notes(record["aside"]):
            record.note(note)
        missing = self._missing_file()
        if missing:
            record.add(REPLACED)  # so that the next attempt copies the backup again
            raise FleetError("{0} was removed or changed during the {1}".format(path_text(missing), self.subject))

    def _configure_service(self):
        # type: () -> None
        self.host.product.configure_service(self.record.note)
        former = self.record["former"]
        if not former.get("enabled") and relocation.is_other_machine(self.manifest):
            former = dict(former, enabled=None)  # whatever was disabled here, it was not this server
        self.host.restore_service(former)

    def _start(self, probe, activity):
        # type: (Any, str) -> float
        self._show(activity)
        paths = [place.live for place in self.record.places()] + self.record.fields.get("saved", [])
        existing = [path for path in paths if os.path.exists(path)]
        return self.host.start(probe, existing, lambda: self._show(activity))

    def _finish(self):
        # type: () -> None
        record = self.record
        record.save(identity=identity.read(self.manifest))
        try:
            keep_point(record)
        except EnvironmentError:  # the disk is full, and until the next restore the record says the same
            traceback.print_exc()
        record.discard_copies()
        moved = [base for base in self._bases() if with_further(base + record["suffix"])]
        history.announce_leftovers(record.state_dir, self.manifest, moved)
        history.end_changes(record.state_dir, self.manifest, record["stopped_at"])
        history.log(record.state_dir, self.manifest, record["stopped_at"], record.fields.get("is_drill", False))
        record.mark_finished()

    # After a failure

    def _after_failure(self, error):
        # type: (FleetError) -> FleetError
        """Return the node to what it had if that is possible, and return the error for the user."""
        record = self.record
        remedy = "{0}, and repeat the {1}; or {2} with fleet_backup_name"
        remedy = remedy.format(error.remedy or "remove the cause", self.subject, self.other_choice)
        problem = "The {0} failed: {1}".format(self.subject, error.description)
        if self._can_return():
            failed_suffix = self._failed_suffix()
            was_started = record.has(STARTING)
            has_served = record["former"]["serves"]
            try:
                record.save(failure=error.fields(), failed_suffix=failed_suffix)
                left = self._return()
            except Exception as second:
                problem += ". The return to the {0} version failed too: ".format(self.replaced_name)
                problem += _explained(second).problem
            else:
                if has_served:
                    problem += ". The node serves its {0} version and data again".format(self.replaced_name)
                else:
                    problem += ". The {0} version was started on its data. Check that it serves".format(
                        self.replaced_name
                    )
                if left:
                    problem += ". Some {0} files remain in {1}".format(self.replaced_name, ", ".join(left))
                if was_started:
                    problem += ". The {0} data is beside it, with the suffix {1}".format(
                        self.placed_name, failed_suffix
                    )
                return FleetError(problem, remedy=remedy, changed=True, returned=True, **error.facts)
        aside = self._aside()
        problem += ". It is unfinished"
        if aside:
            problem += ", and the {0} files are in {1}".format(self.replaced_name, ", ".join(aside))
        return FleetError(problem, remedy=remedy, changed=True, returned=False, aside=aside, **error.facts)

    def _can_return(self):
        # type: () -> bool
        former = self.record["former"]
        if not self._is_single() or self.record["follows_unfinished"]:
            return False
        return bool(former["running"] and former["package_path"])

    def _failed_suffix(self):
        # type: () -> str
        """Return the suffix for the data with which the server has failed."""
        return self._free_suffix()

    def _resume_return(self):
        # type: () -> None
        """Finish a return, so that the next attempt finds the data in one place. If that fails, it begins anyway."""
        try:
            self._return()
        except (FleetError, EnvironmentError):
            traceback.print_exc()
            self.record.discard()

    def _return(self):
        # type: () -> List[str]
        """Bring back what the node had, and return the directories with files that were not put back."""
        record = self.record
        if record.has(SAVED):
            self._step(RETURNED, "returning to the former version", self._undo_replacement)
        for place in record.places():
            duplicates.remove(place.base + record["suffix"], place.directory)
        duplicates.remove(record.base + record["suffix"], os.sep)
        record.discard_staged_data()
        left = self._aside()
        if record["former"]["serves"]:
            self._start(self.host.node.old_probe, "starting the former version")
        else:
            self.host.resume(record["former"])
        record.mark_finished()
        record.discard()
        return left

    def _undo_replacement(self):
        # type: () -> None
        record = self.record
        suffix = record["suffix"]
        activity = "putting the former data back"
        self._lock_packages()
        self.host.stop()
        self._withdraw()
        if record.has(SET_ASIDE):
            self._step_in_places(EMPTIED, activity, self._remove_restored)
            self._step_in_places(PUT_BACK, activity, lambda place: place.fill(place.base + suffix, suffix))
        else:
            self._step_in_places(PUT_BACK, activity, lambda place: place.undo_set_aside(suffix))

        configuration = Configuration(record, self.host)
        configuration.put_back()
        self.host.reinstall(record["former"])
        configuration.put_back()
        for directory in record["former"]["owners"]:
            files.restore_owner(directory)
        self.host.restore_service(record["former"])

    def _withdraw(self):
        # type: () -> None
        """Remove the copies of the backup's data, and save the data in place if that may be more than a copy."""
        record = self.record
        for place in record.places():  # first, because the disk may be full
            self._discard_staged(place)
        if record.has(STARTING):  # the restored server may have acknowledged writes
            activity = "moving the restored data aside"
            self._step_in_places(KEPT, activity, lambda place: place.set_aside(record["failed_suffix"]))

    def _discard_staged(self, place):
        # type: (Any) -> None
        """Remove the backup's copy of a place, and what was copied from there so far."""
        if self.record.has(CLEARED) and os.path.isdir(place.staged):
            for path in place.content():
                duplicates.remove(path, place.staged_path(path))
        files.remove_entry(place.staged)

    def _remove_restored(self, place):
        # type: (Any) -> None
        """Empty a place for its former data. Files that are neither the backup's nor aside are kept."""
        record = self.record
        if record.has(STARTING):
            place.vacate(record["failed_suffix"])
            return
        if record.has(CLEARED):
            listing.remove_unchanged(record.workspace, place)
        place.vacate(record["suffix"])


def _explained(error):
    # type: (Exception) -> FleetError
    """Return any error as a FleetError with a reason, and with the most relevant line of its log."""
    if not isinstance(error, FleetError):
        traceback.print_exc()
        return FleetError("{0}: {1}".format(type(error).__name__, error), reason="space" if is_full(error) else "")
    explained = with_logged_error(error)
    return explained.with_facts(reason=error.facts.get("reason", ""), **explained.facts)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""State inspection and service control shared by upgrade and rollback."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._errors import FleetError
from .._host import files as tools
from .._host.activity import StartProgress
from .._host.error_output import error_line
from .._host.paths import move_matches_aside, os_path
from .._host.service import failure
from .._host.store import native
from .._http.ready import wait_ready
from .._packages.package_manager import Installed
from .conffiles import ConffileGuard
from .data import NO_SNAPSHOTS
from .hooks import Hooks
from .request import Observation, Package, wanted_properties
from .service_state import ServiceState

try:
    from typing import Any, Callable, List, Optional, Sequence  # noqa: F401 (read by type comments)

    from .._host.service import State  # noqa: F401
    from .._http.ready import Probe  # noqa: F401
    from .backup import Backup  # noqa: F401
    from .data import DataChange, Snapshots  # noqa: F401
    from .request import FileSpec, Node, Request  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

CLOCK_SLACK = 0.05
"""Seconds. Process start times and file times come from different coarse clocks."""

SELINUX = ["/sys/fs/selinux/enforce", "/selinux/enforce"]
"""One of these exists if SELinux is enabled; the second on CentOS 6."""

WATCH_PAUSE = 0.4
EXIT_LIMIT = 60.0
"""Seconds after the first response in which the service manager must report the service as started."""

STABLE_SECONDS = 1.0
"""Seconds that the service must then keep running."""


class Context(object):
    """The request, node and backup of one swap. data lists the product's data changes in order."""

    def __init__(self, request, node, copies, data, snapshots=NO_SNAPSHOTS, hooks=None):
        # type: (Request, Node, Backup, Sequence[DataChange], Snapshots, Optional[Hooks]) -> None
        self.request = request
        self.node = node
        self.copies = copies
        self.service_state = ServiceState(request, node, copies)
        self.conffiles = ConffileGuard(node.packages, copies.directory)
        self.data = data
        self.hooks = hooks or Hooks()
        self.snapshots = snapshots
        self.resumes = False  # an earlier run of this swap was interrupted
        self.package_copies = {}  # type: Any
        self.is_stopped = False  # by this process, which holds the service until it starts it

    def _own_names(self):
        # type: () -> List[str]
        """Return the name of the product's package; if the new package has another one, the new and the old name."""
        before = self.copies.before()
        known = [before.get("successor")] + [
            one.name for one in (self.request.package, self.request.rollback_package) if one
        ]
        known.append(before.get("package", {}).get("name"))
        return [name for number, name in enumerate(known) if name and name not in known[:number]] or [""]

    def package_name(self):
        # type: () -> str
        """Return the name under which the product is installed."""
        names = self._own_names()
        return next((name for name in names if len(names) > 1 and self.node.packages.installed(name).version), names[0])

    def old_version(self):
        # type: () -> str
        """Return the old package version, or "" if it is unknown."""
        recorded = self.copies.before().get("package", {}).get("version", "")
        return recorded or (self.request.rollback_package.version if self.request.rollback_package else "")

    def installed(self):
        # type: () -> Installed
        return self.node.packages.installed(self.package_name())

    def displaced(self):
        # type: () -> List[Package]
        """Return the packages that the new version displaces, as recorded before any change."""
        return [Package(**value) for value in self.copies.before().get("displaced", [])]

    def package_names(self):
        # type: () -> List[str]
        """Return the names of the product's package and of the displaced ones."""
        return self._own_names() + [one.name for one in self.displaced() or self.request.displaced]

    def missing(self):
        # type: () -> List[Package]
        """Return the displaced packages that are not fully installed."""
        return [
            one for one in self.displaced() if self.node.packages.installed(one.name) != Installed(one.version, True)
        ]

    def may_install(self, observed):
        # type: (Observation) -> bool
        """Return whether the swap needs the package manager. A node that only lacks its start must not wait for it."""
        if self.request.state == "restored":
            return observed.installed != Installed(self.old_version(), True) or bool(self.missing())
        return bool(observed.installed != Installed(self.request.package.version, True) or observed.state.running)

    def install(self, paths):
        # type: (List[str]) -> bool
        """Install packages, and keep their scripts and others from starting the service on the other version's files.

        The scripts must be able to run an init script. Return whether that started a stopped service, which is then stopped again.
        """
        self.node.service.hold()
        names = set(self._own_names())
        arriving = (
            names.intersection(self.node.packages.fields(path).name for path in paths) if len(names) > 1 else None
        )
        if arriving:  # the two packages conflict
            self.node.packages.remove(sorted(names - arriving))
        self.node.packages.install(*[self.package_copies.get(path, path) for path in paths])
        has_started = self.is_stopped and bool(
            self.node.service.state().running or self.node.processes.serving(self.node.probe.port)
        )
        if has_started:
            self.stop()
        return has_started

    def observe(self):
        # type: () -> Observation
        state = self.node.service.state()
        placed = not self.files_to_place()
        return Observation(
            self.installed(),
            placed,
            state,
            self.process(state),
            self.node.probe.request(),
            self.node.old_probe.request(),
        )

    def process(self, state):
        # type: (State) -> Any
        """Return the listening process, or the service's main process while it is still loading."""
        listening = self.node.processes.serving(self.node.probe.port)
        return listening or (self.node.processes.process(state.pid) if state.pid else None)

    def files_to_place(self):
        # type: () -> List[FileSpec]
        """Return the upgrade's files that are not in place. One that was placed, and edited after an interruption, stays."""
        placed = self.copies.placed() if self.resumes else {}
        due = [spec for spec in self.request.files if not self.is_placed(spec)]
        return [spec for spec in due if not (spec.dest in placed and self.copies.was_edited(spec.dest))]

    def files_to_restore(self):
        # type: () -> List[str]
        """Return the replaced files that a rollback takes from the backup: not those that were edited, or have a replacement."""
        given = [spec.dest for spec in self.request.rollback_files]
        dests = [entry["dest"] for entry in self.copies.before().get("files", []) if entry["dest"] not in given]
        preserved = tuple(os.path.join(path, "") for path in self.request.preserve) if self.copies.served() else ()
        placed = [spec.dest for spec in self.request.files if not self.copies.tracks_edits() and self.is_placed(spec)]
        unedited = [dest for dest in dests if dest in placed or not self.copies.was_edited(dest)]
        return [dest for dest in unedited if not os.path.join(dest, "").startswith(preserved)]

    def place(self, spec):
        # type: (FileSpec) -> None
        """Replace a file. Unless the request says otherwise, it keeps its current owner and mode."""
        self.copies.save_unknown(spec.dest)
        wanted = wanted_properties(
            spec, tools.ownership(spec.dest) if os.path.isfile(spec.dest) else self.copies.former(spec.dest)
        )
        tools.replace_file(spec.src, spec.dest, wanted["uid"], wanted["gid"], wanted["mode"])

    def is_placed(self, spec):
        # type: (FileSpec) -> bool
        if not os.path.isfile(spec.dest) or not os.path.isfile(spec.src):
            return False
        now = tools.properties(spec.dest)
        return now == dict(wanted_properties(spec, now), sha256=tools.digest_of(spec.src))

    def is_swapped(self, observed, trusted):
        # type: (Observation, bool) -> bool
        """Return whether the upgrade is complete. trusted: a finished swap recorded that."""
        present = observed.installed == Installed(self.request.package.version, True) and observed.placed
        present = present and not self.service_state.is_pending()
        serves = observed.state.running and self.node.probe.passes(observed.response) and not self.has_unfinished_data()
        return present and serves and (trusted or self.runs_new(observed))

    def runs_new(self, observed):
        # type: (Observation) -> bool
        """Return whether the process started from the binary on disk, after the last change to package and files."""
        other = observed.response.version and not self.node.probe.passes(observed.response)
        return (
            not other
            and observed.process is not None
            and not observed.process.replaced
            and self._started_last(observed)
        )

    def is_restored(self, observed, trusted):
        # type: (Observation, bool) -> bool
        has_files = self.copies.files_as_before(self.files_to_restore()) and all(
            map(self.is_placed, self.request.rollback_files)
        )
        present = observed.installed == Installed(self.old_version(), True) and has_files and not self._is_as_new()
        is_broken = self.copies.keep_needs_restore() and not self.copies.has_moved(self.request.keep)
        serves = observed.state.running and self.node.old_probe.passes(observed.old_response) and not is_broken
        complete = not self.missing() and not self.conffiles.is_pending() and not self.service_state.is_pending()
        return (
            present and serves and complete and (trusted or self.is_untouched(observed) or self._started_last(observed))
        )

    def has_unfinished_data(self):
        # type: () -> bool
        return any(change.is_unfinished() for change in self.data)

    def has_new_data(self):
        # type: () -> bool
        return any(change.needs_undo() for change in self.data)

    def _is_as_new(self):
        # type: () -> bool
        """Return whether the data has changes that a rollback must undo."""
        return self.copies.started() or self.has_new_data()

    def is_untouched(self, observed):
        # type: (Observation) -> bool
        """Return whether the process from before the swap still serves."""
        taken = self.copies.before().get("taken")
        older = observed.process is not None and (taken is None or observed.process.started < taken)
        return older and self.node.old_probe.passes(observed.old_response)

    def _started_last(self, observed):
        # type: (Observation) -> bool
        return observed.process is not None and observed.process.started + CLOCK_SLACK >= self._changed_at()

    def _changed_at(self):
        # type: () -> float
        """Return the time of the latest change to the package or a file; a rename counts, hence ctime."""
        dests = {spec.dest for spec in self.request.files} | {
            entry["dest"] for entry in self.copies.before().get("files", [])
        }
        changes = [os.stat(dest).st_ctime for dest in dests if os.path.exists(dest)]
        return max(changes + [self.node.packages.changed_at(self.package_name())])

    def set_aside(self):
        # type: () -> List[str]
        """Move aside the files that the old version would misread, and return their new paths."""
        return [
            path
            for one in self.request.left_by_new
            for path in move_matches_aside(os_path(one["folder"]), one["pattern"])
        ]

    def prepare_snapshot(self):
        # type: () -> bool
        """Once the service is down, as after some package scripts, preparing would only add to the downtime."""
        if self.snapshots is NO_SNAPSHOTS or not self.node.service.state().running:
            return False
        self.snapshots.prepare()
        return True

    def stop(self, going_down=lambda: None):
        # type: (Callable[[], None]) -> None
        """Stop the service, verify that its process has exited, and keep others from starting it."""
        self.node.service.hold()
        self.is_stopped = True
        going_down()
        before = self.process(self.node.service.state())
        try:
            self.node.service.stop()
        except FleetError:
            state = self.node.service.state()
            if before or state.running or state.restarting:  # otherwise its unit or script has gone with a package
                raise
        if before is None or not self.node.processes.alive(before):
            return
        self.node.service.stop_by_script()
        if self.node.processes.alive(before):
            raise FleetError(
                "the service {0} was stopped, and its process {1} is still running".format(
                    self.node.service.name, before.pid
                ),
                "no process of the old version",
                "stop the process manually, because this service did not start it, and run again",
            )

    def start(self):
        # type: () -> Starting
        """Take the snapshot and start the service. Under SELinux, first relabel the files that came from the state directory."""
        if any(map(os.path.exists, SELINUX)):
            placed = [spec.dest for spec in self.request.files + self.request.rollback_files]
            self.node.run_command(["restorecon", "-R"] + placed + self.request.keep + self.request.preserve)
        self.snapshots.take()
        self.is_stopped = False
        return Starting(self.node, self.node.service.start())


class Starting(object):
    """A service between its start and its first response. job: the start command, or None if it was already running."""

    def __init__(self, node, job):
        # type: (Node, Any) -> None
        self._node = node
        self._job = job
        self._since = node.now()
        self._begun = node.clock()
        self._took = 0.0
        self._position, self._service_position = node.log.position(), node.service_log.position()
        self._next = node.clock() + WATCH_PAUSE
        self._states = []  # type: List[State]
        self._exited = False

    def wait(self, probe, answered, on_progress=lambda: None):
        # type: (Probe, Callable[[], None], Callable[[], None]) -> None
        """Wait until the probe passes, then call answered()."""
        progress = StartProgress(
            lambda: self._node.service.pids(self._since), self._since, probe.timeout, self._node.clock
        )

        def advanced():
            # type: () -> bool
            found = progress.advanced()
            if found:
                on_progress()
            return found

        try:
            wait_ready(probe, self._node.clock, self._node.sleep, self._failing, advanced)
        except FleetError as error:
            lines = self._last_lines()
            if self._node.service.state().starting:
                self._node.service.stop()  # its start script would wait forever, and block the next start
            raise FleetError(str(error).rstrip("."), log_tail=lines)
        self._took = self._node.clock() - self._begun
        answered()

    def stay(self):
        # type: () -> str
        """Require that the service manager reports the service as up, and that it stays up.

        systemd would later kill or restart a unit that it considers failed or still starting. Returns the path of a drop-in that extends
        the start timeout, or "".
        """
        if self._job is not None:
            self._node.finish(self._job, EXIT_LIMIT)
            self._node.service.protect(self._job)
        first = self._node.service.state()
        self._node.sleep(STABLE_SECONDS)
        last = self._node.service.state()
        reason = "the service manager still reports it as starting" if last.starting else failure([first, last])
        if reason or first.pid != last.pid:
            raise FleetError(
                "the server responded, but {0}".format(reason or "the service restarted immediately"),
                log_tail=self._last_lines(),
            )
        return str(self._node.service.reset_start_timeout(self._took))

    def _failing(self):
        # type: () -> str
        """Return why the start has failed, or "". The service manager is queried only every WATCH_PAUSE, to save CPU.

        While the start command runs, "failed" may be left over from the stop, so only its exit code counts.
        """
        if self._node.clock() < self._next:
            return ""
        self._next = self._node.clock() + WATCH_PAUSE
        if self._job is not None:
            self._node.service.protect(self._job)
            if not self._states and self._node.service.was_interrupted(self._job):  # before it was protected
                self._job = self._node.service.start()
        code = 0 if self._job is None else self._job.poll()
        if code:
            return "starting the service failed (exit code {0})".format(code)
        state = self._node.service.state()
        # Seen twice, because a daemon may write its PID file again after it forks.
        seen, self._exited = self._exited, state.starting and self._node.service.daemon_exited(self._since)
        if seen and self._exited:
            return "the server process exited during startup"
        self._states.append(state if code == 0 else state._replace(running=True, failed=False))
        return failure(self._states)

    def _last_lines(self):
        # type: () -> List[str]
        logged = error_line(self._node.service_log.tail(self._service_position, 1000))
        return (
            [logged]
            if logged
            else native(self._node.service.last_lines(self._since)) or self._node.log.tail(self._position)
        )

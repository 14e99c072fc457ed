# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes and predicts the service of InfluxDB 2, also in comparison with that of 1.x before a conversion.

It observes the effective settings, what requests without credentials may do, and whether the tasks run. Within 2.x, all
of that must be as in the baseline. After a conversion, 2.x must have the translated settings of 1.x, the announced
paths and the same API port, and must refuse a setup. What only 1.x has is announced as gone.

Users, tokens and the definitions of tasks are not observed. They are metadata, which the data's verification compares.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._evidence import not_checked
from ..._runtime.current import runtime
from ..._service import listeners, rule
from ..._service.observer import CONFIGURED, Observer, digest
from ..._version_rules.influxdb import STRICTER_HARDENING
from ..api.metadata import version_tuple
from ..clients.reader_v2 import V2Reader
from ..observe import flux_reads
from ..observe.observer import REQUESTS
from ..schedule import forecast, hardening
from ..schedule.health import FAILS, TaskHealth
from ..schedule.tasks import TaskServer
from ..server import rehearsal
from ..server import settings as v1_settings
from ..v2 import settings, translation
from ..v2.api2 import Api2

SETUP = "the initial setup"
V1_KINDS = ("administrators", "jobs")
"""The kinds that only 1.x has."""


class Influxdb2Observer(Observer):
    """The observer of a server that runs 2.x. Its baseline may be that of 1.x."""

    variables = settings.PREFIX
    _read_at_start = ()  # type: t.Any
    """Set by pending_differences()."""
    _bolt_path = ""
    """Set by _settings(), which runs before _jobs()."""

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        return [("settings", self._settings), ("anonymous", self._anonymous), ("jobs", self._jobs)]

    def _jobs(self):
        # type: () -> dict[str, t.Any]
        """Observe the tasks. A conversion ends what 1.x has in their place."""
        if self._was_v1():
            return {kind: {} for kind in V1_KINDS}
        if not self._bolt_path:
            raise FleetError("The tasks cannot be read, because the server's bolt-path is unknown")
        tasks = TaskHealth(self._task_server(), self.processes[0]["started"], self._dry_run_errors)
        if self.baseline:
            return tasks.after(self.baseline)
        return tasks.before(with_dry_runs=self.params["state"] == "recorded")

    def _dry_run_errors(self, candidates):
        # type: (list[forecast.Candidate]) -> dict[str, str]
        server = forecast.EmptyServer(self.params["program"], self.processes[0]["user"], self.params["service"])
        with server:
            return server.errors(candidates, self.params["timeout"])

    def _task_server(self):
        # type: () -> TaskServer
        return TaskServer(dict(self.params, bolt_path=self._bolt_path))

    def client_reader(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        return V2Reader(self.processes[0], self.probe, self.params["timeout"])

    def answer_source(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        return flux_reads.of_server(self.params, observation.get("settings", {}), is_converted=self._was_v1())

    def same(self, one, other):
        # type: (str, str) -> bool
        return v1_settings.same(one, other)

    def _settings(self):
        # type: () -> dict[str, t.Any]
        """Observe the settings of the running server, and their defaults."""
        program = self.params["program"]
        # Without a process, the next call fails, as /proc has no such entry.
        pid = self.processes[0]["pid"] if self.processes else "none"
        environment = settings.running_environment(pid)
        observed = _settings_and_defaults(program, environment, runtime().account(program, self.service))
        self._bolt_path = runtime().layout.host_path(observed["settings"]["bolt-path"])
        return observed

    def _anonymous(self):
        # type: () -> dict[str, t.Any]
        """Observe what requests without credentials may do. Profiling that is off is forbidden."""
        access = {}
        for name, method, path in REQUESTS:
            is_refused = self.status(method, path) in (401, 403)
            access[name] = rule.REFUSED if is_refused else rule.ALLOWED
        # A server that has not found its data lets anyone set it up.
        is_empty = Api2(dict(self.params, token=None, bolt_path="")).is_empty()
        access[SETUP] = rule.ALLOWED if is_empty else rule.REFUSED
        return {"anonymous": access}

    def predict(self, now):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return the settings that the target version will have, and the tasks with those that it will break."""
        # The package's scripts cannot change the configuration, because the swap undoes that.
        process = self.processes[0]
        service = dict(self.service, pid=process["pid"])
        with rehearsal.unpacked(self.params["target"]["package"], self.params["program"]) as program:
            with rehearsal.Sandbox(program, process["user"], self.params["service"]) as sandbox:
                environment = settings.sandbox_environment(service, sandbox)
                predicted = _settings_and_defaults(sandbox.command, environment, sandbox)
            if "jobs" not in now:
                return predicted
            try:
                errors = self._predict_task_errors(program, predicted["settings"])
            except FleetError as error:  # the comparison after the start remains
                return dict(predicted, findings=[not_checked("the tasks before the stop", problem_of(error))])
        predicted["jobs"] = dict(now["jobs"])
        for task_name, task_error in errors.items():
            predicted["jobs"][task_name] = FAILS + task_error
        return predicted

    def _next_environment(self):
        # type: () -> dict[str, str]
        return settings.next_environment(dict(self.service, pid=self.processes[0]["pid"]))

    def pending_differences(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        from . import next_start  # other runs do not compile it

        program = self.params["program"]
        environment = self._next_environment()
        configured = settings.read(program, environment, runtime().account(program, self.service))
        self._read_at_start = settings.config_files(environment)
        tls_files = [configured[name] for name in ("tls-cert", "tls-key") if configured.get(name)]
        self._read_at_start += [runtime().layout.host_path(path) for path in tls_files]
        # Early versions do not report their settings. Unless the file has changed, the observation has them.
        reported = now.get("settings", {})
        if self.start_files(self._read_at_start).changed():
            api = Api2(dict(self.params, bolt_path=self._bolt_path))
            reported = api.get("/api/v2/config").get("config", {})
        return next_start.differences(now, reported, configured, environment["PWD"], self.probe)

    def files_read_at_start(self):
        # type: () -> list[str]
        return self.config_files() + list(self._read_at_start)

    def test_start(self):
        # type: () -> str
        from . import next_start

        self._find_processes()
        user = self.processes[0]["user"]
        server = next_start.TestServer(self.params["program"], user, self.params["service"])
        with server:
            return server.problem(self._next_environment())

    def _predict_task_errors(self, program, target_settings):
        # type: (str, dict[str, str]) -> dict[str, str]
        """Return by name why the target version breaks a task. program: its binary."""
        server = self._task_server()
        user = self.processes[0]["user"]
        service_name = self.params["service"]
        errors = forecast.broken_tasks(
            server,
            target=lambda: forecast.EmptyServer(program, user, service_name),
            running=lambda: forecast.EmptyServer(self.params["program"], user, service_name),
            timeout=self.params["timeout"],
        )
        target_version = version_tuple(self.params["target"].get("version") or "")
        is_hardened = target_settings.get("hardening-enabled") == "true"
        if is_hardened and STRICTER_HARDENING.is_crossed(server.version, target_version):
            for task in server.tasks():
                refusal = hardening.refusal(task.flux)
                if refusal and not task.last_run_failed:
                    errors[task.name] = refusal
        return errors

    def _was_v1(self):
        # type: () -> bool
        """Return whether the baseline is that of 1.x."""
        return "[http] bind-address" in self.baseline.get("settings", ())

    def is_edit(self, difference, after):
        # type: (rule.Difference, dict[str, t.Any]) -> bool
        """Return whether an operator's edit explains a difference."""
        if not self._was_v1():
            return super(Influxdb2Observer, self).is_edit(difference, after)
        # After a conversion all files are new, so only the configuration can be told from its staged copy.
        staged_digest = self.baseline.get("staged")
        current_digest = after["files"].get(self.params["config"])
        if difference.kind not in CONFIGURED or not staged_digest or not current_digest:
            return False
        return current_digest not in (staged_digest, digest(""))

    def expected(self, after, announced):
        # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> tuple[dict[str, t.Any], list[dict[str, t.Any]]]
        """Return the observation to compare with, and the changes that are announced.

        For a conversion, preflight has named what 2.x cannot do, and announced its paths.
        """
        before = self.baseline
        if not self._was_v1():
            return before, announced
        settings_of_2x = self._translated_settings(after, announced)
        anonymous = dict(before["anonymous"], **{SETUP: rule.REFUSED})
        converted = dict(before, settings=settings_of_2x, defaults=after.get("defaults", {}), anonymous=anonymous)
        return converted, self._ended_by_conversion()

    def _translated_settings(self, after, announced):
        # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> dict[str, str]
        """Return the settings that 2.x must have: those of 1.x, and the announced paths."""
        translated = translation.translate(self.baseline["settings"], self.baseline["defaults"])
        for announcement in announced:
            translated[announcement["name"]] = announcement["after"]
        if v1_settings.METRICS not in self.baseline["anonymous"]:  # a baseline of release 0.2.0
            for name, value in after.get("settings", {}).items():
                if name in translated and name.startswith(translation.SINCE_0_3):
                    translated[name] = value
        return translated

    def _ended_by_conversion(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the announcements for what only 1.x has."""
        before = self.baseline
        _host, _colon, port = before["settings"]["[http] bind-address"].rpartition(":")
        api_listener = listeners.name_of("TCP", port)
        announcements = []
        for kind in V1_KINDS:
            for name in before.get(kind, ()):
                announcements.append({"kind": kind, "name": name})
        for name in (v1_settings.QUERY, v1_settings.WRITE, v1_settings.PROFILE):
            announcements.append({"kind": "anonymous", "name": name})
        for name in before.get("listeners", ()):
            if name != api_listener:
                announcements.append({"kind": "listeners", "name": name})
        return announcements


def _settings_and_defaults(program, environment, account):
    # type: (str, dict[str, str], t.Any) -> dict[str, t.Any]
    return {"settings": settings.read(program, environment, account), "defaults": settings.defaults(program, account)}

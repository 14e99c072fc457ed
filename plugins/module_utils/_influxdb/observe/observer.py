# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes and predicts the service of InfluxDB 0.10 to 1.x: a single server, or a data node.

An observation has the effective settings, what requests without credentials may do, the administrators, and whether the
continuous queries and subscriptions run. _service/rule.py judges the differences. This file says which of them have
evidence of an outside edit: what clients change needs a meta.db of the same cluster with a higher index, and the rest
needs an edited file. So metadata that was lost or restored excuses nothing.

Logins are not observed, because every version reads the bcrypt hashes of every other.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import procfs, unit_environment
from ..._host.command import run_command
from ..._runtime.current import runtime
from ..._service import rule
from ..._service.observer import Observer
from ..._version_rules.influxdb import EXPLAIN, META_DB, POLICY_WRITE_LIMITS, REPORTS_SETTINGS
from ..api.metadata import version_tuple
from ..api.node_client import Api
from ..clients.reader_v1 import V1Reader
from ..server import rehearsal, settings
from ..verify import catalog
from . import policies, scheduled
from .reads import InfluxdbReads

START_SECONDS = 60
START_SCRIPT = "influxd-systemd-start.sh"
MISSING = re.compile("^fails: .*not found")
"""The state of a continuous query that names something which the server lacks."""
SETTING_PREFIX = "INFLUXDB_"
"""Begins each variable that overrides a setting."""
REQUESTS = (
    (settings.QUERY, "GET", "/query?q=SHOW+DATABASES"),
    (settings.WRITE, "POST", "/write?db=dbfleet-no-such-database"),
    (settings.PING, "GET", "/ping"),
    (settings.METRICS, "GET", "/metrics"),
    (settings.PROFILE, "GET", "/debug/pprof/"),
)
"""The name, method and path of each request that is sent without credentials."""


class InfluxdbObserver(Observer):
    """The observer of a single server, and the base of those for the nodes of a cluster."""

    variables = "INFLUXD"
    client_kinds = ("administrators",)
    api_class = Api  # type: t.Any
    """The client for queries, or None for a server that takes none."""
    api_section = "[http] "
    """Begins the names of the API's settings."""
    explains = True
    """Whether the server plans each continuous query, besides parsing it."""
    reads_across_shards = True
    """False if such a read would depend on other nodes."""
    has_traffic = True
    """False if a load balancer may keep clients away while the node is verified."""

    def __init__(self, params, baseline):
        # type: (dict[str, t.Any], dict[str, t.Any]) -> None
        super(InfluxdbObserver, self).__init__(params, baseline)
        self._api = None  # type: t.Any
        if self.api_class:
            self._api = self.api_class(params)
        self._next = {}  # type: dict[str, str]
        """The settings of the next start, set by pending_differences()."""
        self._meta_dir = ""
        """Set by _settings(), which runs before _metadata()."""

    def parts(self):
        # type: () -> list[tuple[str, t.Callable[[], dict[str, t.Any]]]]
        return [("settings", self._settings), ("anonymous", self._anonymous), ("metadata", self._metadata)]

    def client_reader(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        if not self._api:
            return None
        return V1Reader(self.processes[0], self._api, observation.get("settings", {}), self.has_traffic)

    def answer_source(self, observation):
        # type: (dict[str, t.Any]) -> t.Any
        observed = observation.get("settings", {})
        directories = None  # type: t.Optional[list[str]]
        if "[data] dir" in observed and "[data] wal-dir" in observed:
            directories = [runtime().layout.host_path(observed[name]) for name in ("[data] dir", "[data] wal-dir")]
        is_mixed = bool(self.params.get("mixed_versions"))
        return InfluxdbReads(self._api, directories, self._has_advanced_by_now, is_mixed, self.reads_across_shards)

    def _has_advanced_by_now(self):
        # type: () -> bool
        return self._metadata_has_advanced({"metadata": self._index()})

    def same(self, one, other):
        # type: (str, str) -> bool
        return settings.same(one, other)

    def tls_ports(self, observation):
        # type: (dict[str, t.Any]) -> list[int]
        """Return the ports of the HTTP API and of the OpenTSDB inputs."""
        ports = [self.probe.port]
        for name, address in observation.get("settings", {}).items():
            if not re.match(r"\[\[opentsdb.* bind-address$", name):
                continue
            port = re.search(r":(\d+)$", address)
            if port:
                ports.append(int(port.group(1)))
        return ports

    def is_edit(self, difference, after):
        # type: (rule.Difference, dict[str, t.Any]) -> bool
        """Return whether there is evidence that a client or an operator made a difference."""
        exists_on_both_sides = difference.before is not None and difference.after is not None
        if difference.kind == "jobs" and exists_on_both_sides:
            return self._job_was_edited(difference, after)
        # Clients change users, policies and jobs. Everything else is in the operator's files.
        if difference.kind in ("administrators", "jobs") or difference.name.startswith(policies.PREFIX):
            return self._metadata_has_advanced(after)
        return super(InfluxdbObserver, self).is_edit(difference, after)

    def _job_was_edited(self, difference, after):
        # type: (rule.Difference, dict[str, t.Any]) -> bool
        """Return whether a client or an operator changed the state of a job that still exists."""
        if difference.after == scheduled.NOT_STARTED and self.files_were_edited(after):
            return True
        was_replaced = self.baseline["queries"].get(difference.name) != after["queries"].get(difference.name)
        lost_its_database = bool(MISSING.search(difference.after))
        return (was_replaced or lost_its_database) and self._metadata_has_advanced(after)

    def _metadata_has_advanced(self, after):
        # type: (dict[str, t.Any]) -> bool
        """Return whether the server has the baseline's metadata with later changes.

        Each change raises the index of meta.db, and a restored copy has an earlier one.
        """
        if not self.baseline.get("metadata") or not after.get("metadata"):
            return False
        old_cluster, old_index = self.baseline["metadata"]
        new_cluster, new_index = after["metadata"]
        return bool(old_cluster == new_cluster and old_index < new_index)

    def _environment(self):
        # type: () -> dict[str, str]
        """Return the variables of the running server that influence its settings."""
        # Without a process, the next call fails, as /proc has no such entry.
        pid = self.processes[0]["pid"] if self.processes else "none"
        try:
            variables = procfs.inspect(pid, "environ", procfs.variables)
        except EnvironmentError as error:
            raise FleetError("The environment of influxd cannot be read: {0}".format(error))
        relevant = {}
        for name, value in variables.items():
            if name.startswith(SETTING_PREFIX) or name in ("HOME", "USER"):
                relevant[name] = value
        return relevant

    def _next_environment(self):
        # type: () -> dict[str, str]
        """Return what _environment() will be after the next start."""
        environment = self._environment()
        if not self.service["exec"]:
            return environment
        # A variable that the unit lacks was removed since the start, unless a script of the operator's may set it.
        command = os.path.basename(self.service["exec"].split()[0])
        if command in (os.path.basename(self.params["program"]), START_SCRIPT):
            environment = {name: value for name, value in environment.items() if not name.startswith(SETTING_PREFIX)}
        for name, value in unit_environment.at_next_start(self.service["unit"], run_command).items():
            if name.startswith(SETTING_PREFIX):
                environment[name] = value
        return environment

    def _configured(self):
        # type: () -> dict[str, t.Any]
        """Observe the settings that the binary prints for the file and the environment, and their defaults."""
        environ = self._environment()
        program = self.params["program"]
        config = runtime().config_file(self.params["config"])
        return settings.read(program, config, environ, runtime().account(program, self.service))

    def _settings(self):
        # type: () -> dict[str, t.Any]
        """Observe the configured settings, corrected by those that the server reports, and the write limits."""
        observed = self._configured()
        values = observed["settings"]
        if REPORTS_SETTINGS.applies_to(self._api.version):
            settings.apply_diagnostics(values, self._api.query(u"SHOW DIAGNOSTICS"))
        if POLICY_WRITE_LIMITS.applies_to(self._api.version):
            values.update(policies.write_limits(self._api))
        self._meta_dir = runtime().layout.host_path(values.get("[meta] dir", ""))
        return observed

    def _anonymous(self):
        # type: () -> dict[str, t.Any]
        """Observe what requests without credentials may do."""
        access = {}
        for name, method, path in REQUESTS:
            status = self.status(method, path)
            # The database of the write is not found either, but only after the login.
            is_profiling_off = name == settings.PROFILE and status == 404
            is_refused = status in (401, 403) or is_profiling_off
            access[name] = rule.REFUSED if is_refused else rule.ALLOWED
        return {"anonymous": access}

    def _metadata(self):
        # type: () -> dict[str, t.Any]
        """Observe the administrators and the jobs, with the index of meta.db as the evidence for clients' changes."""
        # The baseline's index is read before the queries and the later one after them, so that they cover a concurrent
        # change.
        index = self._index()
        queries = scheduled.continuous_queries(self._api)
        # Queries are planned after the change only if they were before it.
        explains = self.baseline.get("explains", self.explains) and EXPLAIN.applies_to(self._api.version)
        states, unchecked = scheduled.query_states(self._api, queries, explains)
        users = self._api.query(u"SHOW USERS")
        administrators = {to_native(user["user"]): rule.ADMINISTRATOR for user in users if user["admin"]}
        jobs = scheduled.subscriptions(self._api)
        jobs.update(states)
        if self.baseline:
            index = self._index()
        return {
            "administrators": administrators,
            "jobs": jobs,
            "queries": {name: to_native(text) for name, text in queries.items()},
            "explains": explains,
            "metadata": index,
            "unchecked": unchecked,
        }

    def _index(self):
        # type: () -> list[int]
        """Return the cluster id and the index of meta.db, or [] without that file, as in clusters, 0.10 and 0.11."""
        dirs = {"meta": self._meta_dir}
        if not self._meta_dir or not catalog.exists(dirs):
            return []
        stored = catalog.Catalog(dirs)
        return [stored.cluster_id, stored.index]

    def predict(self, now):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return the settings that the target's own binary prints, and what follows from them.

        For a single server, also start that binary to see whether it runs the continuous queries.
        """
        target = self.params["target"]
        target_version = version_tuple(target["version"])
        user = self.processes[0]["user"]
        is_single = self._is_single_server(now)
        predicted = {}  # type: dict[str, t.Any]
        unpacked = rehearsal.unpacked(target["package"], self.params["program"])
        with unpacked as program, rehearsal.Sandbox(program, user, self.params["service"]) as sandbox:
            config = sandbox.config(target["config"] or self.params["config"])
            environ = sandbox.variables(self._next_environment())
            if "settings" in now:
                predicted = settings.read(sandbox.command, config, environ, sandbox)
                _add_consequences(predicted, now)
                if POLICY_WRITE_LIMITS.applies_to(target_version):
                    predicted["settings"].update(_write_limits(now["settings"]))
            if now.get("queries") and is_single and META_DB.applies_to(target_version):
                predicted["jobs"] = self._predict_jobs(now, sandbox, config, environ)
            predicted.update(self._predict_build(program))
        return predicted

    def _next_settings(self):
        # type: () -> dict[str, str]
        """Return the settings of the next start. Raises FleetError if the binary finds them invalid."""
        program = self.params["program"]
        account = runtime().account(program, self.service)
        config = runtime().config_file(self.params["config"])
        return settings.read(program, config, self._next_environment(), account)["settings"]

    def test_start(self):
        # type: () -> str
        """Only let the binary validate the settings. Where a test server is safe, influxdb_rehearsal starts one."""
        self._find_processes()
        try:
            self._next_settings()
        except FleetError as error:
            return "{0}. To see why, {1}".format(error.problem, error.remedy) if error.remedy else error.problem
        return ""

    def pending_differences(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        from . import pending, shared_secret  # the first imports this file

        self._next = self._next_settings()
        uses_https = self._next.get(self.api_section + "https-enabled") == "true"
        differences = pending.differences_of_v1(now, self._next)
        differences += pending.tls_differences(self.probe, uses_https)
        # Without authentication, the secret admits nobody who is not admitted anyway.
        if now.get("anonymous", {}).get(settings.QUERY) == rule.REFUSED:
            differences += shared_secret.differences(self.probe, self._next, self.params["timeout"])
        return differences

    def stored_with_data(self, now):
        # type: (dict[str, t.Any]) -> list[rule.Difference]
        stored = {"administrators": now.get("administrators", {}), "settings": _write_limits(now.get("settings", {}))}
        return rule.differences(stored, {kind: {} for kind in stored})

    def files_read_at_start(self):
        # type: () -> list[str]
        paths = self.config_files()
        for name, value in sorted(self._next.items()):
            if name.endswith("] https-enabled") and value == "true":
                prefix = name[: -len("enabled")]
                tls_files = [self._next.get(prefix + key) for key in ("certificate", "private-key")]
                paths += [runtime().layout.host_path(path) for path in tls_files if path]
        return paths

    def _predict_build(self, program):
        # type: (str) -> dict[str, t.Any]
        """Return what follows from the way in which the target's binary was built."""
        return {}

    def _is_single_server(self, observation):
        # type: (dict[str, t.Any]) -> bool
        """Return whether the server has a meta.db, or is of a version that has none."""
        if observation.get("metadata"):
            return True
        return bool(self._api and not META_DB.applies_to(self._api.version))

    def _predict_jobs(self, now, sandbox, config, environ):
        # type: (dict[str, t.Any], rehearsal.Sandbox, str, dict[str, str]) -> dict[str, str]
        """Return the jobs, with the errors that their continuous queries have on an empty test server."""
        open_environ = dict(environ, INFLUXDB_HTTP_HTTPS_ENABLED="false", INFLUXDB_HTTP_AUTH_ENABLED="false")
        start_error = sandbox.start(config, open_environ, START_SECONDS)
        if start_error:
            version = self.params["target"]["version"]
            raise FleetError("{0} does not start with this node's configuration".format(version))
        api = Api(dict(self.params, url="http://" + sandbox.address, certificate=None, username=None, password=None))
        queries = {name: to_text(text) for name, text in now["queries"].items()}
        explains = now["explains"] and EXPLAIN.applies_to(api.version)
        if explains:
            policies.recreate(self._api, api, u" ".join(queries.values()))
        # The comparison after the start plans the unchecked ones again.
        states, _unchecked = scheduled.query_states(api, queries, explains)
        jobs = dict(now["jobs"])
        for name, state in states.items():
            if state != rule.RUNS and not MISSING.search(state):  # the test server has no measurements
                jobs[name] = state
        return jobs


def _write_limits(observed):
    # type: (dict[str, str]) -> dict[str, str]
    return {name: value for name, value in observed.items() if name.startswith(policies.PREFIX)}


def _add_consequences(predicted, now):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> None
    """Add the listeners and the access to a prediction: as observed, except where its settings change them."""
    for kind, derive in (("listeners", settings.ports), ("anonymous", settings.access)):
        by_old_settings = derive(now["settings"])
        by_new_settings = derive(predicted["settings"])
        if kind not in now:
            continue
        predicted[kind] = {}
        for name, observed in now[kind].items():
            if by_old_settings.get(name) == by_new_settings.get(name):
                predicted[kind][name] = observed
        for name, derived in by_new_settings.items():
            if by_old_settings.get(name) != derived:
                predicted[kind][name] = derived

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes and predicts the service of InfluxDB 0.10 to 1.x: a single server, or a data node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError
from ..._host import procfs, unit_environment
from ..._host.command import run_command
from ..._runtime.current import runtime
from ..._service import rule
from ..._service.observer import Observer
from ..api.metadata import WRITE_LIMITS_SINCE, version_tuple
from ..api.node_client import Api
from ..clients.reader_v1 import V1Reader
from ..server import rehearsal, settings
from ..verify import catalog
from . import policies, scheduled
from .reads import InfluxdbReads

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

START_SECONDS = 60
START_SCRIPT = "influxd-systemd-start.sh"
MISSING = re.compile("^fails: .*not found")
REQUESTS = (
    (settings.QUERY, "GET", "/query?q=SHOW+DATABASES"),
    (settings.WRITE, "POST", "/write?db=dbfleet-no-such-database"),
    (settings.PING, "GET", "/ping"),
    (settings.METRICS, "GET", "/metrics"),
    (settings.PROFILE, "GET", "/debug/pprof/"),
)


class InfluxdbObserver(Observer):
    """Every version reads the bcrypt hashes of every other, so logins are not observed."""

    variables = "INFLUXD"
    api_class = Api  # type: Any
    explains = True
    has_traffic = True

    def __init__(self, params, baseline):
        # type: (Dict[str, Any], Dict[str, Any]) -> None
        super(InfluxdbObserver, self).__init__(params, baseline)
        self._api = self.api_class and self.api_class(params)
        self._meta_dir = ""

    def parts(self):
        # type: () -> List[Callable[[], Dict[str, Any]]]
        return [self._settings, self._anonymous, self._metadata]

    def client_reader(self, observation):
        # type: (Dict[str, Any]) -> Any
        return self._api and V1Reader(self.processes[0], self._api, observation.get("settings", {}), self.has_traffic)

    def answer_source(self, observation):
        # type: (Dict[str, Any]) -> Any
        observed = observation.get("settings", {})
        directories = None
        if "[data] dir" in observed and "[data] wal-dir" in observed:
            directories = [runtime().layout.host_path(observed[name]) for name in ("[data] dir", "[data] wal-dir")]
        return InfluxdbReads(self._api, directories, self._has_advanced_by_now, bool(self.params.get("mixed_versions")))

    def _has_advanced_by_now(self):
        # type: () -> bool
        return self._metadata_has_advanced({"metadata": self._index()})

    def same(self, one, other):
        # type: (str, str) -> bool
        return settings.same(one, other)

    def tls_ports(self, observation):
        # type: (Dict[str, Any]) -> List[int]
        ports = [self.probe.port]
        for name, address in observation.get("settings", {}).items():
            if re.match(r"\[\[opentsdb.* bind-address$", name):
                ports += [int(port) for port in re.findall(r":(\d+)$", address)]
        return ports

    def is_edit(self, difference, after):
        # type: (rule.Difference, Dict[str, Any]) -> bool
        """Clients change users, policies and jobs. Everything else is in the operator's files."""
        if difference.kind == "jobs" and None not in (difference.before, difference.after):
            return self._job_was_edited(difference, after)
        if difference.kind in ("administrators", "jobs") or difference.name.startswith(policies.PREFIX):
            return self._metadata_has_advanced(after)
        return super(InfluxdbObserver, self).is_edit(difference, after)

    def _job_was_edited(self, difference, after):
        # type: (rule.Difference, Dict[str, Any]) -> bool
        """Return whether a client or an operator changed the state of a job that still exists."""
        if difference.after == "not started" and self.files_were_edited(after):
            return True
        was_replaced = self.baseline["queries"].get(difference.name) != after["queries"].get(difference.name)
        lost_its_database = bool(MISSING.search(difference.after))
        return (was_replaced or lost_its_database) and self._metadata_has_advanced(after)

    def _metadata_has_advanced(self, after):
        # type: (Dict[str, Any]) -> bool
        """Return whether the server has the baseline's metadata with later changes.

        Each change raises the index of meta.db, and a restored copy has an earlier one.
        """
        if not self.baseline.get("metadata") or not after.get("metadata"):
            return False
        old_cluster, old_index = self.baseline["metadata"]
        new_cluster, new_index = after["metadata"]
        return bool(old_cluster == new_cluster and old_index < new_index)

    def _environment(self):
        # type: () -> Dict[str, str]
        try:
            found = procfs.inspect(self.processes[0]["pid"] if self.processes else "none", "environ", procfs.variables)
        except EnvironmentError as error:
            raise FleetError("The environment of influxd cannot be read: {0}".format(error))
        return {
            name: value for name, value in found.items() if name.startswith("INFLUXDB_") or name in ("HOME", "USER")
        }

    def _next_environment(self):
        # type: () -> Dict[str, str]
        """A variable that the unit lacks was removed since the start, unless a script of the operator's may set it."""
        now = self._environment()
        if not self.service["exec"]:
            return now
        is_direct = os.path.basename(self.service["exec"].split()[0]) in (
            os.path.basename(self.params["program"]),
            START_SCRIPT,
        )
        found = {name: value for name, value in now.items() if not (is_direct and name.startswith("INFLUXDB_"))}
        stated = unit_environment.at_next_start(self.service["unit"], run_command)
        return dict(found, **{name: value for name, value in stated.items() if name.startswith("INFLUXDB_")})

    def _configured(self):
        # type: () -> Dict[str, Any]
        environ, program = self._environment(), self.params["program"]
        config = runtime().config_file(self.params["config"])
        return settings.read(program, config, environ, runtime().account(program, self.service))

    def _settings(self):
        # type: () -> Dict[str, Any]
        found = self._configured()
        if self._api.version >= [1, 3]:
            settings.apply_diagnostics(found["settings"], self._api.query(u"SHOW DIAGNOSTICS"))
        if self._api.version >= WRITE_LIMITS_SINCE:
            found["settings"].update(policies.write_limits(self._api))
        self._meta_dir = runtime().layout.host_path(found["settings"].get("[meta] dir", ""))
        return found

    def _anonymous(self):
        # type: () -> Dict[str, Any]
        """With profiling off, its page is not found. The database of the write is not found either, but only after the login."""
        access = {}
        for name, method, path in REQUESTS:
            status = self.status(method, path)
            is_refused = status in (401, 403) or (name == settings.PROFILE and status == 404)
            access[name] = rule.REFUSED if is_refused else rule.ALLOWED
        return {"anonymous": access}

    def _metadata(self):
        # type: () -> Dict[str, Any]
        """Observe the administrators and the jobs, with the index of meta.db as the evidence for clients' changes."""
        # The baseline's index is read before the queries and the later one after them, so that they cover a concurrent change.
        index = self._index()
        queries = scheduled.continuous_queries(self._api)
        explains = self.baseline.get("explains", self.explains) and self._api.version >= scheduled.EXPLAINS_SINCE
        states, unchecked = scheduled.query_states(self._api, queries, explains)
        administrators = {
            to_native(row["user"]): rule.ADMINISTRATOR for row in self._api.query(u"SHOW USERS") if row["admin"]
        }
        jobs = dict(scheduled.subscriptions(self._api), **states)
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
        # type: () -> List[int]
        """Return the cluster id and the index of meta.db, or [] without that file. Clusters, 0.10 and 0.11 have none."""
        dirs = {"meta": self._meta_dir}
        if not self._meta_dir or not catalog.exists(dirs):
            return []
        stored = catalog.Catalog(dirs)
        return [stored.cluster_id, stored.index]

    def predict(self, now):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Ask the target's own binary for its settings, and whether it runs the continuous queries. Only single servers are started."""
        target = self.params["target"]
        target_version = version_tuple(target["version"])
        user = self.processes[0]["user"]
        is_single = now.get("metadata") or (self._api and self._api.version < [0, 12])
        predicted = {}  # type: Dict[str, Any]
        unpacked = rehearsal.unpacked(target["package"], self.params["program"])
        with unpacked as program, rehearsal.Sandbox(program, user, self.params["service"]) as sandbox:
            config = sandbox.config(target["config"] or self.params["config"])
            environ = sandbox.variables(self._next_environment())
            if "settings" in now:
                predicted = _with_consequences(now, settings.read(sandbox.command, config, environ, sandbox))
                if target_version >= WRITE_LIMITS_SINCE:
                    predicted["settings"].update(_write_limits(now["settings"]))
            if now.get("queries") and is_single and target_version >= [0, 12]:
                predicted["jobs"] = self._predict_jobs(now, sandbox, config, environ)
        return predicted

    def _predict_jobs(self, now, sandbox, config, environ):
        # type: (Dict[str, Any], rehearsal.Sandbox, str, Dict[str, str]) -> Dict[str, str]
        if sandbox.start(
            config,
            dict(environ, INFLUXDB_HTTP_HTTPS_ENABLED="false", INFLUXDB_HTTP_AUTH_ENABLED="false"),
            START_SECONDS,
        ):
            raise FleetError(
                "{0} does not start with this node's configuration".format(self.params["target"]["version"])
            )
        api = Api(dict(self.params, url="http://" + sandbox.address, certificate=None, username=None, password=None))
        queries = {name: to_text(text) for name, text in now["queries"].items()}
        explains = now["explains"] and api.version >= scheduled.EXPLAINS_SINCE
        if explains:
            policies.recreate(self._api, api, u" ".join(queries.values()))
        jobs = dict(now["jobs"])
        states, _unchecked = scheduled.query_states(
            api, queries, explains
        )  # the comparison after the start plans them again
        for name, state in states.items():
            if state != rule.RUNS and not MISSING.search(state):  # the test server has no measurements
                jobs[name] = state
        return jobs


def _write_limits(observed):
    # type: (Dict[str, str]) -> Dict[str, str]
    return {name: value for name, value in observed.items() if name.startswith(policies.PREFIX)}


def _with_consequences(now, predicted):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """Add the listeners and the access: as observed, except where the predicted settings change them."""
    for kind, derive in (("listeners", settings.ports), ("anonymous", settings.access)):
        old, new = derive(now["settings"]), derive(predicted["settings"])
        if kind in now:
            predicted[kind] = {name: value for name, value in now[kind].items() if old.get(name) == new.get(name)}
            predicted[kind].update((name, value) for name, value in new.items() if old.get(name) != value)
    return predicted

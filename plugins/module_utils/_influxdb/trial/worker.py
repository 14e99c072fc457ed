# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a trial: read the live server, start another version on a clone of its files, and compare the two."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import time

from ..._errors import FleetError, name_list
from ..._host import execution
from ..._host.files import remove_entry
from ..._host.paths import path_text
from ..._host.store import make_dir, replace, write_json
from ..._http.ready import Probe
from ..._packages import staging
from ..._runtime.current import runtime
from ..._text import plural
from ..conversion.conversion import Conversion
from ..server.rehearsal import Exited
from ..snapshot import snapshot
from ..v2.api2 import connect
from ..verify import job, start
from ..verify.check import Check
from ..verify.verify import Verification
from . import clone, logins, queries, service_limits
from .continuous import ContinuousQueries
from .limit_watch import attainable
from .outcome import Outcome
from .screening import Screening
from .served import Served
from .server import Server, Server2
from .shards_to_count import Caches
from .subscriptions import Subscriptions

try:
    from typing import Any, Dict, Iterator, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROCESS_NAME = "trial-influxd"
"""Monitoring and init scripts must not take the trial server for the service."""
CRASH_SECONDS = 1
"""How long a server that has stopped responding may take to exit."""
TIMEOUT_FACTOR = 10
"""How many times longer than the live server the trial server, whose caches are cold, may take for a query."""


class _ShardsUnopened(Exception):
    """The first trial server has started without some shards."""


class Worker(object):
    """Reports through the workspace's status file, which ends with a comparison or a problem."""

    def __init__(self, params, workspace, limit):
        # type: (Dict[str, Any], Any, int) -> None
        self._params = dict(
            params, backup_dir=path_text(workspace.storage), cluster=False, resume=None
        )  # type: Dict[str, Any]
        self._workspace = workspace
        self._limit = limit
        self._dirs = snapshot.directories(params)
        self._queries = queries.of_operator(params["queries"], time.time())
        self._is_v2 = bool(params["bolt_path"] or params["conversion"])
        self._outcome = Outcome()
        self._service_limits = {}  # type: Dict[Any, Any]
        self._live = None  # type: Any
        self._status = {}  # type: Dict[str, Any]
        self._by_files = {}  # type: Dict[str, Any]

    def run(self):
        # type: () -> None
        job.lower_io_priority()
        try:
            self._workspace.create_storage(self._dirs["data"])
            package = self._params["package"]
            program = runtime().program_of(package, self._unpack) if package else self._params["program"]
            with execution.runnable(program) as binary:
                self._try(binary)
        except FleetError as error:
            self._report(problem=str(error), reason=error.facts.get("reason"))
        except EnvironmentError as error:
            self._report(problem="The trial could not be set up: {0}.".format(error))

    def _try(self, binary):
        # type: (str) -> None
        if self._params["verify_files"]:
            self._check()
        self._live = connect(self._params)
        self._read_limits()
        try:
            served = self._first_round(binary, is_retry=False)
        except (Exited, _ShardsUnopened):
            # A clone of a running server can catch a file halfway, so even a failed start must happen twice.
            served = self._first_round(binary, is_retry=True)
        while not served.is_decided():
            self._later_round(binary, served)
        served.add_gaps(self._outcome)
        if not self._is_v2:
            self._check_subscriptions(binary)

        record = served.record()
        comparison = _combined(self._by_files, record) if self._by_files else record
        self._report(served=record, comparison=comparison, findings=self._outcome.findings, passed=self._outcome.passed)

    def _read_limits(self):
        # type: () -> None
        package_dir = self._workspace.package if self._params["package"] else None
        limits = service_limits.of_service(self._params, package_dir)
        self._service_limits = attainable(limits.by_kind)
        for gap in limits.gaps:
            self._outcome.not_checked("that the server starts within the limits of its service", gap)
        if not limits.gaps:
            self._outcome.holds("the service's limits")

    def _first_round(self, binary, is_retry):
        # type: (str, bool) -> Served
        """Compare the data, and exercise the server's other work."""
        served = Served(self._live, self._dirs, self._params, self._workspace.storage)
        self._read_live(served, "reading the live server")
        comparisons = [queries.Comparison(self._live, query) for query in self._queries]
        # 2.x has no continuous queries. The preflight of a conversion names them.
        continuous = None if self._is_v2 else ContinuousQueries(self._live, time.time())
        users = logins.for_server(self._live, self._params)

        server = self._new_server(binary)
        caches = Caches(self._live, self._dirs["wal"], served.uncounted)
        dirs, converted = self._clone(server, binary, set(), caches)
        users.note_clone(dirs)
        if self._params["verify_files"]:
            self._snapshot(dirs, converted)
        started = self._start(server)
        if self._params["verify_files"]:
            start.capture(snapshot.finished(self._workspace.storage)[-1], time.time())
        self._report(**started)
        server.watch.check_connections(server.process.pid, self._params["process"])
        self._check_opened(server, is_retry)

        with self._using(server, started["url"]) as params:
            trial = self._verify(params, served, caches)
            version = self._status["version"]
            self._report(phase="queries and logins")
            self._report(queries=[comparison.finish(trial) for comparison in comparisons])
            if continuous:
                continuous.check(trial, version, self._outcome)
            users.check(trial, params, version, self._outcome)
        return served

    def _later_round(self, binary, served):
        # type: (str, Served) -> None
        """Compare what is still in question, on a fresh clone."""
        self._read_live(served, "confirming a difference")
        server = self._new_server(binary)
        self._clone(server, binary, served.unneeded_shards(), Caches(self._live, self._dirs["wal"], ()))
        with self._using(server, self._start(server)["url"]) as params:
            served.compare(connect(params))

    def _read_live(self, served, phase):
        # type: (Served, str) -> None
        self._report(phase=phase)
        served.read_live(lambda done, total: self._report(progress={"shards_done": done, "shards_total": total}))
        self._report(progress={})

    def _new_server(self, binary):
        # type: (str) -> Server
        kind = Server2 if self._is_v2 else Server
        return kind(
            binary, self._params, os.path.join(self._workspace.storage, "server"), self._limit, self._service_limits
        )

    def _start(self, server):
        # type: (Server) -> Dict[str, Any]
        """Return the url and startup_seconds."""
        server.begin()
        self._report(phase="start-up", pid=server.process.pid)
        return server.await_start()

    @contextlib.contextmanager
    def _using(self, server, url):
        # type: (Server, str) -> Iterator[Dict[str, Any]]
        """Yield the options that reach a trial server, and stop it afterwards."""
        self._report(phase="comparison")
        try:
            yield dict(self._params, url=url, timeout=self._params["timeout"] * TIMEOUT_FACTOR, **_options(server.dirs))
        except FleetError:
            server.ensure_running(CRASH_SECONDS)  # a crash says more than the error that it causes
            raise
        server.ensure_running(0)
        server.stop()

    def _check_opened(self, server, is_retry):
        # type: (Server, bool) -> None
        """Report the shards that the trial server has failed to open, unless they are known to be damaged."""
        damaged = {os.path.basename(shard) for shard in self._params["exclude"]}
        errors = {shard: error for shard, error in server.watch.unopened.items() if shard not in damaged}
        # Some versions log a shard twice, and only once with its id.
        if len(server.watch.unopened) > 1:
            errors.pop("", None)
        if not errors:
            return
        if not is_retry:
            server.stop()
            raise _ShardsUnopened()
        message = "The trial server could not open {0}: {1}".format(plural(len(errors), "shard"), errors[min(errors)])
        self._outcome.differs("trial-shards", message, "fix the cause, which the real restart would meet too")

    def _check_subscriptions(self, binary):
        # type: (str) -> None
        self._report(phase="subscriptions")
        subscriptions = Subscriptions(
            self._params, self._workspace.storage, self._limit, lambda pid: self._report(pid=pid)
        )
        subscriptions.check(self._live, binary, self._status["version"], self._outcome)

    def _clone(self, server, binary, unneeded, caches):
        # type: (Any, str, Set[str], Caches) -> Tuple[Dict[str, str], Any]
        """Give the server its data. Return the clone's parts, and the argument converted for their snapshot."""
        self._report(phase="snapshot")
        dirs = server.v1_dirs if self._params["conversion"] else server.dirs
        clone.clone(self._dirs, dirs, unneeded, caches.measured())
        if "bolt" in dirs:
            clone.clone_bolt(self._dirs["bolt"], dirs["bolt"], self._params)
        if not self._params["conversion"]:
            clone.downgrade(self._dirs, dirs, self._params, os.path.dirname(binary))
            return dirs, None

        # Each round converts afresh, and must find nothing of the previous one.
        records = os.path.join(self._workspace.storage, "conversion")
        remove_entry(records)
        make_dir(records)
        setup = dict(self._params["conversion"], program=binary, token=self._params["token"], user=self._params["user"])
        setup.update(_options(dirs))
        conversion = Conversion(server.dirs, setup, records)
        conversion.perform(lambda _note: None)
        return dirs, (server.dirs, conversion.names())

    def _report(self, **facts):
        # type: (**Any) -> None
        self._status.update(facts)
        write_json(self._workspace.status, self._status)

    def _complete(self, phase, work):
        # type: (str, job.Job) -> Dict[str, Any]
        self._report(phase=phase)
        result = work.run()
        while "resume" in result:
            self._report(progress=result["progress"])
            result = work.run()
        self._report(progress={})
        return result

    def _unpack(self):
        # type: () -> str
        staging.unpack(self._params["package"], self._workspace.package, self._params["program"])
        packaged = self._workspace.package + self._params["program"]
        if not os.path.isfile(packaged):
            raise FleetError("The package does not contain {0}".format(self._params["program"]))
        binary = os.path.join(os.path.dirname(packaged), PROCESS_NAME)
        os.rename(packaged, binary)
        return binary

    def _check(self):
        # type: () -> None
        checked = self._complete("data check", Check(self._params))
        if checked["damage"] and not self._params["accept_damage"]:
            raise FleetError(
                "Production's files are damaged: " + name_list(checked["damage"], 3),
                remedy="repair them before any restart",
            )
        write_json(os.path.join(self._workspace.storage, snapshot.CHECKED), checked["baseline"])
        self._params["exclude"] = self._params["exclude"] + checked["baseline"]["damaged"]
        self._params["unserved"] = checked["baseline"]["unserved"]
        self._params["served_shards"] = checked["baseline"]["served_shards"]

    def _snapshot(self, dirs, converted):
        # type: (Dict[str, str], Any) -> None
        """The trial server has no clients, so nothing that it changes is attributed to them."""
        remove_entry(os.path.join(self._workspace.storage, "snapshots"))
        builder = snapshot.Builder(dirs, self._workspace.storage)
        builder.prepare()
        builder.check_new_files()
        replace(os.path.join(builder.finish(snapshot.UPGRADE, converted=converted).activity, "complete"), b"")

    def _verify(self, params, served, caches):
        # type: (Dict[str, Any], Served, Caches) -> Any
        """Compare the data of the first trial server, and return its client."""
        trial = connect(params)
        caches.read_trial(trial)
        served.compare(trial)
        ping = Probe(params["url"] + "/ping", certificate=params["certificate"]).request(params["timeout"])
        self._report(version=ping.version)
        shards = served.uncounted.union(params["deferred_shards"])
        if shards:
            probed = self._complete("probes", Screening(params, shards))
            self._report(probes_passed=probed["served"], tags_passed=probed["tags_passed"])
            failed = [shard for shard in probed["failed"] if shard in served.uncounted]
            served.count_too(failed + caches.differing())
        if params["verify_files"]:
            self._by_files = self._complete("verification", Verification(params))["comparison"]
        return trial


def _options(dirs):
    # type: (Dict[str, str]) -> Dict[str, str]
    return {snapshot.option(part): path_text(path) for part, path in dirs.items()}


def _combined(by_files, served):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    record = dict(by_files, skipped=by_files["skipped"] + served["skipped"])
    if served["skipped"]:
        record["partial_accepted"] = False
    if served["differences"]:
        record.update(differences=served["differences"] + by_files["differences"], sentence=served["sentence"])
    return record

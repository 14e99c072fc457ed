# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a trial: read the live server, start another version on a clone of its files, and compare the two.

The first round checks the start within the service's limits, the data, the syntax of queries and the logins. If its
server leaves shards unopened, or exits without having reached a limit, the round is repeated once before that counts.
Later rounds, each on a fresh clone, compare only the data that is still in question (served.py). The subscriptions of
1.x follow on an empty server, and users' queries on clones for both versions (queries.py). So do the tasks of a
conversion (translations.py). The live server and its files are only read.

The worker reports through the workspace's status file, which ends with a comparison or a problem. The comparison is
there before the queries begin, so that it outlasts whatever happens to them. The worker does not clean up after itself:
the supervisor kills what is left of its servers, and removes their files.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import copy
import os
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host import execution
from ..._host.files import remove_entry
from ..._host.paths import path_text
from ..._host.store import read_json, replace, write_json
from ..._http.ready import Probe
from ..._packages import staging
from ..._runtime.current import runtime
from ..._text import plural
from ..server.rehearsal import Exited
from ..snapshot import snapshot
from ..v2.api2 import connect
from ..verify import deferral, job, start
from ..verify.check import Check
from ..verify.verify import Verification
from . import logins, queries, running_binary, service_limits
from .continuous import ContinuousQueries
from .limit_watch import UNKNOWN_SHARD, attainable
from .logged_queries import LoggedQueries
from .outcome import Outcome
from .query_server import CRASH_SECONDS, QueryServer
from .screening import Screening
from .served import Served
from .server import Server  # noqa: F401 (read by type comments)
from .server_factory import Prepared, ServerFactory, options_of  # noqa: F401 (read by type comments)
from .shards_to_count import Caches
from .subscriptions import Subscriptions
from .translations import Translations
from .value_counts import listed_shards

PROCESS_NAME = "trial-influxd"
"""Monitoring and init scripts must not take the trial server for the service."""
TIMEOUT_FACTOR = 10
"""How many times longer than the live server the trial server, whose caches are cold, may take for a query."""
CONTINUOUS_FACTOR = 2
"""The same for a continuous query, for which the operator has not asked to wait."""


class _ShardsUnopened(Exception):
    """The first trial server has started without some shards."""


class Worker(object):
    """Runs one trial. params: the options of influxdb_trial. memory_limit: that of its servers, in bytes."""

    def __init__(self, params, workspace, memory_limit):
        # type: (dict[str, t.Any], t.Any, int) -> None
        self._params = dict(params)
        # What the jobs of the verification expect
        self._params.update(backup_dir=path_text(workspace.storage), cluster=False, resume=None)
        self._workspace = workspace
        self._memory_limit = memory_limit
        self._dirs = snapshot.directories(params)
        self._queries = queries.of_operator(params["queries"], time.time(), params["timeout"] * TIMEOUT_FACTOR)
        self._continuous = None  # type: t.Any
        self._factory = ServerFactory(self._params, workspace.storage, memory_limit)
        self._is_v2 = bool(params["bolt_path"] or params["conversion"])
        self._outcome = Outcome()
        self._service_limits = {}  # type: dict[t.Any, t.Any]
        self._live = None  # type: t.Any
        self._logged_queries = LoggedQueries()
        self._status = {}  # type: dict[str, t.Any]
        self._file_comparison = {}  # type: dict[str, t.Any]
        self._deferred = {}  # type: dict[str, t.Any]  # by this worker's own data check
        self._unserved = []  # type: list[str]  # what that check has found

    def run(self):
        # type: () -> None
        job.lower_io_priority()
        try:
            self._workspace.create_storage(self._dirs["data"])
            program = self._params["program"]
            if self._params["package"]:
                program = runtime().program_of(self._params["package"], self._unpack)
            with execution.runnable(program) as binary:
                self._run_checks(binary)
        except FleetError as error:
            self._report(problem=str(error), reason=error.facts.get("reason"))
        except EnvironmentError as error:
            self._report(problem="The trial could not be set up: {0}.".format(error))

    def _run_checks(self, binary):
        # type: (str) -> None
        self._logged_queries.read(self._params["usage"])
        if self._params["verify_files"]:
            self._check_live_files(trial_follows=True)
        self._live = connect(self._params)
        self._read_service_limits()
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
        comparison = _combined(self._file_comparison, record) if self._file_comparison else record
        # These are written together with the findings, without which they would be a pass.
        self._status.update(served=record, comparison=comparison)
        self._check_queries(binary)
        if self._params["tasks"]:
            self._verify_tasks(binary)

    def _read_service_limits(self):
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
        if not self._is_v2:  # 2.x has no continuous queries. A conversion has tasks in their place.
            self._continuous = ContinuousQueries(self._live, time.time(), self._params["timeout"] * CONTINUOUS_FACTOR)
        users = logins.for_server(self._live, self._params)

        self._report(phase="snapshot")
        caches = Caches(self._live, self._dirs["wal"], served.uncounted)
        cloned = self._factory.new_version(binary, self._service_limits, around_wal=caches.measured())
        server = cloned.server
        users.note_clone(cloned.dirs)
        if self._params["verify_files"]:
            self._snapshot(cloned)
        started = self._start(server)
        if self._params["verify_files"]:
            taken = snapshot.finished(self._workspace.storage)[-1]
            start.capture(taken, time.time())
        self._report(**started)
        server.watch.check_connections(server.process.pid, self._params["process"])
        self._check_opened(server, is_retry)

        with self._using(server, started["url"]) as params:
            trial = self._verify(params, served, caches)
            version = self._status["version"]
            self._report(phase="queries and logins")
            if self._continuous:
                self._continuous.parse(trial)
            self._logged_queries.check(self._live, trial, version, self._outcome)
            users.check(trial, params, version, self._outcome)
        return served

    def _later_round(self, binary, served):
        # type: (str, Served) -> None
        """Compare what is still in question, on a fresh clone."""
        self._read_live(served, "confirming a difference")
        self._report(phase="snapshot")
        # The clone has only the shards that are in question, so it can afford to read their keys.
        cloned = self._factory.new_version(binary, self._service_limits, served.unneeded_shards(), adds_unlogged=True)
        server = cloned.server
        started = self._start(server)
        with self._using(server, started["url"]) as params:
            served.compare(connect(params))

    def _read_live(self, served, phase):
        # type: (Served, str) -> None
        self._report(phase=phase)
        served.read_live(lambda done, total: self._report(progress={"shards_done": done, "shards_total": total}))
        self._report(progress={})

    def _options_for(self, server, url):
        # type: (Server, str) -> dict[str, t.Any]
        """Return the options that reach a trial server."""
        params = dict(self._params, url=url, timeout=self._params["timeout"] * TIMEOUT_FACTOR, is_clone=True)
        params.update(options_of(server.dirs))
        return params

    def _start(self, server):
        # type: (Server) -> dict[str, t.Any]
        """Start a server, and return its url and startup_seconds."""
        server.begin()
        self._report(phase="start-up", pid=server.process.pid)
        return server.await_start()

    @contextlib.contextmanager
    def _using(self, server, url):
        # type: (Server, str) -> t.Iterator[dict[str, t.Any]]
        """Yield the options that reach a trial server, and stop it afterwards."""
        self._report(phase="comparison")
        try:
            yield self._options_for(server, url)
        except FleetError:
            server.ensure_running(CRASH_SECONDS)  # a crash says more than the error that it causes
            raise
        server.ensure_running(0)
        server.stop()

    def _check_opened(self, server, is_retry):
        # type: (Server, bool) -> None
        """Report the shards that the trial server has failed to open, unless they are known to be damaged.

        The first attempt raises _ShardsUnopened instead.
        """
        damaged_ids = {os.path.basename(shard) for shard in self._params["exclude"]}
        unopened = server.watch.unopened
        errors = {shard_id: error for shard_id, error in unopened.items() if shard_id not in damaged_ids}
        # Some versions log a shard twice, and only once with its id.
        if len(unopened) > 1:
            errors.pop(UNKNOWN_SHARD, None)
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
            self._params, self._workspace.storage, self._memory_limit, on_start=lambda pid: self._report(pid=pid)
        )
        subscriptions.check(self._live, binary, self._status["version"], self._outcome)

    def _check_queries(self, binary):
        # type: (str) -> None
        """Compare the operator's queries and the continuous ones."""
        self._report_outcome([], [])
        if not any(self._status["pending_queries"].values()):
            return
        self._report(phase="queries", pid=None, is_expendable=True)
        self._factory.freeze(self._shards_without_queries())
        with running_binary.copied(self._params, self._workspace.storage) as old_binary:
            self._compare_queries(old_binary, binary)

    def _report_outcome(self, of_operator, of_continuous, start_error=""):
        # type: (list[queries.Comparison], list[queries.Comparison], str) -> None
        """Report the results so far, and the queries that have none yet, as queries.give_up() takes them."""
        outcome = copy.deepcopy(self._outcome)
        records = [comparison.record for comparison in of_operator if not comparison.is_open()]
        if start_error and any(record["result"] == queries.UNFINISHED for record in records):
            queries.give_up({"of_operator": True}, start_error, outcome)
        pending = {"of_operator": len(records) < len(self._queries), "continuous": ""}
        if self._continuous:
            finished = [comparison for comparison in of_continuous if not comparison.is_open()]
            self._continuous.report(finished, self._status["version"], outcome)
            pending["continuous"] = self._continuous.question(finished, self._status["version"])
        self._report(findings=outcome.findings, passed=outcome.passed, queries=records, pending_queries=pending)

    def _compare_queries(self, old_binary, binary):
        # type: (str, str) -> None
        """Run the queries. Each result is reported at once, because the next query may end the worker."""
        running = QueryServer(lambda: self._factory.running_version(old_binary), self._serve, self._live.version)
        new = QueryServer(lambda: self._factory.new_version(binary).server, self._serve)
        with contextlib.closing(running):
            of_operator = [queries.Comparison(query, running.read(query)) for query in self._queries]
            of_continuous = []
            if self._continuous:
                of_continuous = self._continuous.begin(running)

        def report():
            # type: () -> None
            self._report_outcome(of_operator, of_continuous, running.start_error or new.start_error)

        report()
        queries.compare(of_operator + of_continuous, running, new, self._workspace.storage, report)

    def _verify_tasks(self, binary):
        # type: (str) -> None
        """Compare the translated tasks with their continuous queries. They write, so they get clones of their own."""
        translations = Translations(self._params["tasks"], time.time(), self._params["timeout"] * TIMEOUT_FACTOR)
        self._report(phase="tasks", pid=None, is_expendable=True)
        self._factory.freeze(translations.unneeded(listed_shards(self._live)))
        with running_binary.copied(self._params, self._workspace.storage) as old_binary:
            running = QueryServer(lambda: self._factory.running_version(old_binary), self._serve, self._live.version)
            new = QueryServer(lambda: self._factory.new_version(binary).server, self._serve)
            translations.verify(running, new, lambda: self._report(tasks=translations.results))

    def _shards_without_queries(self):
        # type: () -> set[str]
        """Return the shards that no query can read. Without them, the servers start sooner."""
        if self._queries:
            return set()
        shards = listed_shards(self._live)
        return {shard for shard, selection in shards.items() if selection.end <= self._continuous.earliest}

    def _serve(self, server):
        # type: (Server) -> dict[str, t.Any]
        """Start a server for queries, and return the options that reach it."""
        url = self._start(server)["url"]
        self._report(phase="queries")
        return self._options_for(server, url)

    def _report(self, **facts):
        # type: (**t.Any) -> None
        """Add to the status file."""
        self._status.update(facts)
        write_json(self._workspace.status, self._status)

    def _complete(self, phase, work):
        # type: (str, job.Job) -> dict[str, t.Any]
        """Run a resumable job to its end, reporting its progress, and return its result."""
        self._report(phase=phase)
        result = work.run()
        while "resume" in result:
            self._report(progress=result["progress"])
            result = work.run()
        self._report(progress={})
        return result

    def _unpack(self):
        # type: () -> str
        """Unpack the package, and return the path of its influxd, which is renamed to PROCESS_NAME."""
        staging.unpack(self._params["package"], self._workspace.package, self._params["program"])
        packaged = self._workspace.package + self._params["program"]
        if not os.path.isfile(packaged):
            raise FleetError("The package does not contain {0}".format(self._params["program"]))
        binary = os.path.join(os.path.dirname(packaged), PROCESS_NAME)
        os.rename(packaged, binary)
        return binary

    def _check_live_files(self, trial_follows):
        # type: (bool) -> None
        """Run the data check of an upgrade, and keep its baseline for the later steps."""
        checked = self._complete("data check", Check(dict(self._params, trial_follows=trial_follows)))
        if checked["damage"] and not self._params["accept_damage"]:
            raise FleetError(
                "Production's files are damaged: " + name_list(checked["damage"], 3),
                remedy="repair them before any restart",
                reason="damaged",
            )
        self._unserved = checked["unserved"]
        baseline = checked["baseline"]
        write_json(os.path.join(self._workspace.storage, snapshot.CHECKED), baseline)
        self._params["exclude"] = self._params["exclude"] + baseline["damaged"]
        self._params["unserved"] = baseline["unserved"]
        self._params["served_shards"] = baseline["served_shards"]
        self._deferred = checked["deferred"]
        self._params["deferred_shards"] = self._params["deferred_shards"] + self._deferred["shards"]
        self._params["deferred_policies"] = self._params["deferred_policies"] + list(self._deferred["policies"])

    def _settle_deferred(self):
        # type: () -> None
        """Add to the baseline what the probes have shown, and send what they have not passed to the live server."""
        path = os.path.join(self._workspace.storage, snapshot.CHECKED)
        passed_shards = self._status.get("probes_passed", [])
        passed_policies = self._status.get("tags_passed", [])
        baseline, remaining = deferral.after_trial(read_json(path), self._deferred, passed_shards, passed_policies)
        remaining_paths = deferral.paths_of(remaining)
        if remaining_paths:
            checked = self._complete("data check", Check(dict(self._params, only=remaining_paths, query_all=True)))
            baseline = deferral.with_problems(baseline, checked["baseline"])
            self._unserved = self._unserved + checked["unserved"]
        write_json(path, baseline)
        if self._unserved:
            cause = "the running version does not serve it either: " + name_list(sorted(set(self._unserved)), 3)
            self._outcome.not_checked("that the trial server serves all stored data", cause)

    def _snapshot(self, cloned, checks_files=True):
        # type: (Prepared, bool) -> None
        """Take the snapshot of a clone with which its files are compared after the start."""
        remove_entry(os.path.join(self._workspace.storage, "snapshots"))
        builder = snapshot.Builder(cloned.dirs, self._workspace.storage)
        builder.prepare()
        if checks_files:
            builder.check_new_files()
        taken = builder.finish(snapshot.UPGRADE, converted=cloned.converted)
        # The trial server has no clients, so nothing that it changes is attributed to them.
        replace(os.path.join(taken.activity, "complete"), b"")

    def _report_version(self, params):
        # type: (dict[str, t.Any]) -> None
        ping = Probe(params["url"] + "/ping", certificate=params["certificate"]).request(params["timeout"])
        self._report(version=ping.version)

    def _verify(self, params, served, caches):
        # type: (dict[str, t.Any], Served, Caches) -> t.Any
        """Compare the data of the first trial server, and return its client."""
        trial = connect(params)
        caches.read_trial(trial)
        served.compare(trial)
        self._report_version(params)

        # A shard that was not counted needs other evidence: its probes and its cache. Without that, it is counted next.
        shards_to_probe = served.uncounted.union(params["deferred_shards"])
        if shards_to_probe:
            probed = self._complete("probes", Screening(params, shards_to_probe))
            self._report(probes_passed=probed["served"], tags_passed=probed["tags_passed"])
            failed = [shard for shard in probed["failed"] if shard in served.uncounted]
            served.count_too(failed + caches.differing())
        if params["verify_files"]:
            self._settle_deferred()
            self._file_comparison = self._complete("verification", Verification(params))["comparison"]
        return trial


def _combined(by_files, served):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the record of the comparison of files, with what the comparison with the live server found or skipped."""
    record = dict(by_files, skipped=by_files["skipped"] + served["skipped"])
    if served["skipped"]:
        record["partial_accepted"] = False
    if served["differences"]:
        record["differences"] = served["differences"] + by_files["differences"]
        record["sentence"] = served["sentence"]
    return record

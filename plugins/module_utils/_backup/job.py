# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps work on a backup's storage out of the module's process, because a network mount can hang forever.

Long work is a Job: a detached process that module calls poll through files in the state directory. It cancels itself
when the polls stop or ask for other work, and when its run loses the node's lock. Short work goes through bounded().
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import signal
import time
import traceback

from .. import _annotations as t  # noqa: F401
from .._errors import NEARLY_FULL, FleetError, error_in
from .._errors import is_full as is_full  # pylint: disable=useless-import-alias  # others import it from here
from .._host import descriptors
from .._host import lock as node_lock
from .._host.job import STDERR, STDIN, STDOUT, Lock, detach, fork, wait_until
from .._host.paths import free_space, os_path, path_text
from .._host.store import make_dir, native, read_json, write_json
from .disk_watch import full_disk, writing_in
from .meter import Meter

RESPONSE_SECONDS = 120
"""How long short work may take."""
PATIENCE_SECONDS = 900
"""How long a job continues at least without a poll."""


def patience_for(reconnect_timeout):
    # type: (float) -> float
    """Return how long a job must go on without a poll, so that a run that reconnects in time still finds it."""
    return max(PATIENCE_SECONDS, 2 * reconnect_timeout)


class Job(object):
    """The node's job of one kind. Its files are KIND.json, .poll, .lock and .log in the state directory."""

    def __init__(self, state_dir, kind, bandwidth=0, patience=PATIENCE_SECONDS):
        # type: (str, str, float, float) -> None
        self._state_dir = os_path(state_dir)
        stem = os.path.join(self._state_dir, kind)
        self._record = stem + ".json"
        self._poll = stem + ".poll"
        self._log = stem + ".log"
        self._lock = Lock(stem + ".lock")
        self._bandwidth = bandwidth
        self._patience = patience

    def follow(self, work_id, work, seconds):
        # type: (str, t.Callable[[Meter], dict[str, t.Any]], float) -> dict[str, t.Any]
        """Start the work of this id unless that has happened, and wait so many seconds for it.

        Return its result, raise its error, or return running and its progress.
        """
        with writing_in(self._state_dir):
            make_dir(self._state_dir)
            write_json(self._poll, {"id": work_id, "time": time.time()})
            if read_json(self._record).get("id") != work_id:
                if not self._lock.take({"id": work_id}, seconds):
                    return {"running": True, "progress": {"phase": "waiting for earlier work to end", "steps": 0}}
                self._start(work_id, work)

        has_ended = wait_until(self._lock.is_free, seconds)
        record = read_json(self._record)
        if "result" in record or "error" in record:
            return _result_of(record)
        if has_ended and free_space(self._state_dir)["free"] < NEARLY_FULL:  # so its error could not be saved
            raise full_disk(self._state_dir)
        if has_ended:
            remedy = "look for the cause in {0} and the kernel's log, and run the playbook again"
            problem = "The process that worked on the backup ended without a result"
            raise FleetError(problem, remedy=remedy.format(path_text(self._log)), reason="killed")
        return {"running": True, "progress": record["progress"]}

    def _start(self, work_id, work):
        # type: (str, t.Callable[[Meter], dict[str, t.Any]]) -> None
        own_run = node_lock.holding_run(self._state_dir)

        def report(progress):
            # type: (dict[str, t.Any]) -> None
            if self._is_abandoned(work_id, own_run):
                problem = "The work on the backup was canceled, because its run no longer followed it"
                raise FleetError(problem, remedy="run the playbook again", reason="canceled")
            with writing_in(self._state_dir):
                write_json(self._record, {"id": work_id, "progress": progress, "pid": os.getpid()})

        def run():
            # type: () -> None
            outcome = _outcome_of(lambda: work(Meter(self._bandwidth, report)))
            write_json(self._record, dict(outcome, id=work_id))

        try:
            write_json(self._record, {"id": work_id, "progress": {"phase": "starting", "steps": 0}})
            detach(run, self._log)
        finally:
            self._lock.release()

    def _is_abandoned(self, work_id, own_run):
        # type: (str, str) -> bool
        """Return whether the run that started the work has given it up, or has lost the node's lock."""
        poll = read_json(self._poll)
        if poll.get("id") != work_id or time.time() - poll["time"] > self._patience:
            return True
        return node_lock.is_lost(self._state_dir, own_run)


def bounded(work, directory, seconds=RESPONSE_SECONDS):
    # type: (t.Callable[[], t.Any], str, float) -> t.Any
    """Return the result of short work in a directory, or raise FleetError if that does not respond in time."""
    reading_end, writing_end = os.pipe()

    def run():
        # type: () -> None
        # A process that cannot be killed must not keep the SSH session open.
        nothing = os.open(os.devnull, os.O_RDWR)
        for descriptor in (STDIN, STDOUT, STDERR):
            os.dup2(nothing, descriptor)
        with os.fdopen(writing_end, "wb") as pipe:
            pipe.write(json.dumps(_outcome_of(work)).encode("ascii"))

    child = fork(run)
    os.close(writing_end)
    with os.fdopen(reading_end, "rb") as pipe:
        readable = descriptors.readable([pipe], seconds)
        answer = pipe.read() if readable else b""
    if not answer:
        os.kill(child, signal.SIGKILL)
        problem = "{0} did not respond within {1:g} seconds".format(directory, seconds)
        raise FleetError(problem, remedy="check its mount and its file server", reason="directory")
    os.waitpid(child, 0)
    return _result_of(native(json.loads(answer.decode("ascii"))))


def _outcome_of(work):
    # type: (t.Callable[[], dict[str, t.Any]]) -> dict[str, t.Any]
    """Return the result or the error of work, as JSON."""
    try:
        return {"result": work()}
    except FleetError as error:
        failure = error
    except EnvironmentError as error:
        traceback.print_exc()
        reason = "space" if is_full(error) else "directory"
        problem = "A file could not be read or written: {0}".format(error)
        failure = FleetError(problem, remedy="check that disk or mount, and run the playbook again", reason=reason)
    except Exception as error:
        traceback.print_exc()
        failure = FleetError("The work on the backup failed unexpectedly: {0!r}".format(error), reason="internal")
    return {"error": failure.fields(), "facts": failure.facts}


def _result_of(outcome):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    if "error" in outcome:
        raise error_in(outcome["error"]).with_facts(**outcome["facts"])
    return dict(outcome["result"])

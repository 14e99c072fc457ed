# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measures the downtime of a URL from a background process, while later steps run.

started begins to poll. stopped ends that, returns the outages and removes path. Each request uses a new connection and
no proxy. A timeout, or a status other than 2xx, counts as a failure. All times are in seconds.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import time

from .. import _annotations as t
from .._errors import FleetError
from .._host.job import detach, wait_until
from .._host.store import read_json, write_json
from .._http.ready import (
    Probe,
    ProbeResult,  # noqa: F401
    describe,
)

Record = t.Dict[str, t.Any]

ARGUMENTS = {
    "state": {"type": "str", "choices": ["started", "stopped"], "required": True},
    "path": {"type": "path", "required": True},  # the file for the measurements; each watch needs its own
    "url": {"type": "str"},
    "ca_path": {"type": "path"},
    "interval": {"type": "float", "default": 0.1},
    "timeout": {"type": "float", "default": 1.0},
    "limit": {"type": "float", "default": 7200.0},  # the longest duration of the watch
    "driver": {"type": "int"},  # the watch ends with this process, which is ansible-playbook
}
SPEC = {"argument_spec": ARGUMENTS, "required_if": [("state", "started", ["url"])]}  # type: dict[str, t.Any]
SUPPORTS_CHECK_MODE = False
END_SLACK = 5.0  # seconds that a watch gets to finish, on top of the timeout of its last request


class WatchFiles(object):
    """A watch's record file, and the flag file that stops it."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self._stop_file = path + ".end"

    def begin(self, url):
        # type: (str) -> Record
        """Save and return the record of a watch that has sent no request yet."""
        directory = os.path.dirname(self.path)
        if not os.path.isdir(directory):
            os.makedirs(directory, 0o700)
        record = {
            "url": url,
            "requests": 0,
            "failures": 0,
            "slowest": 0.0,
            "outages": [],
            "finished": False,
        }  # type: Record
        self.save(record)
        return record

    def save(self, record):
        # type: (Record) -> None
        """Write the record if possible."""
        try:
            write_json(self.path, record)
        except EnvironmentError:
            return  # a watch must not end because a disk is full

    def read(self):
        # type: () -> Record
        return read_json(self.path)

    def end(self):
        # type: () -> None
        """Signal the watching process to stop."""
        open(self._stop_file, "wb").close()

    def is_ended(self):
        # type: () -> bool
        return os.path.exists(self._stop_file)

    def remove(self):
        # type: () -> None
        for path in (self.path, self.path + ".new", self._stop_file):
            if os.path.exists(path):
                os.remove(path)


def watch(record, probe, limit, files, is_over, now, sleep, interval):
    # type: (Record, Probe, float, WatchFiles, t.Callable[[], bool], t.Callable[[], float], t.Callable[[float], t.Any], float) -> None
    """Probe once per interval until is_over(). limit: timeout of one request in seconds."""
    while not is_over():
        begun = now()
        response = probe.request(limit)
        has_state_changed = _record_response(record, probe.passes(response), response, begun, now())
        if has_state_changed:
            files.save(record)
        elapsed = now() - begun
        sleep(max(0.0, interval - elapsed))
    files.save(dict(record, finished=True))


def _record_response(record, passes, response, begun, ended):
    # type: (Record, bool, ProbeResult, float, float) -> bool
    """Count one response, and return whether it began or ended an outage."""
    outages = record["outages"]
    # An outage has no duration until it ends.
    was_down = bool(outages) and outages[-1]["seconds"] is None
    record["requests"] += 1

    if passes:
        record["slowest"] = max(record["slowest"], round(ended - begun, 3))
        if was_down:
            outage = outages[-1]
            outage["seconds"] = round(ended - outage["started"], 3)
        return was_down

    record["failures"] += 1
    if was_down:
        return False
    outages.append({"started": round(begun, 3), "seconds": None, "error": describe(response)})
    return True


def stopped(files, timeout, sleep):
    # type: (WatchFiles, float, t.Callable[[float], t.Any]) -> Record
    """Stop the watch and return its record. finished is false if its process was killed."""
    record = files.read()
    if not record:
        raise FleetError(
            "There is no watch at {0}".format(files.path), "a watch started with state=started", "check path"
        )
    files.end()
    wait_until(lambda: files.read().get("finished"), timeout, sleep)
    record = files.read() or record
    files.remove()
    # An outage that has not ended adds nothing.
    downtime = sum(outage["seconds"] or 0.0 for outage in record["outages"])
    return dict(record, away=round(downtime, 3))


def is_alive(pid):
    # type: (int) -> bool
    """Return whether a process exists, under any user."""
    try:
        os.kill(pid, 0)
    except OSError as error:
        return error.errno == errno.EPERM
    return True


def start(parameters, files):
    # type: (dict[str, t.Any], WatchFiles) -> dict[str, t.Any]
    """Start a detached process that probes until it is stopped, its time limit passes, or the driver process ends."""
    probe = Probe(parameters["url"], ca_path=parameters["ca_path"])
    deadline = time.time() + parameters["limit"]
    driver_pid = parameters["driver"]
    record = files.begin(parameters["url"])

    def is_over():
        # type: () -> bool
        if files.is_ended() or time.time() >= deadline:
            return True
        return driver_pid is not None and not is_alive(driver_pid)

    def work():
        # type: () -> None
        watch(record, probe, parameters["timeout"], files, is_over, time.time, time.sleep, parameters["interval"])

    detach(work, os.devnull)
    return {"changed": True}


def stop(parameters, files):
    # type: (dict[str, t.Any], WatchFiles) -> dict[str, t.Any]
    record = stopped(files, parameters["timeout"] + END_SLACK, time.sleep)
    return dict(record, changed=True)


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    files = WatchFiles(params["path"])
    if params["state"] == "started":
        return start(params, files)
    return stop(params, files)

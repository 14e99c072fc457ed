# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records the outages of a URL from a background process."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import io
import json
import os

from ansible.module_utils.common.text.converters import to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import describe

try:
    from typing import Any, Callable, Dict  # noqa: F401 (read by type comments)

    from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe, ProbeResult  # noqa: F401

    Record = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "state": {"type": "str", "choices": ["started", "stopped"], "required": True},
    "path": {"type": "path", "required": True},
    "url": {"type": "str"},
    "ca_path": {"type": "path"},
    "interval": {"type": "float", "default": 0.1},
    "timeout": {"type": "float", "default": 1.0},
    "limit": {"type": "float", "default": 7200.0},
    "driver": {"type": "int"},
}
END_PAUSE = 0.05
END_SLACK = 5.0


class WatchFiles(object):
    """A watch's record file, and the flag file that stops it."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self._stop_file = path + ".end"

    def begin(self, url):
        # type: (str) -> Record
        directory = os.path.dirname(self.path)
        if not os.path.isdir(directory):
            os.makedirs(directory, 0o700)
        record = {"url": url, "requests": 0, "failures": 0, "slowest": 0.0, "outages": [], "finished": False}  # type: Record
        self.save(record)
        return record

    def save(self, record):
        # type: (Record) -> None
        """A watch must not end because a disk is full."""
        try:
            with io.open(self.path + ".new", "w", encoding="utf-8") as stream:
                stream.write(to_text(json.dumps(record)))
            os.rename(self.path + ".new", self.path)
        except EnvironmentError:
            return

    def read(self):
        # type: () -> Record
        try:
            with io.open(self.path, encoding="utf-8") as stream:
                return dict(json.load(stream))
        except (EnvironmentError, ValueError):
            return {}

    def end(self):
        # type: () -> None
        io.open(self._stop_file, "w").close()

    def is_ended(self):
        # type: () -> bool
        return os.path.exists(self._stop_file)

    def remove(self):
        # type: () -> None
        for path in (self.path, self.path + ".new", self._stop_file):
            if os.path.exists(path):
                os.remove(path)


def watch(record, probe, limit, notes, is_over, now, sleep, interval):
    # type: (Record, Probe, float, WatchFiles, Callable[[], bool], Callable[[], float], Callable[[float], Any], float) -> None
    """Probe once per interval until is_over(). limit: timeout of one request in seconds."""
    while not is_over():
        begun = now()
        response = probe.ask(limit)
        if _record_response(record, probe.passes(response), response, begun, now()):
            notes.save(record)
        sleep(max(0.0, interval - (now() - begun)))
    notes.save(dict(record, finished=True))


def _record_response(record, passes, response, begun, ended):
    # type: (Record, bool, ProbeResult, float, float) -> bool
    """Count one response, and return whether it began or ended an outage."""
    outages = record["outages"]
    is_down = bool(outages) and outages[-1]["seconds"] is None
    record["requests"] += 1
    record["failures"] += 0 if passes else 1
    record["slowest"] = max(record["slowest"], round(ended - begun, 3) if passes else 0.0)
    if passes and is_down:
        outages[-1]["seconds"] = round(ended - outages[-1]["started"], 3)
    elif not passes and not is_down:
        outages.append({"started": round(begun, 3), "seconds": None, "error": describe(response)})
    return passes == is_down


def stopped(notes, patience, now, sleep):
    # type: (WatchFiles, float, Callable[[], float], Callable[[float], Any]) -> Record
    """Stop the watch and return its record. finished is false if its process was killed."""
    record = notes.read()
    if not record:
        raise FleetError(
            "There is no watch at {0}".format(notes.path), "a watch started with state=started", "check path"
        )
    notes.end()
    deadline = now() + patience
    while not record["finished"] and now() < deadline:
        sleep(END_PAUSE)
        record = notes.read() or record
    notes.remove()
    return dict(record, away=round(sum(outage["seconds"] or 0.0 for outage in record["outages"]), 3))


def is_alive(pid):
    # type: (int) -> bool
    """Return whether a process exists, under any user."""
    try:
        os.kill(pid, 0)
    except OSError as error:
        return error.errno == errno.EPERM
    return True

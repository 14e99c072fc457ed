# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records the steps of a swap, their durations and the downtime, in swap.json.

The record is saved as each step begins. It is a report, and a failure to save it is ignored: a swap reads its progress
from the node. Downtime runs from the first stop to the last return of the service, or to the end of a swap that leaves
it down. Each single outage is also listed in outages. The journal does not watch the service; the steps report to it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError  # noqa: F401 (read by type comments)
from .._host import latest, restart_record
from .._host.job import Lock, Log
from .._host.store import make_dir, read_json, write_json
from .._product_names import product_of
from . import steps

RESULT = (
    "changed",
    "finished",
    "outcome",
    "step",
    "steps",
    "downtime",
    "error",
    "reason",
    "notes",
    "served_by_new",
    "kept",
    "log_tail",
    "run",
    "unconfigured",
    "was_down",
    "is_down",
)
"""The record's keys that node_swap returns."""

KEPT_OUTAGES = 20
DECIMALS = 4
"""Of a duration in seconds."""


def new_record(swap_id, state, run):
    # type: (str, str, str) -> dict[str, t.Any]
    """Return the record of a swap that has done nothing yet."""
    return {
        "id": swap_id,
        "state": state,
        "run": run,
        "pid": os.getpid(),
        "kept": {"dir": "", "files": []},
        "finished": False,
        "outcome": "",
        "changed": False,
        "step": "",
        "steps": [],
        "notes": [],
        "log_tail": [],
        "error": "",
        "reason": "",
        "downtime": 0.0,
        "stopped_at": None,  # when the service first went down (epoch)
        "was_down": False,
        "is_down": False,
        "served_by_new": False,
        "resumed": False,
    }


def inherit_outages(record, former):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> None
    """Keep the latest outages of earlier swaps, because the tasks and queries that they skipped may still be due.

    Each has the times stopped and up. up is None until a swap has seen the server respond again.
    """
    latest = former.get("outages", [])[-KEPT_OUTAGES:]
    record["outages"] = [dict(outage) for outage in latest]


def result_of(record):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the module's result. A key that the record lacks is ""."""
    result = {name: record.get(name, "") for name in RESULT}
    if result["error"] and "error_parts" in record:
        result["error_parts"] = record["error_parts"]
    return result


class Store(object):
    """The files of the state directory that belong to swaps."""

    def __init__(self, directory, swap_id):
        # type: (str, str) -> None
        self.directory = directory
        self.backup_dir = os.path.join(directory, "backup", swap_id, "swap")
        self.log = Log(os.path.join(directory, "swap.log"))
        self.lock = Lock(os.path.join(directory, "swap.lock"))
        self._latest = latest.swap(directory, product_of(swap_id))

    def read(self):
        # type: () -> dict[str, t.Any]
        """Return the record of an unfinished swap of any product, or else of this product's latest, or {}."""
        record = read_json(self._latest.host_path)
        if record and not record.get("finished"):
            return record
        return self._latest.read()

    def write(self, record):
        # type: (dict[str, t.Any]) -> None
        self._latest.write(record)


class RestartStore(Store):
    """The files of a restart. It shares only the lock and the log with swaps."""

    def __init__(self, directory, swap_id):
        # type: (str, str) -> None
        super(RestartStore, self).__init__(directory, swap_id)
        self.work_dir = restart_record.directory(directory, swap_id)
        self.backup_dir = os.path.join(self.work_dir, "swap")
        self._path = restart_record.swap_path(directory, swap_id)

    def read(self):
        # type: () -> dict[str, t.Any]
        return read_json(self._path)

    def write(self, record):
        # type: (dict[str, t.Any]) -> None
        make_dir(os.path.dirname(self._path))
        write_json(self._path, record)


def store_of(directory, swap_id):
    # type: (str, str) -> Store
    if restart_record.is_restart(swap_id):
        return RestartStore(directory, swap_id)
    return Store(directory, swap_id)


class Journal(object):
    """Keeps a swap's record. now() is the wall clock, clock() is monotonic, and write(record) stores the record."""

    def __init__(self, record, now, clock, write):
        # type: (dict[str, t.Any], t.Callable[[], float], t.Callable[[], float], t.Callable[[dict[str, t.Any]], None]) -> None
        self.record = record
        self._now = now
        self._clock = clock
        self._write = write
        self._stopped_on_clock = None  # type: t.Optional[float]
        self._went_down_at = None  # type: t.Optional[float]

    def step(self, name, action):
        # type: (str, t.Callable[[], t.Any]) -> t.Any
        """Run and record one step, and return the action's result. An action that had nothing to do returns False."""
        entry = {"name": name, "started": self._now(), "seconds": 0.0, "status": "running"}
        started_on_clock = self._clock()
        self.record["steps"].append(entry)
        self.record["step"] = name
        self.advanced()
        try:
            result = action()
        except Exception:
            entry["status"] = "failed"
            raise
        finally:
            entry["seconds"] = round(self._clock() - started_on_clock, DECIMALS)

        if result is False:
            entry["status"] = "skipped"
            return result
        entry["status"] = "ok"
        if name not in steps.READ_ONLY:
            self.record["changed"] = True
        return result

    def advanced(self):
        # type: () -> None
        """Record a sign of progress for the controller."""
        self.record["progress"] = self.record.get("progress", 0) + 1
        self.save()

    def save(self):
        # type: () -> None
        """Store the record, if that is possible."""
        try:
            self._write(self.record)
        except EnvironmentError:
            # A full disk must not stop a swap half-way: the next call reads the node anyway.
            pass

    def attempt(self, action):
        # type: (t.Callable[[], None]) -> None
        """Run an action that completes the backup. Once the service is changed, a full disk is only reported."""
        try:
            action()
        except EnvironmentError as error:
            self.note("the backup could not be completed: {0}".format(error))

    def note(self, text):
        # type: (str) -> None
        """Add a message for the user."""
        self.record["notes"].append(text)

    def went_down(self):
        # type: () -> None
        """Record that the service is about to stop. The downtime counts from the first such time."""
        self.record["is_down"] = True
        self._went_down_at = self._now()
        self._begin_outage(self._went_down_at)
        if self.record["stopped_at"] is None:
            self.record["stopped_at"] = self._went_down_at
            self._stopped_on_clock = self._clock()
        self.save()

    def served_until(self, moment):
        # type: (float) -> None
        """Correct the last went_down(): the server still responded at this time (epoch). Earlier stops still count."""
        announced_at = self._went_down_at
        if announced_at is None or moment <= announced_at:
            return
        outage = self.record["outages"][-1]
        if outage["stopped"] == announced_at:
            outage["stopped"] = moment
        if self.record["stopped_at"] == announced_at and self._stopped_on_clock is not None:
            self.record["stopped_at"] = moment
            self._stopped_on_clock += moment - announced_at

    def was_down_since(self, moment):
        # type: (float) -> None
        """Record that the service went down by itself after this time (epoch)."""
        self.record["is_down"] = True
        if self.record["stopped_at"] is None:
            self.record["stopped_at"] = moment
        self._begin_outage(moment)

    def came_up(self):
        # type: () -> None
        """Record that the service serves its clients again."""
        self.record["is_down"] = False
        self._count_downtime()
        if self._has_open_outage():
            self.record["outages"][-1]["up"] = self._now()

    def _has_open_outage(self):
        # type: () -> bool
        outages = self.record.get("outages")
        if not outages:
            return False
        return outages[-1]["up"] is None

    def _begin_outage(self, moment):
        # type: (float) -> None
        if not self._has_open_outage():
            self.record.setdefault("outages", []).append({"stopped": moment, "up": None})

    def _count_downtime(self):
        # type: () -> None
        """Set the downtime to the time since the first stop, if there was one."""
        if self._stopped_on_clock is not None:
            self.record["downtime"] = round(self._clock() - self._stopped_on_clock, DECIMALS)
        elif self.record["stopped_at"] is not None:
            # Downtime that this process did not begin is measured by the wall clock.
            self.record["downtime"] = round(max(0.0, self._now() - self.record["stopped_at"]), DECIMALS)

    def finish(self, outcome, error=None):
        # type: (str, t.Optional[FleetError]) -> None
        """Record the outcome."""
        if self.record["is_down"]:
            self._count_downtime()
        self.record.update(finished=True, outcome=outcome, error="", step="")
        if error:
            self.record.update(error.fields("error"))
        self.save()

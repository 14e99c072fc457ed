# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The stops of a server whose scheduled work is not backfilled yet, and the account of that work.

The swap records each outage in swap.json, also across rollbacks and resumed runs. STATE_DIR/catch_up.json has format
and:

    done      the stop of the latest outage that was dealt with
    queries   only read by release 0.4.0, which kept its progress there

All times are seconds since 1970. Nothing shows when writers have really resent their points, so that time is estimated.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._evidence import not_checked
from ..._host import run_state
from ..._host.store import read_json, write_json
from .job import Job  # noqa: F401 (read by type comments)
from .tasks import rfc3339

NAME = "catch_up.json"
FORMAT = 1
BACKOFF_LIMIT = 120
"""Writers that double their pause can need as long as the outage itself. This many seconds are granted for that."""
RELATED = 3600
"""Outages that are fewer seconds apart belong together, like an upgrade and its automatic rollback."""

Outage = collections.namedtuple("Outage", ["stopped", "up", "resent"])
"""resent: when the writers have had time to resend."""


class Gap(object):
    """Related outages, oldest first. since: the first stop among them and the related ones that were dealt with."""

    def __init__(self, since):
        # type: (float) -> None
        self.since = since
        self.outages = []  # type: list[Outage]

    @property
    def resent(self):
        # type: () -> float
        return float(max(outage.resent for outage in self.outages))

    def extend_back(self, moment, recorded):
        # type: (float, list[dict[str, t.Any]]) -> None
        """Add the period from a time to the last start as one outage.

        If the time is within a recorded outage, the period begins with that one's stop.
        """
        for outage in recorded:
            if outage["stopped"] <= moment <= (outage["up"] or moment):
                moment = outage["stopped"]
        last = self.outages[-1]
        if moment < last.stopped:
            self.outages.insert(0, Outage(stopped=moment, up=last.up, resent=last.resent))


class Ledger(object):
    """The record of a node's catch-up."""

    def __init__(self, state_dir):
        # type: (str) -> None
        self._state_dir = state_dir
        self._path = os.path.join(state_dir, NAME)
        self._record = read_json(self._path)
        if not self._record:
            self._record = {"format": FORMAT, "done": 0, "queries": {}}
        if self._record.get("format") != FORMAT:
            raise FleetError("{0} has an unknown format".format(self._path), remedy="update the collection")

    def recorded_outages(self):
        # type: () -> list[dict[str, t.Any]]
        """Return stopped and up of each outage. up is None if the swap never saw the server respond."""
        return run_state.influxdb_outages(self._state_dir)

    def gaps(self, delay, server_start):
        # type: (int, float) -> list[Gap]
        """Return the outages that are not dealt with yet, in groups of related ones.

        delay: the seconds after a start that writers get at least to resend.
        server_start: ends an outage whose swap was killed before the server responded.
        """
        gaps = []  # type: list[Gap]
        previous_up = 0.0
        for recorded in self.recorded_outages():
            stopped = recorded["stopped"]
            up = recorded["up"] or max(stopped, server_start)
            if not gaps or stopped - previous_up > RELATED:
                gaps.append(Gap(stopped))
            previous_up = up
            if stopped > self._record["done"]:
                backoff = min(up - stopped, BACKOFF_LIMIT)
                gaps[-1].outages.append(Outage(stopped, up, resent=up + max(delay, backoff)))
        return [gap for gap in gaps if gap.outages]

    def close(self, gap):
        # type: (Gap) -> None
        """Record that a gap is dealt with."""
        self._record.update(done=gap.outages[-1].stopped, queries={})
        write_json(self._path, self._record, durable=True)


class Account(object):
    """The runs that were backfilled and missed, by task or continuous query."""

    def __init__(self):
        # type: () -> None
        self._backfilled = collections.defaultdict(list)  # type: dict[str, list[str]]
        self._missed = collections.defaultdict(list)  # type: dict[str, list[str]]
        self.unchecked = []  # type: list[dict[str, str]]
        self.has_failures = False
        """A task has failed since the last start."""
        self.changed = False

    def backfilled(self, job, times):
        # type: (Job, list[int]) -> None
        self._backfilled[job.name].append(_describe_runs(job, times))

    def missed(self, job, times, reason):
        # type: (Job, list[int], str) -> None
        self._missed[job.name].append("{0} ({1})".format(_describe_runs(job, times), reason))

    def missed_period(self, job, start, end):
        # type: (Job, float, float) -> None
        """Name the runs of a period that is too long to count them."""
        period = _describe_period(job, int(start - job.offset), int(end))
        self._missed[job.name].append("any runs {0} (more than a day ago)".format(period))

    def not_checked(self, question, cause):
        # type: (str, str) -> None
        self.unchecked.append(not_checked(question, cause))

    def sentences(self):
        # type: () -> dict[str, list[str]]
        return {"made_up": _sentences(self._backfilled), "missed": _sentences(self._missed)}


def _sentences(parts_by_name):
    # type: (dict[str, list[str]]) -> list[str]
    return ["{0}: {1}".format(name, "; ".join(parts)) for name, parts in sorted(parts_by_name.items())]


def _describe_runs(job, times):
    # type: (Job, list[int]) -> str
    """Describe consecutive runs."""
    noun = "run" if len(times) == 1 else "runs"
    return "{0} {1} {2}".format(len(times), noun, _describe_period(job, times[0], times[-1]))


def _describe_period(job, first, last):
    # type: (Job, int, int) -> str
    data = job.recomputed_range(first, last)
    if data:
        return "for the data from {0} to {1}".format(rfc3339(data.start), rfc3339(data.end))
    if first == last:
        return "scheduled for " + rfc3339(first)
    return "scheduled for {0} to {1}".format(rfc3339(first), rfc3339(last))

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Persistent state of transfers and comparisons, in the "transfer" subdirectory of the state directory.

finished.json  the transferred spans
sent/          the digests or checksums of the last transfer, which tell a correction on the source from a conflict
verified/      the results of earlier comparisons
strays/        the times of values outside their shard's range
began.json     the time of the first transfer, which tells newer values from extra ones
altered.json   a shard duration to restore
cancel.json    a request that the running job stop
unsent/        the values that cannot be migrated
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import os

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._host import lock as node_lock
from ..._host.job import Lock, wait_until
from ..._host.paths import os_path
from ..._host.store import make_dir, read_json, write_json
from .digests import Digest

FINISHED = "finished"
BASELINES = "sent/"
VERIFIED = "verified/"
OUT_OF_RANGE = "strays/"
BEGAN = "began"
ALTERED_DURATION = "altered"
CANCEL = "cancel"

TimeRange = collections.namedtuple("TimeRange", ["first", "last"])
"""Timestamps, both inclusive. The range is empty if first is later than last."""

Baseline = collections.namedtuple("Baseline", ["version", "times", "held_back", "digests", "deleted", "files"])
"""A span as it was last transferred. The names of the fields are stored.

version: Job.version() at that time; None if the span was never transferred, or if its files are only partly sent.
times: the TimeRange that was transferred.
held_back: the number of values that could not be sent, for a reason on the source.
digests: the source's Digest of each measurement.
deleted: by measurement, the latest copied timestamp that the source no longer has.
files: instead of digests, what was sent as files; see files.py.
"""


def empty_baseline(times):
    # type: (t.Optional[TimeRange]) -> Baseline
    return Baseline(version=None, times=times, held_back=0, digests={}, deleted={}, files={})


class State(object):
    """JSON documents by name. In check mode nothing is written."""

    def __init__(self, params, check_mode):
        # type: (dict[str, t.Any], bool) -> None
        self._state_dir = os_path(params["state_dir"])
        self.own_run = node_lock.holding_run(self._state_dir)
        self.directory = os.path.join(self._state_dir, "transfer")
        self.unsent_dir = os.path.join(self.directory, "unsent")
        self.lock = Lock(os.path.join(self.directory, "lock"))
        self._target = params["data_nodes"]
        self.check_mode = check_mode

    def read(self, name):
        # type: (str) -> dict[str, t.Any]
        """Return a document, or {} if it is missing or unreadable."""
        return read_json(os.path.join(self.directory, name + ".json"))

    def write(self, name, document, durable=False):
        # type: (str, dict[str, t.Any], bool) -> None
        if self.check_mode:
            return
        path = os.path.join(self.directory, name + ".json")
        make_dir(os.path.dirname(path))
        write_json(path, document, durable)

    def cancel(self, seconds):
        # type: (float) -> bool
        """Request that the running job stop. Return whether it has ended within so many seconds."""
        # The request is repeated, because a job that is just starting clears it.
        return wait_until(self._request_stop, seconds)

    def _request_stop(self):
        # type: () -> bool
        """Return True if no job runs. Otherwise write the request."""
        if self.lock.is_free():
            return True
        self.write(CANCEL, {"requested": True})
        return False

    def is_cancelled(self):
        # type: () -> bool
        """Return whether the job was asked to stop, or its run has lost the node's lock."""
        if self.check_mode:
            return False
        return bool(self.read(CANCEL)) or self.has_lost_lock(self.own_run)

    def has_lost_lock(self, run_id):
        # type: (str) -> bool
        return node_lock.is_lost(self._state_dir, run_id)

    def finished(self):
        # type: () -> dict[str, t.Any]
        """Return the spans that were transferred to this target, by key. Losing the entries only costs a comparison."""
        saved = self.read(FINISHED)
        if saved.get("target") != self._target:
            return {}
        return saved.get("spans", {})

    def save_finished(self, spans):
        # type: (dict[str, t.Any]) -> None
        self.write(FINISHED, {"target": self._target, "spans": spans})

    def baseline(self, span):
        # type: (t.Any) -> Baseline
        """Return a span as it was last transferred. If it never was, the baseline is empty and has no times."""
        saved = self.read(BASELINES + span.key)
        if not saved:
            return empty_baseline(None)
        return Baseline(
            version=saved["version"],
            times=TimeRange(*saved["times"]),
            held_back=saved["held_back"],
            digests={binascii.unhexlify(name): Digest(*fields) for name, fields in saved["digests"].items()},
            deleted={binascii.unhexlify(name): last for name, last in saved["deleted"].items()},
            files=saved.get("files", {}),
        )

    def save_baseline(self, span, baseline):
        # type: (t.Any, Baseline) -> None
        # A measurement name need not be valid UTF-8.
        document = dict(baseline._asdict(), digests=_hex_keys(baseline.digests), deleted=_hex_keys(baseline.deleted))
        self.write(BASELINES + span.key, document)

    def unsent_file(self, span):
        # type: (t.Any) -> str
        return os.path.join(self.unsent_dir, span.key + ".jsonl")


def _hex_keys(by_measurement):
    # type: (dict[bytes, t.Any]) -> dict[str, t.Any]
    return {to_native(binascii.hexlify(name)): value for name, value in by_measurement.items()}

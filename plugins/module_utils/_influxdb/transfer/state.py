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
unsent/        the values that cannot be migrated
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import os

from ansible.module_utils.common.text.converters import to_native

from ..._host.job import Lock, wait_until
from ..._host.paths import os_path
from ..._host.store import make_dir, read_json, write_json
from .digests import Digest

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Baseline = collections.namedtuple("Baseline", ["version", "times", "held_back", "digests", "deleted", "files"])
"""A span as it was last transferred. deleted: by measurement, the latest copied timestamp that the source no longer has.

files: instead of digests, what was sent as files; see files.py.
"""


class State(object):
    """JSON documents by name. In check mode nothing is written."""

    def __init__(self, params, check_mode):
        # type: (Dict[str, Any], bool) -> None
        self.directory = os.path.join(os_path(params["state_dir"]), "transfer")
        self.unsent_dir = os.path.join(self.directory, "unsent")
        self.lock = Lock(os.path.join(self.directory, "lock"))
        self._target = params["data_nodes"]
        self.check_mode = check_mode

    def read(self, name):
        # type: (str) -> Dict[str, Any]
        return read_json(os.path.join(self.directory, name + ".json"))

    def write(self, name, document, durable=False):
        # type: (str, Dict[str, Any], bool) -> None
        if not self.check_mode:
            path = os.path.join(self.directory, name + ".json")
            make_dir(os.path.dirname(path))
            write_json(path, document, durable)

    def cancel(self, seconds):
        # type: (float) -> bool
        """Stop the running job soon. Return whether it has ended within that time."""
        return wait_until(self._request_stop, seconds)

    def _request_stop(self):
        # type: () -> bool
        """Return whether the job has ended. The request is repeated, because a job that is just starting clears it."""
        if self.lock.is_free():
            return True
        self.write("cancel", {"requested": True})
        return False

    def is_cancelled(self):
        # type: () -> bool
        return not self.check_mode and bool(self.read("cancel"))

    def finished(self):
        # type: () -> Dict[str, Any]
        """Return the spans that were transferred to this target, by key. Losing the entries only costs a comparison."""
        found = self.read("finished")
        return found.get("spans", {}) if found.get("target") == self._target else {}

    def save_finished(self, spans):
        # type: (Dict[str, Any]) -> None
        self.write("finished", {"target": self._target, "spans": spans})

    def baseline(self, span):
        # type: (Any) -> Baseline
        saved = self.read("sent/" + span.key)
        if not saved:
            return Baseline(None, None, 0, {}, {}, {})
        digests = {binascii.unhexlify(name): Digest(*one) for name, one in saved["digests"].items()}
        deleted = {binascii.unhexlify(name): last for name, last in saved["deleted"].items()}
        return Baseline(
            saved["version"], tuple(saved["times"]), saved["held_back"], digests, deleted, saved.get("files", {})
        )

    def save_baseline(self, span, baseline):
        # type: (Any, Baseline) -> None
        self.write(
            "sent/" + span.key,
            dict(baseline._asdict(), digests=_hex_keys(baseline.digests), deleted=_hex_keys(baseline.deleted)),
        )

    def unsent_file(self, span):
        # type: (Any) -> str
        return os.path.join(self.unsent_dir, span.key + ".jsonl")


def _hex_keys(by_measurement):
    # type: (Dict[bytes, Any]) -> Dict[str, Any]
    """A measurement name need not be valid UTF-8."""
    return {to_native(binascii.hexlify(name)): value for name, value in by_measurement.items()}

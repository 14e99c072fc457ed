# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts, names and saves the values that cannot be migrated.

Such a value was either held back for a reason on the source, or refused by the target. Every one of them is counted,
and saved as a line of JSON in a file for its span. Only the list of reasons for messages is limited.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import json
import os
import threading

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._host.store import make_dir
from ..formats import keys
from . import content, line_protocol

ACCEPT = "values-unsent"
MAX_REASONS = 20
EXAMPLE_BYTES = 200
HELD_BACK = (content.UNCARRIED, content.UNREADABLE, content.SHADOWED)
"""The reasons that follow from the source alone. Any other is an error message of the target."""


def example(value):
    # type: (line_protocol.Value) -> str
    """Return a value as one printable line for a message, with its series and its literal shortened."""
    shortened = value._replace(series=value.series[:EXAMPLE_BYTES], literal=value.literal[:EXAMPLE_BYTES])
    without_line_break = line_protocol.line(shortened)[:-1]
    return keys.printable(without_line_break.replace(b"\n", b"\\n"))


def add_reason(reasons, new):
    # type: (list[dict[str, t.Any]], dict[str, t.Any]) -> None
    """Add an entry's count to that of the same reason and place, or else append the entry if the list is not full."""
    for known in reasons:
        if all(known[key] == new[key] for key in ("database", "retention_policy", "reason")):
            known["count"] += new["count"]
            return
    if len(reasons) < MAX_REASONS:
        reasons.append(dict(new))


class Unsent(object):
    """Collects the unsent values of a span, from any thread. count: all of them. held_back: those not refused."""

    def __init__(self, place, path):
        # type: (t.Any, str) -> None
        self.count = 0
        self.held_back = 0
        self.reasons = []  # type: list[dict[str, t.Any]]
        self._place = {"database": place.database, "retention_policy": place.policy}
        self._path = path
        self._new_path = path + ".new"
        self._new_file = None  # type: t.Optional[t.IO[bytes]]
        self._lock = threading.Lock()

    def add(self, reason, values):
        # type: (str, list[line_protocol.Value]) -> None
        if not values:
            return
        with self._lock:
            self.count += len(values)
            if reason in HELD_BACK:
                self.held_back += len(values)
            add_reason(self.reasons, dict(self._place, reason=reason, count=len(values), example=example(values[0])))
            if self._new_file is None:
                make_dir(os.path.dirname(self._path))
                descriptor = os.open(self._new_path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
                self._new_file = os.fdopen(descriptor, "wb")
            for value in values:
                entry = dict(
                    self._place,
                    reason=reason,
                    time=value.time,
                    series=_encode(value.series),
                    field=_encode(value.field),
                    value=_encode(value.literal),
                )
                self._new_file.write(to_bytes(json.dumps(entry, sort_keys=True)) + b"\n")

    def save(self):
        # type: () -> None
        """Replace the span's file with the collected values, or remove it if there are none."""
        if self._new_file is not None:
            with self._new_file:
                self._new_file.flush()
                os.fsync(self._new_file.fileno())
            os.rename(self._new_path, self._path)
        elif os.path.exists(self._path):
            os.remove(self._path)


def refused(path):
    # type: (str) -> t.Iterator[line_protocol.Value]
    """Yield the saved values that the target rejected. An incomplete last line is ignored."""
    if not os.path.exists(path):
        return
    with open(path, "rb") as stream:
        for line in stream:
            if not line.endswith(b"\n"):
                continue
            entry = json.loads(to_text(line))
            if entry["reason"] not in HELD_BACK:
                yield line_protocol.Value(
                    series=_decode(entry["series"]),
                    field=_decode(entry["field"]),
                    time=entry["time"],
                    literal=_decode(entry["value"]),
                )


def _encode(data):
    # type: (bytes) -> t.Any
    """Return bytes for JSON: as text if they are valid UTF-8, and otherwise as {"base64": ...}."""
    try:
        return data.decode("utf-8")
    except UnicodeDecodeError:
        return {"base64": to_native(base64.b64encode(data))}


def _decode(saved):
    # type: (t.Any) -> bytes
    return base64.b64decode(saved["base64"]) if isinstance(saved, dict) else to_bytes(saved)

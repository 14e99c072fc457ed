# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts, names and saves the values that cannot be migrated."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import json
import os
import threading

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._host.store import make_dir
from ..formats import keys
from . import content, line_protocol

try:
    from typing import Any, Dict, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ACCEPT = "values-unsent"
MAX_REASONS = 20
EXAMPLE_BYTES = 200
HELD_BACK = (content.UNCARRIED, content.UNREADABLE, content.SHADOWED)
"""The reasons that follow from the source alone. Any other is an error message of the target."""


def example(value):
    # type: (line_protocol.Value) -> str
    shortened = value._replace(series=value.series[:EXAMPLE_BYTES], literal=value.literal[:EXAMPLE_BYTES])
    return keys.printable(line_protocol.line(shortened)[:-1].replace(b"\n", b"\\n"))


def add_reason(reasons, new):
    # type: (List[Dict[str, Any]], Dict[str, Any]) -> None
    """Merge an entry into a bounded list of reasons."""
    for known in reasons:
        if all(known[key] == new[key] for key in ("database", "retention_policy", "reason")):
            known["count"] += new["count"]
            return
    if len(reasons) < MAX_REASONS:
        reasons.append(dict(new))


class Unsent(object):
    """Collects the unsent values of a span, from any thread. save() replaces a file of JSON lines with them."""

    def __init__(self, place, path):
        # type: (Any, str) -> None
        self.count = self.held_back = 0
        self.reasons = []  # type: List[Dict[str, Any]]
        self._place = {"database": place.database, "retention_policy": place.policy}
        self._path = path
        self._file = None  # type: Any
        self._lock = threading.Lock()

    def save(self):
        # type: () -> None
        if self._file:
            with self._file:
                self._file.flush()
                os.fsync(self._file.fileno())
            os.rename(self._path + ".new", self._path)
        elif os.path.exists(self._path):
            os.remove(self._path)

    def add(self, reason, values):
        # type: (str, List[line_protocol.Value]) -> None
        if not values:
            return
        with self._lock:
            self.count += len(values)
            self.held_back += len(values) if reason in HELD_BACK else 0
            add_reason(self.reasons, dict(self._place, reason=reason, count=len(values), example=example(values[0])))
            if not self._file:
                make_dir(os.path.dirname(self._path))
                self._file = os.fdopen(os.open(self._path + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb")
            for value in values:
                names = {
                    "series": _encode(value.series),
                    "field": _encode(value.field),
                    "value": _encode(value.literal),
                }
                self._file.write(
                    to_bytes(json.dumps(dict(self._place, reason=reason, time=value.time, **names), sort_keys=True))
                    + b"\n"
                )


def refused(path):
    # type: (str) -> Iterator[line_protocol.Value]
    """Yield the saved values that the target rejected."""
    if os.path.exists(path):
        with open(path, "rb") as stream:
            for saved in (json.loads(to_text(line)) for line in stream if line.endswith(b"\n")):
                if saved["reason"] not in HELD_BACK:
                    yield line_protocol.Value(
                        _decode(saved["series"]), _decode(saved["field"]), saved["time"], _decode(saved["value"])
                    )


def _encode(data):
    # type: (bytes) -> Any
    try:
        return data.decode("utf-8")
    except UnicodeDecodeError:
        return {"base64": to_native(base64.b64encode(data))}


def _decode(saved):
    # type: (Any) -> bytes
    return base64.b64decode(saved["base64"]) if isinstance(saved, dict) else to_bytes(saved)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's journal of changes, in JSON Lines format."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fcntl
import io
import json
import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._product_names import HAPROXY, concerns

NAME = "journal.jsonl"
STATES = ["started", "ok", "failed", "skipped", "note"]
ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "run_id": {"type": "str", "required": True},
    "phase": {"type": "str", "required": True},
    "state": {"type": "str", "choices": STATES, "required": True},
    "detail": {"type": "str", "default": ""},
    "data": {"type": "dict", "default": {}},
    "former": {
        "type": "dict",
        "options": {"phase": {"type": "str", "required": True}, "detail": {"type": "str", "default": ""}},
    },
    "locked": {"type": "bool", "default": False},
    "once": {"type": "bool", "default": False},
    "write": {"type": "bool", "default": True},
}  # type: dict[str, dict[str, t.Any]]

MASK = "***"
SECRET = re.compile(r"password|secret|token", re.IGNORECASE)


def mask_secrets(data):
    # type: (t.Any) -> t.Any
    """Recursively mask the values whose keys suggest a secret."""
    if isinstance(data, dict):
        return {key: MASK if SECRET.search(str(key)) else mask_secrets(value) for key, value in data.items()}
    if isinstance(data, (list, tuple)):
        return [mask_secrets(value) for value in data]
    return data


def entry(run_id, phase, state, detail, data, now):
    # type: (str, str, str, str, dict[str, t.Any], float) -> dict[str, t.Any]
    """Return a line of the journal. Its event is started, ended or note; an ended phase has a status."""
    has_ended = state in ("ok", "failed", "skipped")
    return {
        "time": round(now, 3),
        "run_id": run_id,
        "event": "ended" if has_ended else state,
        "phase": phase,
        "status": state if has_ended else None,
        "detail": detail,
        "data": mask_secrets(data),
    }


def append(path, line):
    # type: (str, dict[str, t.Any]) -> None
    """Append one entry to the journal and flush it to disk.

    A single locked write keeps concurrent lines apart. A partial line from a crash is terminated and left in place.
    """
    text = (json.dumps(line, sort_keys=True) + "\n").encode("utf-8")
    descriptor = os.open(path, os.O_RDWR | os.O_APPEND | os.O_CREAT, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        size = os.fstat(descriptor).st_size
        if _ends_with_partial_line(descriptor, size):
            text = b"\n" + text
        _write_all_or_nothing(descriptor, path, size, text)
    finally:
        os.close(descriptor)


def read_journal(path):
    # type: (str) -> list[dict[str, t.Any]]
    """Return the journal's entries, oldest first, without partial lines. A missing journal is empty."""
    if not os.path.exists(path):
        return []
    with io.open(path, encoding="utf-8", errors="replace") as stream:
        entries = [_parse(line) for line in stream]
    return [parsed for parsed in entries if parsed]


def entries_of(state_dir, product):
    # type: (str, str) -> list[dict[str, t.Any]]
    """Return the entries that may be about a product, oldest first."""
    return [entry for entry in read_journal(os.path.join(state_dir, NAME)) if is_about(entry, product)]


def is_about(line, product):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether an entry may be about a product. Before 0.7.0, only those of an upgrade showed theirs."""
    data = line.get("data") or {}
    name = data.get("product") or data.get("change")
    if isinstance(name, dict):  # the out-of-service record of Cloudant Local's balancer has a whole change
        name = HAPROXY
    if isinstance(name, (int, float, list)):  # a playbook's own entry may hold a ticket's number here
        return True
    return concerns(name, product)


def _ends_with_partial_line(descriptor, size):
    # type: (int, int) -> bool
    if not size:
        return False
    os.lseek(descriptor, size - 1, os.SEEK_SET)
    return os.read(descriptor, 1) != b"\n"


def _write_all_or_nothing(descriptor, path, size, text):
    # type: (int, str, int, bytes) -> None
    """Append text and flush it. If only a part fits, cut the file back to size and raise FleetError."""
    if os.write(descriptor, text) != len(text):
        os.ftruncate(descriptor, size)
        raise FleetError(
            "{0} cannot be appended to".format(path), "disk space for one line", "free disk space and run again"
        )
    os.fsync(descriptor)


def _parse(line):
    # type: (str) -> dict[str, t.Any]
    """Return the entry on a line, or {} if the line is not a JSON object."""
    try:
        parsed = json.loads(line)
    except ValueError:
        return {}
    if not isinstance(parsed, dict):
        return {}
    return parsed


def last_of_change(state_dir, run_id):
    # type: (str, str) -> dict[str, t.Any]
    """Return a run's last entry about its change of the node, or {}."""
    for entry in reversed(read_journal(os.path.join(state_dir, NAME))):
        if entry.get("run_id") == run_id and entry.get("phase") not in ("stage", "health"):
            return entry
    return {}

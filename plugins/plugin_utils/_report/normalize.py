# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Normalizes a report's run, plan and nodes to the keys and types of docs/report.schema.json.

Hosts fail midway and templates turn numbers into strings. An unusable value becomes None, so that a report is always
written. A reader is a function that takes any value; record() and rows() combine readers into those of whole records.
"""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Mapping
from typing import Any

from .._records import Facts
from .sanitize import without_secrets

Reader = Callable[[Any], Any]

PHASES = ("detect", "preflight", "stage", "backup", "upgrade", "verify", "copy", "compare", "finish", "rollback")
HOOKS = ("before_node", "after_node", "on_failure", "always")
DIRECTIONS = ("upgrade", "recover", "rollback")


def direction(value: Any) -> str:
    """Read the direction, which defaults to upgrade."""
    return value if value in DIRECTIONS else "upgrade"


def text(value: Any) -> str | None:
    """Read a string, joining a list or dictionary."""
    if isinstance(value, str):
        return value or None
    if isinstance(value, (dict, list)):
        return "; ".join(texts(value)) or None
    if isinstance(value, bool):
        return "yes" if value else "no"
    if value is None:
        return None
    return str(value)


def setting(value: Any) -> str | None:
    """Format a configuration setting, given as {key, value, ...} or {from, to, value, ...}."""
    if not isinstance(value, dict):
        return text(value)
    if value.get("key"):
        line = f"{value['key']}"
    elif value.get("from"):
        line = f"{value['from']} → {value.get('to')}"
    else:
        return text(value)
    if value.get("value") is not None:
        line += f" = {_as_json(value['value'])}"
    line += _drop_reason(value)
    # A secret is recognizable only now that its name and value are in one string.
    return str(without_secrets(line))


def _drop_reason(value: Facts) -> str:
    """Format why a setting was dropped, as the end of its line."""
    notes = []
    if value.get("release"):
        notes.append(f"since {value['release']}")
    if flag(value.get("default")):
        notes.append("no effect")
    ending = f": {value['reason']}" if value.get("reason") else ""
    if notes:
        ending += f" ({'; '.join(notes)})"
    return ending


def changed_default(value: Any) -> str | None:
    """Format a changed default, given as {key, old, new, release, consequence}."""
    if not isinstance(value, dict) or not value.get("key"):
        return text(value)
    old = "no limit" if value.get("old") is None else _as_json(value["old"])
    line = f"{value['key']}: {old} → {_as_json(value.get('new'))}"
    if value.get("release"):
        line += f" since {value['release']}"
    if value.get("consequence"):
        line += f": {value['consequence']}"
    return line


def _as_json(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)


def texts(value: Any) -> list[str]:
    """Read a list of strings. A dictionary becomes "key: value" items, and any other value a list of one."""
    if isinstance(value, dict):
        return [f"{key}: {text(entry)}" for key, entry in value.items() if text(entry) is not None]
    entries = value if isinstance(value, list) else [value]
    strings = [text(entry) for entry in entries]
    return [string for string in strings if string is not None]


def number(value: Any) -> float | None:
    """Read a finite number or a numeric string."""
    if isinstance(value, bool) or not isinstance(value, (int, float, str)):
        return None
    try:
        parsed = float(value)
    except ValueError:
        return None
    return parsed if math.isfinite(parsed) else None


def integer(value: Any) -> int | None:
    """Read an integer or a numeric string."""
    parsed = number(value)
    return None if parsed is None else int(parsed)


def flag(value: Any) -> bool:
    """Read a boolean or its string form. Anything else is false."""
    if isinstance(value, str):
        return value.lower() in ("true", "yes", "on", "1")
    return value is True


def checks(value: Any) -> list[str]:
    """Read the checks that a backup passed, given as a list or a boolean."""
    if flag(value):
        return ["verified"]
    if isinstance(value, bool) or str(value).lower() in ("false", "no"):
        return []
    return texts(value)


def counts(value: Any) -> dict[str, float | str]:
    """Read a dict of counts: numbers and booleans as they are, anything else as text."""
    if not isinstance(value, dict):
        return {}
    usable: dict[str, float | str] = {}
    for key, entry in value.items():
        count = entry if isinstance(entry, (int, float)) else text(entry)
        if count is not None:
            usable[key] = count
    return usable


def record(readers: Mapping[str, Reader]) -> Reader:
    """Return a reader that produces exactly these keys, or None for empty or invalid input."""

    def read(value: Any) -> Facts | None:
        if not isinstance(value, dict) or not value:
            return None
        return {key: reader(value.get(key)) for key, reader in readers.items()}

    return read


def rows(reader: Reader) -> Reader:
    """Return a reader of a list that drops invalid items."""

    def read(value: Any) -> list[Any]:
        if not isinstance(value, list):
            return []
        entries = [reader(entry) for entry in value]
        return [entry for entry in entries if entry is not None]

    return read


# The readers of each record, by key. Their order is that of the keys in report.json.
_finding = {"id": text, "severity": text, "message": text, "remedy": text, "accepted": flag}
_fingerprint = {
    "level": text,
    "before": counts,
    "after": counts,
    "differences": texts,
    "method": text,
    "sentence": text,
    "skipped": texts,
    "notes": texts,
    "partial_accepted": flag,
    "differences_accepted": flag,
}
_service = {
    "compared": texts,
    "not_compared": texts,
    "not_checked": texts,
    "changes": rows(record({"kind": text, "text": text, "status": text})),
}
_snapshot = {"path": text, "mode": text, "bytes": integer}
_backup = {
    "kind": text,
    "path": text,
    "bytes": integer,
    "files": integer,
    "verified": checks,
    "snapshot": record(_snapshot),
}
_config = {
    "renamed": rows(setting),
    "dropped": rows(setting),
    "carried": rows(setting),
    "defaults": rows(changed_default),
    "diff": text,
}
_handback: dict[str, Reader] = {
    "package": text,
    "version": text,
    "replaces": text,
    "retired": text,
    "error": text,
    "image": text,
    "definition": text,
    "data_owner": text,
    "held": flag,
    "pins": texts,
    "owners": texts,
    "files": rows(record({"path": text, "change": text, "set": texts, "unset": texts})),
}
_swap_step = {"name": text, "started": number, "seconds": number, "status": text}
_swap = {"steps": rows(record(_swap_step)), "downtime": number, "outcome": text, "error": text, "notes": texts}
_phase = {"phase": text, "started": number, "ended": number, "status": text, "detail": text}
_outcome = {
    "status": text,
    "phase": text,
    "reason": text,
    "downtime": number,
    "downtime_at_least": flag,
    "upgrade_seconds": number,
}
_package = {"name": text, "version": text, "arch": text, "sha256": text, "size": integer}
_plan_node = {
    "name": text,
    "cluster": text,
    "from": text,
    "to": text,
    "path": text,
    "product": text,
    "role": text,
    "state": text,
    "reason": text,
    "wave": integer,
    "steps": rows(record({"name": text, "reversible": flag})),
    "one_way": flag,
    "moves": flag,
    "after": text,
    "disk_needed": integer,
    "snapshot_bytes": integer,
    "backup_id": text,
    "footprint": texts,
    "package": record(_package),
}

read_run = record(
    {
        "id": text,
        "started": number,
        "ended": number,
        "controller": text,
        "user": text,
        "collection_version": text,
        "path": text,
        "check": flag,
        "plan_only": flag,
        "unfinished": flag,
        "slice": text,
        "undoes": texts,
    }
)

read_plan = record(
    {
        "schema": text,
        "direction": direction,
        "path": text,
        "nodes": rows(record(_plan_node)),
        "waves": rows(texts),
        "findings": rows(record({"node": text, **_finding})),
        "notes": texts,
        "verdict": text,
        "verdict_reason": text,
    }
)

read_nodes = rows(
    record(
        {
            "name": text,
            "cluster": text,
            "from": text,
            "to": text,
            "outcome": record(_outcome),
            "fingerprint": record(_fingerprint),
            "upgrade_fingerprint": record(_fingerprint),
            "service": record(_service),
            "clients": record({"problems": texts, "notes": texts}),
            "scheduled_work": record({"made_up": texts, "missed": texts}),
            "backup": record(_backup),
            "rollback_package": record({"path": text, "source": text, "version": text}),
            "config": record(_config),
            "handback": record(_handback),
            "swap": record(_swap),
            "timeline": rows(record(_phase)),
            "findings": rows(record(_finding)),
        }
    )
)

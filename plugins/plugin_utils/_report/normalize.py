# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Normalizes a report's run, plan and nodes to the keys and types that records.py declares.

Hosts fail midway and templates turn numbers into strings. An unusable value becomes None, so that a report is always
written. A reader is a function that takes any value; record() and rows() combine readers into those of whole records.
"""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Mapping
from typing import Any, get_args, get_origin, get_type_hints, is_typeddict

from .._records import Facts
from .records import BackupReport, ConfigReport, Evidence, PlanEntryReport, PlanReport, RunDetails
from .sanitize import without_secrets

Reader = Callable[[Any], Any]

PHASES = (
    "detect",
    "preflight",
    "stage",
    "backup",
    "baseline",
    "upgrade",
    "restart",
    "verify",
    "copy",
    "compare",
    "finish",
    "rollback",
)
HOOKS = ("before_node", "while_stopped", "after_node", "on_failure", "always")
DIRECTIONS = ("upgrade", "recover", "rollback", "restart")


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


_READERS_BY_TYPE: dict[object, Reader] = {
    str: lambda value: text(value) or "",
    str | None: text,
    int | None: integer,
    float | None: number,
    bool: flag,
    list[str]: texts,
    dict[str, float | str]: counts,
}
# The keys whose input has another form than their type suggests.
_READERS_BY_KEY: dict[tuple[object, str], Reader] = {
    (BackupReport, "verified"): checks,
    (ConfigReport, "renamed"): rows(setting),
    (ConfigReport, "dropped"): rows(setting),
    (ConfigReport, "carried"): rows(setting),
    (ConfigReport, "defaults"): rows(changed_default),
    (PlanReport, "direction"): direction,
}


def _reader_of(declared: object) -> Reader:
    """Return the reader of a type: one of _READERS_BY_TYPE, a record, a list, or a record that may be None."""
    if declared in _READERS_BY_TYPE:
        return _READERS_BY_TYPE[declared]
    if is_typeddict(declared):
        readers = {}
        for key, value_type in get_type_hints(declared).items():
            readers[key] = _READERS_BY_KEY.get((declared, key)) or _reader_of(value_type)
        return record(readers)
    inner_reader = _reader_of(get_args(declared)[0])
    if get_origin(declared) is list:
        return rows(inner_reader)
    return inner_reader


read_plan: Callable[[object], PlanReport | None] = _reader_of(PlanReport)
read_nodes: Callable[[object], list[Evidence]] = _reader_of(list[Evidence])
_read_run = _reader_of(RunDetails)
_read_plan_entry = _reader_of(PlanEntryReport)


def read_run(value: object) -> RunDetails:
    """Read the record of a run. A missing one has every key, and no values."""
    return _read_run(value) or _read_run({"id": None})


def empty_plan_entry() -> PlanEntryReport:
    """Return the entry of a node outside the plan."""
    return _read_plan_entry({"name": None})

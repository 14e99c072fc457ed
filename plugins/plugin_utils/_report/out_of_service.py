# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words for the nodes that may be out of service. _engine/absence.py selects them."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from . import formatting as fmt
from .records import OutOfService

TITLE = "Out of service"


def hosts(entries: Iterable[OutOfService]) -> list[str]:
    return [name for entry in entries for name in entry["nodes"]]


def narrowed(entries: Iterable[OutOfService], stays: Callable[[str], bool]) -> list[OutOfService]:
    """Return the entries with only some of their nodes. Their commands stay, because they are safe to repeat."""
    kept: list[OutOfService] = []
    for entry in entries:
        if nodes := [name for name in entry["nodes"] if stays(name)]:
            kept.append({**entry, "nodes": nodes})
    return kept


def headline(entries: Iterable[OutOfService]) -> str:
    """Return the sentence with which the verdict begins."""
    return f"{fmt.hosts(hosts(entries))} may be out of service."


def lead(entry: OutOfService, is_ahead: bool = False) -> str:
    """Return the text before an entry's command. is_ahead: the run is about to take the nodes out."""
    names = fmt.hosts(entry["nodes"], fmt.MANY)
    if is_ahead:
        text = f"If this run is interrupted, {names} may stay out of service. Then retry, or run"
    elif "dbfleet.upgrade.restart " in entry["command"]:
        text = f"Unless a run is still active, finish the restart of {names}. Retry, or run"
    else:
        text = (
            f"Unless a run is still active, a retry returns {names} to service."
            " To do only that, and roll back an unfinished upgrade where possible, run"
        )
    if entry["omitted"]:
        text += f" this with your {', '.join(entry['omitted'])}"
    return f"{text}:"


def lines(entries: Iterable[OutOfService], is_ahead: bool = False) -> list[str]:
    """Return the text for the console. Each command has a line of its own."""
    result = []
    for entry in entries:
        result += [lead(entry, is_ahead), f"  {entry['command']}"]
    return result

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A parsed configuration file of influxd, as the upgrade and the rollback compare it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._influxdb.server.settings import same
from ..._toml import source_text, unwrap
from . import keys
from .keys import Place

Entry = dict[str, Any]
"""One table of a listener, such as [[udp]]."""


class Config:
    """The values of a parsed file. Names are in lower case, because influxd ignores their case."""

    def __init__(self, document: Mapping[str, Any]) -> None:
        self.values: dict[Place, Any] = {}
        """The TOML items outside the listeners, by section and key."""
        self.entries: dict[str, list[Entry]] = {}
        """The tables of each listener."""
        self.plain_listeners: set[str] = set()
        """The listeners that are written as [name] instead of [[name]]."""
        for name, value in document.items():
            self._add(name.lower(), value)

    def has(self, place: Place, value: Any) -> bool:
        """Return whether a key is set to an equivalent value, such as "1m0s" for "1m"."""
        return place in self.values and same(unwrap(value), unwrap(self.values[place]))

    def plain_value(self, place: Place) -> Any:
        """Return the Python value of a key, or None if it is not set."""
        return unwrap(self.values.get(place))

    def first_entry(self, listener: str) -> Entry:
        """Return the first table of a listener, or {} if it has none."""
        entries = self.entries.get(listener)
        if not entries:
            return {}
        return entries[0]

    def enabled_entries(self, listener: str) -> list[Entry]:
        return [entry for entry in self.entries.get(listener, ()) if unwrap(entry.get("enabled"))]

    def places(self) -> list[Place]:
        """Return the section and key of every value, also of those in the listeners' entries."""
        places = list(self.values)
        for listener, entries in self.entries.items():
            for entry in entries:
                places += [(listener, key) for key in entry]
        return places

    def _add(self, name: str, value: Any) -> None:
        if name in keys.LISTENERS:
            self._add_listener(name, value)
        elif isinstance(value, Mapping):
            self.values.update(_flatten(name, value))
        else:
            self.values["", name] = value

    def _add_listener(self, name: str, value: Any) -> None:
        tables = []
        if isinstance(value, Mapping):
            tables = [value]
            self.plain_listeners.add(name)
        elif isinstance(value, list):
            tables = list(value)
        self.entries[name] = [_with_lower_case_keys(table) for table in tables]


def _with_lower_case_keys(table: Mapping[str, Any]) -> Entry:
    return {key.lower(): value for key, value in table.items()}


def _flatten(section: str, table: Mapping[str, Any]) -> Iterator[tuple[Place, Any]]:
    """Yield the place and value of each key of a table. A nested table is a section with a dotted name."""
    for key, value in table.items():
        if isinstance(value, Mapping):
            yield from _flatten(f"{section}.{key.lower()}", value)
        elif section in keys.FREE_SECTIONS:  # the user's own names keep their case
            yield (section, key), value
        else:
            yield (section, key.lower()), value


def label(place: Place, entry_index: int | None = None) -> str:
    """Format a key for messages: "[http] auth-enabled", or "[[udp]] 1: database" in the entry with the index 0."""
    section, key = place
    if not section:
        return key
    if entry_index is None:
        return f"[{section}] {key}"
    return f"[[{section}]] {entry_index + 1}: {key}"


def plain_entries(entries: Sequence[Entry]) -> list[Entry]:
    """Return a listener's entries with Python values."""
    return [{key: unwrap(value) for key, value in entry.items()} for entry in entries]


def entry_texts(entries: Sequence[Entry]) -> list[dict[str, str]]:
    """Return a listener's entries with the TOML text of each value."""
    return [{key: source_text(value) for key, value in entry.items()} for entry in entries]

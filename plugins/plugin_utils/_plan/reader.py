# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads typed values from the planner's input and from a saved plan."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils._errors import FleetError


class Reader:
    """Reads typed values from a mapping. An invalid value raises a FleetError that names its location."""

    def __init__(self, data: Any, where: str) -> None:
        if not isinstance(data, Mapping):
            raise FleetError(f"{where} is {data!r:.80}", "a dictionary", "Correct the task or file that supplies it")
        self._data: Mapping[Any, Any] = data
        self.where = where

    def __contains__(self, key: str) -> bool:
        return key in self._data

    def has_value(self, key: str) -> bool:
        return self._data.get(key) is not None

    def text(self, key: str) -> str:
        """Read a string, by default ""."""
        value = self._data.get(key)
        if value is None:
            return ""
        if not isinstance(value, str):
            raise self.invalid(key, "a string; put it in quotes")
        return value

    def one_of(self, key: str, choices: tuple[str, ...]) -> str:
        """Read one of the choices."""
        value = self.text(key)
        if value not in choices:
            raise self.invalid(key, "one of " + ", ".join(choices))
        return value

    def number(self, key: str) -> int:
        """Read a non-negative integer or its string form, by default 0."""
        value = self._data.get(key)
        if value is None:
            return 0
        if isinstance(value, str) and value.isdecimal():
            return int(value)
        if isinstance(value, bool) or not isinstance(value, int) or value < 0:
            raise self.invalid(key, "a whole number, 0 or more")
        return value

    def integer(self, key: str) -> int:
        """Read a signed integer, by default 0."""
        value = self._data.get(key)
        if isinstance(value, int) and not isinstance(value, bool):
            return value
        return self.number(key)

    def flag(self, key: str, default: bool | None = None) -> bool:
        """Read a boolean, which is required unless it has a default."""
        value = self._data.get(key, default)
        if not isinstance(value, bool):
            raise self.invalid(key, "true or false")
        return value

    def items(self, key: str) -> list[Any]:
        """Read a list, by default empty."""
        value = self._data.get(key)
        if value is None:
            return []
        if not isinstance(value, list):
            raise self.invalid(key, "a list")
        return value

    def texts(self, key: str) -> list[str]:
        """Read a list of strings."""
        return self._texts(key, self.items(key))

    def lists_of_texts(self, key: str) -> list[list[str]]:
        """Read a list of lists of strings. A single string counts as a list of one."""
        lists = []
        for entry in self.items(key):
            entries = entry if isinstance(entry, list) else [entry]
            lists.append(self._texts(key, entries))
        return lists

    def part(self, key: str) -> Reader | None:
        """Read a dictionary; None if it is missing or empty (an empty template gives an empty string)."""
        value = self._data.get(key)
        if not value:
            return None
        return Reader(value, f"{self.where}: {key}")

    def parts(self, key: str) -> list[Reader]:
        """Read a list of dictionaries."""
        entries = self.items(key)
        return [Reader(entry, f"{self.where}: {key}, entry {number}") for number, entry in enumerate(entries, 1)]

    def invalid(self, key: str, expected: str) -> FleetError:
        """Return the error for an invalid value."""
        return FleetError(
            f"{self.where}: {key} is {self._data.get(key)!r:.80}",
            expected,
            "Correct the task or file that supplies it",
        )

    def _texts(self, key: str, entries: list[Any]) -> list[str]:
        if not all(isinstance(entry, str) for entry in entries):
            raise self.invalid(key, "strings only")
        return entries

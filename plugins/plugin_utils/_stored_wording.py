# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from the sentences of plans, reports and journals before 0.6.0 what later ones have in fields.

The texts here are those that the releases wrote. They stay as they are when a message is reworded.
"""

from __future__ import annotations

import re

_ABOUT_THE_NODE = (
    "clients-unchecked",
    "last-balancer",
    "open-files",
    "ownership-data",
    "ownership-meta",
    "ownership-wal",
    "rollback-none",
    "writes-since",
)
"""These have one subject per node. The rest of their message is a cause or an example, which changes by itself."""

_NUMBER = r"(?<![^\s(])(?<!shard )\d+(?:[.,]\d+)*"
_UNITS = (
    "byte|second|minute|min|hour|h|day|week|time"
    "|point|value|series|row|document|file|shard|database|request|write|query|queries"
    "|client|connection|session|job|task|error|alert|message"
)
_CLOCK = r"\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?"
_QUANTITIES = (
    rf"(?<![^\s(])(?:\d{{4}}-\d\d-\d\d[T ])?{_CLOCK}(?!:?\w)",
    r"\b(?:on|since|until) \d{4}-\d\d-\d\d(?!T| \d)",
    rf"{_NUMBER} of \d[\d,]*",
    rf"{_NUMBER} ?(?:%|[KMGTP]?i?B\b|m?s\b)",
    rf"{_NUMBER} (?:{_UNITS})s?\b(?: (?:is|are|has|have)\b)?",
)
_QUANTITY = re.compile("|".join(_QUANTITIES), re.IGNORECASE)
_POINTS = re.compile(r"(\d[\d,]*) points?\b")
_MORE = re.compile(r";? and (\d+) more\b")
_LOST_SHARDS = re.compile(r"\((\d+) of \d+\) are missing")
_THOUSANDS_SEPARATOR = re.compile(r"(?<=\d),(?=\d{3}\b)")
_PUNCTUATION = re.compile(r"[,;:.](?: |$)")


def points_in(message: str) -> int | None:
    """Return the number of points that a stored blocker loses, or None if it names none."""
    match = _POINTS.search(message)
    return int(match[1].replace(",", "")) if match else None


def covers(finding_id: str, earlier: str, message: str) -> bool:
    """Return whether a blocker's message names no more than a stored one.

    A message is cut into phrases at its punctuation, without quantities and times. Every phrase must have been shown.
    Of the subjects that it only counts ("and 3 more"), this sees that there are more, but not that one replaced another.
    """
    if finding_id in _ABOUT_THE_NODE:
        return True
    if _unnamed_subjects(message) > _unnamed_subjects(earlier):
        return False
    return _phrases(finding_id, message) <= _phrases(finding_id, earlier)


def _unnamed_subjects(message: str) -> int:
    counts = _MORE.findall(message) + _LOST_SHARDS.findall(message)
    return sum(int(count) for count in counts)


def _phrases(finding_id: str, message: str) -> set[str]:
    text = _MORE.sub("", message)
    text = _QUANTITY.sub("#", text)
    text = _THOUSANDS_SEPARATOR.sub("", text)  # the plans of earlier releases have none
    if finding_id == "weatherreport":  # its counts have no unit
        text = re.sub(rf"{_NUMBER}(?![\w/-])", "#", text)
    return set(_PUNCTUATION.split(text)) - {""}

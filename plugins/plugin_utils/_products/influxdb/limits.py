# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The limits that a version introduces, and that would refuse requests which work today.

A count before the upgrade cannot show that such a limit is harmless: series and tag values keep growing, and no server
records the size of its requests. The upgrade therefore turns each new limit off in the configuration, which keeps the
old behavior and costs no query. It cannot do that for a limit in the service's environment, which the finding
config-environment names.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._node.checks import finding
from ..._records import Finding
from ..._versions import Release, dotted
from . import keys
from .keys import Place

UNLIMITED = 0
LONG_STRINGS: Place = ("data", "skip-field-size-validation")
"""This limit stays on: few clients reach it, and turning it off would edit every file of 1.8.

The client tables announce it.
"""
ROW_LIMIT_OFF_SINCE: Release = (1, 2, 2)
"""From this version, max-row-limit is unlimited by default, so an upgrade need not turn it off."""


@dataclass(frozen=True)
class Limit:
    """A limit that is on by default from the first version that reads its key, up to but not including ``until``."""

    place: Place
    finding_id: str
    effect: str
    until: Release | None = None

    def is_new(self, source: Release, target: Release) -> bool:
        """Return whether an upgrade would turn the limit on."""
        introduced_in = keys.BY_PLACE[self.place].since
        is_on_by_default = self.until is None or target < self.until
        return source < introduced_in <= target and is_on_by_default


LIMITS = (
    Limit(("data", "max-series-per-database"), "series-limits", "refuse new series beyond 1,000,000"),
    Limit(("data", "max-values-per-tag"), "series-limits", "refuse new values of a tag beyond 100,000"),
    Limit(("http", "max-body-size"), "request-limits", "refuse writes larger than 25 MB"),
    Limit(("http", "max-row-limit"), "request-limits", "truncate results at 10,000 rows", until=ROW_LIMIT_OFF_SINCE),
)


def to_turn_off(source: Release, target: Release, environment: Mapping[str, str]) -> list[Limit]:
    """Return the limits that an upgrade introduces, and that the configuration file decides."""
    new_limits = [limit for limit in LIMITS if limit.is_new(source, target)]
    return [limit for limit in new_limits if not environment.get(keys.variable(limit.place))]


def is_turned_off(place: Place, value: Any) -> bool:
    """Return whether a setting turns a limit off, and so has the same effect as in a version without that limit."""
    if place == LONG_STRINGS:
        return value is True
    return value == UNLIMITED and any(limit.place == place for limit in LIMITS)


def limit_findings(turned_off: Sequence[Limit], target: Release) -> Iterator[Finding]:
    """Yield the warnings that announce the edits, one for each finding id."""
    effects_by_id: dict[str, list[str]] = {}
    for limit in turned_off:
        section, key = limit.place
        effects_by_id.setdefault(limit.finding_id, []).append(f"{limit.effect} ([{section}] {key})")
    for finding_id, effects in effects_by_id.items():
        yield finding(
            finding_id,
            "warning",
            f"By default, {dotted(target)} would {' and '.join(effects)}. The upgrade sets 0, which is unlimited, as today",
            "if configuration management writes the file, make the same edit there. To use a limit, set it after the upgrade",
        )

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and compares product versions."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from ..module_utils._errors import FleetError
from ..module_utils._release import FORM, without_rebuild

Release = tuple[int, ...]


@dataclass(frozen=True)
class Version:
    """A product version.

    InfluxDB Enterprise has two numbers: 1.2.4-c1.2.5 (1.2.4_c1.2.5 in rpm packages) is Enterprise 1.2.5, built on
    InfluxDB 1.2.4. Comparisons use the second.
    """

    base: Release
    enterprise: Release = ()
    candidate: str = ""

    @property
    def release(self) -> Release:
        """The components of the product's version."""
        return self.enterprise or self.base

    @property
    def order(self) -> tuple[Release, bool]:
        """The sort key. A release candidate comes before its release."""
        return self.release, not self.candidate

    def __str__(self) -> str:
        text = dotted(self.base) + self.candidate
        return f"{text}-c{dotted(self.enterprise)}" if self.enterprise else text


class RevisionTags(NamedTuple):
    """The revisions of the packages before and after a change, as _release.revision_tag() returns them."""

    source: str
    target: str


def dotted(numbers: Release) -> str:
    """Join version components with dots."""
    return ".".join(str(number) for number in numbers)


def parse(text: str) -> Version | None:
    """Parse a version with three or four components, or return None. 1.4 is a series, not a version."""
    match = FORM.match(without_rebuild(text).strip())
    if match is None:
        return None
    enterprise: Release = ()
    if match["enterprise"]:
        enterprise = _numbers(match["enterprise"])
    return Version(base=_numbers(match["release"]), enterprise=enterprise, candidate=match["candidate"] or "")


def release(text: str) -> Release:
    """Return a version's components, such as (1, 4, 3). Those of InfluxDB Enterprise are of its embedded InfluxDB."""
    version = parse(str(text))
    if version is None:
        raise FleetError(f"{text!r} is not a version", "a version such as 1.4.3", "correct the version")
    return version.base


def same(first: str, second: str) -> bool:
    """Return whether two versions are equal: 1.4.3-1 equals 1.4.3, and 1.2.4-c1.2.5 equals Enterprise 1.2.5."""
    first_version = parse(first)
    second_version = parse(second)
    if first_version is None or second_version is None:
        return first == second
    return first_version.release == second_version.release and first_version.candidate == second_version.candidate


def is_ahead(installed: str, target: str) -> bool:
    """Return whether an installed version is later than a target, within the same major version."""
    own = parse(installed)
    wanted = parse(target)
    if own is None or wanted is None:
        return False
    if wanted.enterprise and not own.enterprise:  # the numbers are those of two products
        return False
    return own.release[0] == wanted.release[0] and own.release > wanted.release


def is_later(version: str, other: str) -> bool:
    """Return whether a version is later than another. One that cannot be parsed is, unless both are the same text."""
    parsed = parse(version)
    parsed_other = parse(other)
    if parsed is None or parsed_other is None:
        return version != other
    if parsed.release == parsed_other.release:
        return not same(version, other) and bool(parsed_other.candidate)
    return parsed.release > parsed_other.release


def revisions_of(change_id: str) -> RevisionTags:
    """Return the revision tags in the id PATH-VERSION_TAG-VERSION_TAG. They are empty for a change of version."""
    _path, *versions = change_id.split("-")
    tags = [version.partition("_")[2] for version in versions]
    source = tags[-2] if len(tags) > 1 else ""
    target = tags[-1] if tags else ""
    return RevisionTags(source, target)


def _numbers(text: str) -> Release:
    return tuple(int(part) for part in text.split("."))

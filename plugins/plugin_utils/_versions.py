# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses and compares product versions."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..module_utils._errors import FleetError
from ..module_utils._release import FORM

Release = tuple[int, ...]


@dataclass(frozen=True)
class Version:
    """A product version.

    InfluxDB Enterprise has two numbers: 1.2.4-c1.2.5 (1.2.4_c1.2.5 in rpm packages) is Enterprise 1.2.5, built on InfluxDB 1.2.4.
    Comparisons use the second.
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


def dotted(numbers: Release) -> str:
    """Join version components with dots."""
    return ".".join(map(str, numbers))


def parse(text: str) -> Version | None:
    """Parse a version with three or four components, or return None. 1.4 is a series, not a version."""
    match = FORM.match(text.strip())
    if match is None:
        return None
    enterprise = match["enterprise"]
    return Version(_numbers(match["release"]), _numbers(enterprise) if enterprise else (), match["candidate"] or "")


def release(text: str) -> Release:
    """Return a version's components, such as (1, 4, 3). For InfluxDB Enterprise, return those of the embedded InfluxDB."""
    version = parse(str(text))
    if version is None:
        raise FleetError(f"{text!r} is not a version", "a version such as 1.4.3", "correct the version")
    return version.base


def same(first: str, second: str) -> bool:
    """Return whether two versions are equal: 1.4.3-1 equals 1.4.3, and 1.2.4-c1.2.5 equals Enterprise 1.2.5."""
    one, other = parse(first), parse(second)
    if one is None or other is None:
        return first == second
    return (one.release, one.candidate) == (other.release, other.candidate)


def revision_tag(package_version: str) -> str:
    """Return what distinguishes the packages of one version, as part of a directory name: 1+deb12u4 for 2.6.12-1+deb12u4."""
    text = package_version.rpartition(":")[2]
    match = FORM.match(text)
    rest = text[max(match.end(name) for name in ("release", "candidate", "enterprise")) :] if match else text
    return re.sub(r"[^A-Za-z0-9+]+", ".", rest).strip(".") or "0"


def revisions_of(change_id: str) -> tuple[str, str]:
    """Return the revision tags in the id PATH-VERSION_TAG-VERSION_TAG. They are empty for a change of version."""
    source, target = ["", "", *change_id.split("-")[1:]][-2:]
    return source.partition("_")[2], target.partition("_")[2]


def _numbers(text: str) -> Release:
    return tuple(map(int, text.split(".")))

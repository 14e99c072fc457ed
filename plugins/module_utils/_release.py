# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Normalizes version strings from packages, servers and users."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

_NUMBER = "(?:0|[1-9][0-9]{0,5})"
_THREE_NUMBERS = _NUMBER + r"(?:\." + _NUMBER + "){2}"
_FOUR_NUMBERS = r"[01](?:\." + _NUMBER + "){3}"  # only Cloudant Local
_CANDIDATE = "(?:alpha|beta|rc|pre|dev|nightly)[.-]?[0-9]*|n[0-9]{8,12}"
"""Pre-releases: release candidates and nightly builds, such as 1.9.0~n201912030800."""

# The parts of a version, in their order. All but the release are optional.
_EPOCH = "(?:" + _NUMBER + ":)?"
_RELEASE = "(?P<release>" + _FOUR_NUMBERS + "|" + _THREE_NUMBERS + ")"
_REBUILD = r"(?:(?:\." + _NUMBER + "){1,2}(?=-[0-9]|~))?"  # Apache's of CouchDB 3.2.1: 3.2.1.1-1.el8, 3.2.1.1~bookworm
_PRE_RELEASE = "(?:[-~._]?(?P<candidate>" + _CANDIDATE + "))?"
_ENTERPRISE = "(?:[-_]c(?P<enterprise>" + _THREE_NUMBERS + "))?"  # 1.2.4-c1.2.5
_REPACKED = r"(?:\+[a-z][0-9a-z.]*)?"  # 1.1.1+dfsg1
_REVISION = "(?:-[0-9][0-9A-Za-z.+~_^]*)?"  # 1.4.3-1, 2.4.22-3.el9_5.1, 1.6.4-1+deb10u1
_DISTRIBUTION = "(?:~(?!" + _CANDIDATE + ")[a-z]+)?"  # 3.4.3~bookworm

FORM = re.compile(
    "v?" + _EPOCH + _RELEASE + _REBUILD + _PRE_RELEASE + _ENTERPRISE + _REPACKED + _REVISION + _DISTRIBUTION + r"\Z"
)
_BARE_REBUILD = re.compile(r"(3\.[0-9]+\.[0-9]+)(?:\.[0-9]+){1,2}\Z")


def without_rebuild(text):
    # type: (str) -> str
    """Return 3.5.2 for 3.5.2.1, Apache's name for a rebuild of CouchDB 3.5.2. Other text is returned unchanged."""
    match = _BARE_REBUILD.match(text.strip())
    return match.group(1) if match else text


def canonical(text):
    # type: (str) -> str
    """Return the upstream version. Text that is not a version is returned unchanged.

    1.3.9-1 is 1.3.9, Debian's 1.6.7~rc0-1+b13 is 1.6.7rc0, 1.2.4_c1.2.5-1 of InfluxDB Enterprise is 1.2.4-c1.2.5.
    """
    match = FORM.match(text.strip())
    if not match:
        return text
    version = match.group("release")
    if match.group("candidate"):
        version += match.group("candidate")
    if match.group("enterprise"):
        version += "-c" + match.group("enterprise")
    return version


def number(text):
    # type: (str) -> str
    """Return the product's version.

    InfluxDB Enterprise and Cluster have two, and use the second: 1.2.5 for 1.2.4-c1.2.5.
    """
    match = FORM.match(text.strip())
    if match and match.group("enterprise"):
        return match.group("enterprise")
    return canonical(text)


def revision_tag(package_version):
    # type: (str) -> str
    """Return what distinguishes the packages of one version, in a form that can be part of a directory name.

    That is 1+deb12u4 for 2.6.12-1+deb12u4, and 0 for a package without a revision.
    """
    without_epoch = package_version.rpartition(":")[2]
    revision = without_epoch
    match = FORM.match(without_epoch)
    if match:
        version_end = max(match.end(group) for group in ("release", "candidate", "enterprise"))
        revision = without_epoch[version_end:]
    tag = re.sub(r"[^A-Za-z0-9+]+", ".", revision).strip(".")
    return tag or "0"


def is_open_cluster(text):
    # type: (str) -> bool
    """Return whether a version is one of InfluxDB Cluster."""
    # Unlike Enterprise, it pairs InfluxDB 1.8 or later with a version of its own below 1.8: 1.8.11-c1.2.0.
    return bool(re.match(r"1\.(?:[89]|[1-9][0-9])\..*-c1\.[0-7]\.", canonical(text)))

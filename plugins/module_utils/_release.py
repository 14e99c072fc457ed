# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Normalizes version strings from packages, servers and users."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

_NUMBER = "(?:0|[1-9][0-9]{0,5})"
# Pre-releases: release candidates and nightly builds, such as 1.9.0~n201912030800.
_CANDIDATE = "(?:alpha|beta|rc|pre|dev|nightly)[.-]?[0-9]*|n[0-9]{8,12}"
FORM = re.compile(
    "v?(?:" + _NUMBER + ":)?"  # the package epoch
    r"(?P<release>[01](?:\."
    + _NUMBER
    + "){3}|"
    + _NUMBER
    + r"(?:\."
    + _NUMBER
    + "){2})"  # Cloudant Local has four parts
    r"(?:(?:\."
    + _NUMBER
    + "){1,2}(?=-[0-9]|~))?"  # Apache's rebuilds of CouchDB 3.2.1: 3.2.1.1-1.el8, 3.2.1.1~bookworm
    "(?:[-~._]?(?P<candidate>" + _CANDIDATE + "))?"
    "(?:[-_]c(?P<enterprise>" + _NUMBER + r"(?:\." + _NUMBER + "){2}))?"
    r"(?:\+[a-z][0-9a-z.]*)?"  # repacked sources: 1.1.1+dfsg1
    "(?:-[0-9][0-9A-Za-z.+~_^]*)?"  # the package revision: 1.4.3-1, 2.4.22-3.el9_5.1, 1.6.4-1+deb10u1
    "(?:~(?!" + _CANDIDATE + r")[a-z]+)?\Z"  # the distribution: 3.4.3~bookworm
)


def canonical(text):
    # type: (str) -> str
    """Return the upstream version. Text that is not a version is returned unchanged.

    1.3.9-1 is 1.3.9, Debian's 1.6.7~rc0-1+b13 is 1.6.7rc0, 1.2.4_c1.2.5-1 of InfluxDB Enterprise is 1.2.4-c1.2.5.
    """
    found = FORM.match(text.strip())
    if not found:
        return text
    enterprise = found.group("enterprise")
    return found.group("release") + (found.group("candidate") or "") + ("-c" + enterprise if enterprise else "")


def number(text):
    # type: (str) -> str
    """Return the product's version. InfluxDB Enterprise and Cluster have two, and use the second: 1.2.5 for 1.2.4-c1.2.5."""
    found = FORM.match(text.strip())
    return (found.group("enterprise") if found else None) or canonical(text)


def is_open_cluster(text):
    # type: (str) -> bool
    """Return whether this is InfluxDB Cluster, which unlike Enterprise pairs low versions with 1.8 or later (1.8.11-c1.2.0)."""
    return bool(re.match(r"1\.(?:[89]|[1-9][0-9])\..*-c1\.[0-7]\.", canonical(text)))

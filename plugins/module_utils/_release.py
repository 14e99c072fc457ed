# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The number of a release, as packages, servers and people write it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

_NUMBER = "(?:0|[1-9][0-9]{0,5})"
# Before a release: candidates, and the vendor's nightly builds, such as 1.9.0~n201912030800.
_CANDIDATE = "(?:alpha|beta|rc|pre|dev|nightly)[.-]?[0-9]*|n[0-9]{8,12}"
FORM = re.compile(
    "v?(?:" + _NUMBER + ":)?"  # an epoch of the packager says nothing about the program
    "(?P<release>" + _NUMBER + r"(?:\." + _NUMBER + "){2,3})"
    "(?:[-~._]?(?P<candidate>" + _CANDIDATE + "))?"
    "(?:[-_]c(?P<enterprise>" + _NUMBER + r"(?:\." + _NUMBER + "){2}))?"
    r"(?:\+[a-z][0-9a-z.]*)?"  # sources that the packager changed: 1.1.1+dfsg1
    "(?:-[0-9][0-9A-Za-z.+~]*)?"  # the packager's iteration: 1.4.3-1, 1.4.3-1.el7, 1.6.4-1+deb10u1
    "(?:~(?!" + _CANDIDATE + r")[a-z]+)?\Z"  # the distribution it is for: 3.4.3~bookworm
)


def canonical(text):
    # type: (str) -> str
    """Return a release without what only the packager adds; what is no release stays as it is.

    1.3.9-1 is 1.3.9, Debian's 1.6.7~rc0-1+b13 is 1.6.7rc0, 1.2.4_c1.2.5-1 of InfluxDB Enterprise is 1.2.4-c1.2.5.
    """
    found = FORM.match(text.strip())
    if not found:
        return text
    enterprise = found.group("enterprise")
    return found.group("release") + (found.group("candidate") or "") + ("-c" + enterprise if enterprise else "")


def number(text):
    # type: (str) -> str
    """Return what names a release: of the two numbers of InfluxDB Enterprise and InfluxDB Cluster the second, 1.2.5 of 1.2.4-c1.2.5."""
    found = FORM.match(text.strip())
    return (found.group("enterprise") if found else None) or canonical(text)


def is_open_cluster(text):
    # type: (str) -> bool
    """Tell InfluxDB Cluster from InfluxDB Enterprise: it builds low version numbers on InfluxDB 1.8 or later (1.8.11-c1.2.0)."""
    return bool(re.match(r"1\.(?:[89]|[1-9][0-9])\..*-c1\.[0-7]\.", canonical(text)))

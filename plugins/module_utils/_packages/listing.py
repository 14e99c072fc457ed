# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a package manager answers about its repositories, which includes why it could not read them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_native

from .._host.command import TIMED_OUT, Result  # noqa: F401 (Result is read by type comments)
from .._host.urls import mask_urls

MAX_QUOTE = 600
"""How many characters of a tool's output an error quotes."""

Listing = collections.namedtuple("Listing", ["versions", "error", "has_failed"])
"""The versions of a package, newest first. error: the quoted error output, which may be harmless, or ""."""


def error_of(tool, result):
    # type: (str, Result) -> str
    """Quote a tool's errors on one line, without the secrets in URLs. Return "" if it succeeded without any."""
    if result.rc == TIMED_OUT:
        outcome = "was stopped for lack of progress"
    elif result.rc:
        outcome = "failed with exit code {0}".format(result.rc)
    elif result.err.strip():  # dnf succeeds although it has skipped a repository
        outcome = "reported"
    else:
        return ""
    words = result.err.split() or result.out.split()
    quote = mask_urls(" ".join(words))
    if len(quote) > MAX_QUOTE:  # dnf begins with the cause, and yum ends with it
        half = MAX_QUOTE // 2
        quote = quote[:half] + " ... " + quote[-half:]
    return "{0} {1}: {2}".format(tool, outcome, to_native(quote) or "no message")

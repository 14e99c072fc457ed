# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells what an operator typed or clicked from what a program sends, and will send again."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from . import routes

RECURRING_COUNT = 3
RECURRING_SECONDS = 600
"""So many requests, spread over so many seconds, are a program's and not an operator's."""
INTERACTIVE = ("InfluxDBShell", "influx", "Chrome", "Edge", "Firefox", "Safari")
"""The vendor's shells, and the browsers in which operators open the web interface of 2.x."""
SETUP_STATEMENTS = ("ALTER ", "CREATE ", "DROP ", "GRANT", "REVOKE", "SET ")
"""A script sends many of these at once, and no dashboard repeats them."""


def recurs(use):
    # type: (t.Mapping[str, t.Any]) -> bool
    """Return whether the times of the requests show that a program sends them."""
    if use["count"] < RECURRING_COUNT or use["last"] is None:
        return False
    return bool(use["last"] - use["first"] >= RECURRING_SECONDS)


def is_manual(use):
    # type: (t.Mapping[str, t.Any]) -> bool
    """Return whether an operator sent the requests from a shell or a browser. A job can run the shell too."""
    program, _slash, _version = use["program"].partition("/")
    if program not in INTERACTIVE or use["writes"]:
        return False
    is_administration = use["endpoint"] in routes.STATEMENTS and use["endpoint"] != routes.SELECT_INTO
    return is_administration or not recurs(use)


def may_return(use):
    # type: (t.Mapping[str, t.Any]) -> bool
    """Return whether more such requests may come without an operator."""
    # A counter has no times, so its queries can be those of a job or of an open dashboard.
    if use["last"] is None and use["endpoint"] in (routes.QUERY, routes.FLUX):
        return True
    is_setup = use["endpoint"].startswith(SETUP_STATEMENTS)
    if is_setup and not recurs(use):
        return False
    return not is_manual(use)

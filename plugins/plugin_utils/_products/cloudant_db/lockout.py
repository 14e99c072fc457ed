# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From 3.4, CouchDB locks a user out for an address that sent repeated wrong passwords, whichever client sent them."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._clients.usage import client_name, listing, span
from ....module_utils._couchdb.api.transport import LOCKOUT, LOCKOUT_REMEDY
from ....module_utils._couchdb.observe.clients import WRONG_PASSWORD
from ..._node.checks import finding
from ..._records import Facts, Finding, Result
from ..._versions import release
from .configuration import setting

SINCE, THRESHOLD, LIFETIME_MS = (3, 4), 5, 300_000
QUIET = 10
"""The least seconds without a failure after which a client counts as corrected."""


def is_lockout(message: str) -> bool:
    return LOCKOUT in message


def with_lockout_named(findings: Sequence[Finding]) -> list[Finding]:
    """Replace the findings that a lockout caused by one, because their own remedies would not help."""
    locked = [one for one in findings if is_lockout(one["message"])]
    named = [finding("api-locked", "error", one["message"], LOCKOUT_REMEDY) for one in locked[:1]]
    return named + [one for one in findings if one not in locked]


def locks(files: Sequence[Facts], version: str) -> bool:
    """Return whether a version enforces the lockout with these ini files."""
    return release(version) >= SINCE and (setting(files, "chttpd_auth_lockout", "mode") or "enforce") == "enforce"


def failed_login_findings(
    usage: Facts, files: Sequence[Facts], source: str, target: str, run: Result, is_proxied: bool
) -> list[Finding]:
    """Return a blocker if wrong passwords keep coming and would lock out a working client, or else a warning.

    run is the collection's own use. CouchDB counts by the connection's address, so the clients of a load balancer share their failures.
    """
    failing = [use for use in usage["uses"] if use["refusal"] == WRONG_PASSWORD and _reaches_threshold(use, files)]
    if not failing or not locks(files, target):
        return []
    current = [use for use in failing if usage["time"] - use["last"] <= max(QUIET, 2 * (use["pause"] or 0))]
    locked = [
        client_name(one)
        for one in (run, *usage["uses"])
        for use in current
        if not one["refusal"] and one["user"] == use["user"]
        if one["address"] == use["address"] or (is_proxied and one is not run)
    ]
    senders = listing(
        f"{use['user']} from {use['address']} ({span(usage['time'] - use['last'])} ago)" for use in failing
    )
    message = f"The log shows repeated wrong passwords for {senders}. If they continue, CouchDB {target} locks out"
    remedy = "correct or stop the client that sends them, or set [chttpd_auth_lockout] mode = off"
    if locked and not locks(files, source):
        remedy += ", or add logins-locked to fleet_accept"
        return [finding("logins-locked", "blocker", f"{message} {listing(locked)}", remedy)]
    return [finding("logins-failing", "warning", f"{message} every client of that user at that address", remedy)]


def _reaches_threshold(use: Facts, files: Sequence[Facts]) -> bool:
    def number(key: str, default: int) -> int:
        value = setting(files, "chttpd_auth_lockout", key) or ""
        return int(value) if value.isdecimal() else default

    threshold, lifetime = number("threshold", THRESHOLD), number("max_lifetime", LIFETIME_MS) / 1000
    mean = (use["last"] - use["first"]) / max(1, use["count"] - 1)
    return bool(use["count"] >= threshold and min(mean, use["pause"] or mean) * (threshold - 1) <= lifetime)

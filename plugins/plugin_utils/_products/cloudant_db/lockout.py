# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes and predicts CouchDB's lockout after repeated wrong passwords.

From 3.4, CouchDB counts failed logins by user and client address. Past a threshold it refuses that user at that
address, even with the right password. One misconfigured client can so lock out working ones, and this run.

An upgrade is blocked if it introduces the lockout, the failures are frequent enough and still go on, and a working
client shares their user and address. Frequent failures without the rest are a warning. Only the logins that the node's
log shows are seen.
"""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._clients.usage import client_name, listing, span
from ....module_utils._couchdb.api.transport import LOCKED, LOCKOUT_REMEDY
from ....module_utils._couchdb.observe.clients import FILTERED, WRONG_PASSWORD
from ....module_utils._evidence import not_checked
from ....module_utils._version_rules.couchdb import LOGIN_LOCKOUT
from ..._node.checks import finding
from ..._records import Facts, Finding, Result
from ..._records.node import Usage
from ..._versions import release
from .configuration import setting

DEFAULT_THRESHOLD = 5
DEFAULT_LIFETIME_MS = 300_000
"""CouchDB counts failures for this long, from the first one."""
QUIET_SECONDS = 10
"""The least time without a failure after which a client counts as corrected."""


def is_lockout(message: str) -> bool:
    """Return whether an error message reports a lockout."""
    return LOCKED in message


def with_lockout_named(findings: Sequence[Finding]) -> list[Finding]:
    """Return the findings with one api-locked in place of all that a lockout caused, whose remedies would not help."""
    caused_by_lockout = [problem for problem in findings if is_lockout(problem["message"])]
    others = [problem for problem in findings if not is_lockout(problem["message"])]
    if not caused_by_lockout:
        return others
    return [finding("api-locked", "error", caused_by_lockout[0]["message"], LOCKOUT_REMEDY), *others]


def locks(files: Sequence[Facts], version: str) -> bool:
    """Return whether a version enforces the lockout with these ini files."""
    if not LOGIN_LOCKOUT.applies_to(release(version)):
        return False
    mode = setting(files, "chttpd_auth_lockout", "mode") or "enforce"
    return mode == "enforce"


def failed_login_findings(
    usage: Usage, files: Sequence[Facts], source: str, target: str, run: Result, is_proxied: bool
) -> list[Finding]:
    """Return a finding if clients send enough wrong passwords for the target to lock their user out.

    usage lists the uses that the log shows (module_utils/_clients/usage.py), and run is the collection's own use.
    is_proxied says whether clients connect through a load balancer.
    """
    failing = [use for use in usage["uses"] if use["refusal"] == WRONG_PASSWORD and _reaches_threshold(use, files)]
    if not failing or not locks(files, target):
        return []
    ongoing = [use for use in failing if _is_ongoing(use, usage["time"])]
    locked_out = []
    for client in (run, *usage["uses"]):
        # CouchDB counts by the connection's address, so the clients of a load balancer share their failures.
        # The run connects directly.
        shares_every_address = is_proxied and client is not run
        if _is_locked_out(client, ongoing, shares_every_address):
            locked_out.append(client_name(client))
    senders = listing(_describe_sender(use, usage["time"]) for use in failing)
    message = f"The log shows repeated wrong passwords for {senders}. If they continue, CouchDB {target} locks out"
    remedy = "correct or stop the client that sends them, or set [chttpd_auth_lockout] mode = off"
    if locked_out and not locks(files, source):
        remedy += ", or add logins-locked to fleet_accept"
        return [finding("logins-locked", "blocker", f"{message} {listing(locked_out)}", remedy, subjects=locked_out)]
    return [finding("logins-failing", "warning", f"{message} every client of that user at that address", remedy)]


def failed_login_gaps(usage: Usage, files: Sequence[Facts], source: str, target: str) -> list[Finding]:
    """Return a note if the change introduces the lockout, and the log may lack failed logins."""
    if locks(files, source) or not locks(files, target):
        return []
    gaps = set(usage["gaps"])
    if setting(files, "log", "level") in ("warn", "warning"):  # the level of a failed login
        gaps.discard(FILTERED)
    if not gaps:
        return []
    question = f"whether clients send wrong passwords, for which CouchDB {target} locks their user out"
    return [not_checked(question, "the log is unreadable or incomplete")]


def _reaches_threshold(use: Facts, files: Sequence[Facts]) -> bool:
    """Return whether failures are numerous and frequent enough to reach the threshold before CouchDB forgets them."""
    threshold = _lockout_number(files, "threshold", DEFAULT_THRESHOLD)
    lifetime_seconds = _lockout_number(files, "max_lifetime", DEFAULT_LIFETIME_MS) / 1000
    interval = (use["last"] - use["first"]) / max(1, use["count"] - 1)
    if use["pause"]:  # the longest recent pause, which is below the mean if the failures have become more frequent
        interval = min(interval, use["pause"])
    seconds_to_threshold = interval * (threshold - 1)
    return bool(use["count"] >= threshold and seconds_to_threshold <= lifetime_seconds)


def _lockout_number(files: Sequence[Facts], key: str, default: int) -> int:
    value = setting(files, "chttpd_auth_lockout", key) or ""
    return int(value) if value.isdecimal() else default


def _is_ongoing(failure: Facts, now: float) -> bool:
    """Return whether a failing client has been quiet too briefly to count as corrected."""
    longest_pause = failure["pause"] or 0
    return now - failure["last"] <= max(QUIET_SECONDS, 2 * longest_pause)


def _is_locked_out(client: Facts, failures: Sequence[Facts], shares_every_address: bool) -> bool:
    """Return whether a client works now, and has the user and the address of a failing one."""
    if client["refusal"]:
        return False
    for failure in failures:
        shares_address = shares_every_address or client["address"] == failure["address"]
        if client["user"] == failure["user"] and shares_address:
            return True
    return False


def _describe_sender(failure: Facts, now: float) -> str:
    return f"{failure['user']} from {failure['address']} ({span(now - failure['last'])} ago)"

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From 3.4, CouchDB locks a user out for an address that sent repeated wrong passwords, whichever client sent them."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.transport import LOCKOUT, LOCKOUT_REMEDY
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, some
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, Finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import release

from .configuration import setting

SINCE, THRESHOLD = (3, 4), 5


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


def failed_login_findings(log: str, user: str, version: str) -> list[Finding]:
    """Return a finding if the log shows a client that could lock the run out. It may have been corrected since."""
    failures = Counter(re.findall(rf"Authentication failed for user {re.escape(user)} from (\S+)", log))
    if not (addresses := sorted(address for address, count in failures.items() if count >= THRESHOLD)):
        return []
    message = (
        f"The log shows repeated wrong passwords for {user} from {some(addresses)}. If they continue, CouchDB {version} locks"
        " that user out there, and a run that connects from the same address fails"
    )
    remedy = "correct or stop that client, or run as an administrator that no other client uses"
    return [finding("logins-failing", "warning", message, remedy)]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds data that arrives intact in the new cluster, but grants different access there.

Three things are blockers: a new cluster that allows more than the old one, password hashes that it cannot check, and
permissions of Cloudant Local that CouchDB ignores. They are checked in preflight, and again in the verdict. A finished
database counts only if it is pending again.

old and new are results of couchdb_info, which sees one node of each cluster. No user's login is tried: the hashes are
judged by their formats. Narrower access is not reported here, because the settings that cause it have their finding.
"""

from __future__ import annotations

from ....module_utils._couchdb.api.names import USERS
from ....module_utils._couchdb.api.users import rejection
from ....module_utils._errors import name_list
from ....module_utils._evidence import not_checked
from ....module_utils._service import rule
from ....module_utils._text import plural
from ..._node.checks import finding
from ..._records import Facts, Finding
from .checks import api_release, findings_naming, settings_of

AUTHENTICATION_DB = "chttpd_auth/authentication_db"


def access_findings(batch: Facts, old: Facts, new: Facts) -> list[Finding]:
    """Return the blockers about access to the batch's pending and unfinished databases."""
    entries = batch["state"]["databases"]
    unfinished = [name for name in batch["databases"] if not entries[name].get("finished")]
    active = {*batch["pending"], *unfinished}
    if not active:
        return []
    findings = _wider_access_findings(old.get("service", {}), new.get("service", {}))
    findings += findings_naming(
        "password-hashes",
        "blocker",
        _locked_out_users(active, old, new),
        "The new cluster cannot check the passwords of",
        "change the new cluster's version or settings, or add password-hashes to fleet_accept and reset these passwords there",
    )
    findings += findings_naming(
        "security-cloudant",
        "blocker",
        _databases_with_ignored_permissions(active, old, new),
        "CouchDB ignores Cloudant's permissions in _security, and treats a database without members as public",
        "add members and admins to these security objects, then add security-cloudant to fleet_accept",
    )
    return findings


def _wider_access_findings(old_service: Facts, new_service: Facts) -> list[Finding]:
    """Return blockers for what the new cluster allows and the old one does not, given "service" of couchdb_info."""
    wider = []
    for difference in rule.differences(dict(old_service), dict(new_service)):
        if not rule.finding_id(difference).startswith("access-"):
            continue
        if difference.name == new_service["user"]:  # the inventory names this administrator of the new cluster
            continue
        wider.append(difference)
    blockers = rule.blockers(wider)
    return [
        finding(blocker["id"], "blocker", blocker["message"], blocker["remedy"], subjects=blocker["subjects"])
        for blocker in blockers
    ]


def _locked_out_users(databases: set[str], old: Facts, new: Facts) -> list[str]:
    """Describe the users who could not log in to the new cluster, if their database is among these."""
    old_database = settings_of(old).get(AUTHENTICATION_DB, USERS)
    new_database = settings_of(new).get(AUTHENTICATION_DB, old_database)
    if old_database not in databases or not old["hash_formats"]:
        return []
    if new_database != old_database:
        return [f"all users in {old_database} ([chttpd_auth] authentication_db is {new_database} there)"]
    locked_out = []
    for hash_format in old["hash_formats"]:
        if reason := rejection(hash_format, api_release(new), dict(settings_of(new))):
            users = plural(hash_format["users"], "user")
            locked_out.append(f"{users} such as {name_list(hash_format['first'])} ({reason})")
    return locked_out


def _databases_with_ignored_permissions(databases: set[str], old: Facts, new: Facts) -> list[str]:
    """Return the databases that rely on Cloudant's permissions, if they move from Cloudant Local to CouchDB."""
    if old["product"] != "cloudant" or new["product"] != "couchdb":
        return []
    return [name for name in sorted(databases) if old["details"].get(name, {}).get("cloudant_security")]


def access_gaps(old: Facts, new: Facts) -> list[Finding]:
    """Return a note on anonymous requests that the old cluster refuses, and the new one neither refuses nor allows."""
    old_outcomes = old.get("service", {}).get("anonymous", {})
    new_outcomes = new.get("service", {}).get("anonymous", {})
    refused = [request for request, outcome in old_outcomes.items() if outcome == rule.REFUSED]
    unanswered = sorted(request for request in refused if request not in new_outcomes)
    if not unanswered or not new["settings"]:  # without settings, settings-unchecked blocks
        return []
    question = "whether the new cluster refuses requests without credentials"
    return [not_checked(question, f"it answers {name_list(unanswered)} with another error")]

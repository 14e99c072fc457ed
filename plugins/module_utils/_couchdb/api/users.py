# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The authentication database: the formats of its password hashes, and its built-in design document."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.couchdb import NEW_HASHES
from .api import url_path
from .database_api import DatabaseApi  # noqa: F401
from .names import AUTH_DESIGN

SHOWN = 3
"""Users that are named for each hash format."""
PREFIX = "org.couchdb.user:"
"""How the id of a user's document begins."""
CHANGED_BY_REHASH = ("password_scheme", "pbkdf2_prf", "iterations", "derived_key", "password_sha", "_rev")
"""The members of a user's document that change when a login upgrades the hash. The salt is not among them."""

HashFormat = collections.namedtuple("HashFormat", ["scheme", "prf", "iterations"])


def _hash_format(user):
    # type: (dict[str, t.Any]) -> HashFormat
    """Return the format of a user's hash, with CouchDB's defaults for what the document does not state."""
    return HashFormat(
        scheme=user.get("password_scheme", "simple"),
        prf=user.get("pbkdf2_prf", "sha"),
        iterations=user.get("iterations", 10000),
    )


def is_rehashed(before, after):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether a login upgraded a user's hash, and nothing else changed."""
    # An upgrade keeps the salt, whereas a new password gets a new one.
    if _without_hash(before) != _without_hash(after):
        return False
    if "salt" not in before or "derived_key" not in after:
        return False
    if _hash_format(before) != _hash_format(after):
        return True
    return ("pbkdf2_prf" in before) != ("pbkdf2_prf" in after)


def _without_hash(user):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    return {key: value for key, value in user.items() if key not in CHANGED_BY_REHASH}


def hash_formats(client, database):
    # type: (DatabaseApi, str) -> list[dict[str, t.Any]]
    """Return each password hash format in use, with the number of its users and the first names."""
    entries = {}  # type: dict[str, dict[str, t.Any]]
    for row in client.rows(url_path(database, "_all_docs") + "?include_docs=true"):
        user = row.get("doc") or {}
        if "derived_key" not in user and "password_sha" not in user:
            continue
        hash_format = _hash_format(user)
        key = repr(hash_format)  # its values can be any JSON, which need not be hashable or sortable
        if key not in entries:
            entries[key] = dict(hash_format._asdict(), users=0, first=[])
        entry = entries[key]
        entry["users"] += 1
        if len(entry["first"]) < SHOWN:
            entry["first"].append(row["id"].partition(":")[2])
    return [entries[key] for key in sorted(entries)]


def rejection(entry, version, settings):
    # type: (dict[str, t.Any], tuple[int, ...], dict[str, str]) -> str
    """Return why a server cannot check the passwords of an entry of hash_formats(), or "".

    The rules are those of CouchDB's couch_httpd_auth:authenticate.
    """
    scheme = entry["scheme"]
    iterations = entry["iterations"]
    if scheme == "simple":
        return ""
    if scheme not in ("pbkdf2", "simple+pbkdf2"):
        return u"the scheme {0} is unknown".format(scheme)
    if (scheme, entry["prf"]) != ("pbkdf2", "sha") and not NEW_HASHES.applies_to(version):
        return u"{0} with {1} needs CouchDB 3.4".format(scheme, entry["prf"])
    minimum = settings.get("chttpd_auth/min_iterations", "")
    maximum = settings.get("chttpd_auth/max_iterations", "")
    are_numbers = isinstance(iterations, int) and minimum.isdigit() and maximum.isdigit()
    if are_numbers and not int(minimum) <= iterations <= int(maximum):
        return "{0} iterations are outside [chttpd_auth] min_iterations to max_iterations".format(iterations)
    return ""


def resolve_auth_conflict(source, target, source_database, database):
    # type: (DatabaseApi, DatabaseApi, str, str) -> bool
    """Resolve the conflict that replication causes in _design/_auth, and return whether there was one.

    The target keeps its own validation function and gets whatever else was added in the source, such as views.
    """
    winner = _auth_design_with_conflicts(target, database)
    if not winner.get("_conflicts"):
        return False
    revisions = [winner["_rev"]] + winner["_conflicts"]
    own_revision = _targets_own_revision(revisions, source, source_database)
    own_design = target.request("GET", url_path(database, "_design", "_auth") + "?rev=" + own_revision)
    source_design = source.document(source_database, AUTH_DESIGN) or {}
    merged = dict(own_design)
    for key, value in source_design.items():
        if not key.startswith(("_", "validate_doc_update")):
            merged[key] = value
    if merged != own_design:
        target.write(database, [merged])
    other_revisions = [revision for revision in revisions if revision != own_revision]
    target.write(database, [{"_id": AUTH_DESIGN, "_rev": revision, "_deleted": True} for revision in other_revisions])

    def differing_members():
        # type: () -> list[str]
        stored = _auth_design_with_conflicts(target, database)
        return [key for key in set(stored) | set(merged) if key != "_rev" and stored.get(key) != merged.get(key)]

    if target.read_back(differing_members):
        problem = "{0} does not return the merged {1} without conflicts".format(target.address(database), AUTH_DESIGN)
        raise FleetError(problem, remedy="run again", reason="server")
    return True


def _auth_design_with_conflicts(client, database):
    # type: (DatabaseApi, str) -> dict[str, t.Any]
    """Return the winning revision of _design/_auth, with _conflicts if there are any. Return {} if it is missing."""
    return client.documents(database, [AUTH_DESIGN], "conflicts").get(AUTH_DESIGN) or {}


def _targets_own_revision(revisions, source, source_database):
    # type: (list[str], DatabaseApi, str) -> str
    """Return the first revision of _design/_auth that the source does not know. If it knows all, return the first."""
    for revision in revisions:
        if source.unknown(source_database, {AUTH_DESIGN: [revision]}):
            return revision
    return revisions[0]

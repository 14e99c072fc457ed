# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The authentication database: the formats of its password hashes, and its built-in design document."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError
from .api import url_path
from .names import AUTH_DESIGN

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SHOWN = 3
NEW_HASHES = (3, 4)
"""The version that added pbkdf2_prf and the scheme simple+pbkdf2."""
PREFIX = "org.couchdb.user:"
HASH = ("password_scheme", "pbkdf2_prf", "iterations", "derived_key", "password_sha")


def _format(user):
    # type: (Dict[str, Any]) -> Tuple[Any, ...]
    return user.get("password_scheme", "simple"), user.get("pbkdf2_prf", "sha"), user.get("iterations", 10000)


def is_rehashed(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Return whether a login upgraded a user's hash, and nothing else changed. That keeps the salt; a new password gets a new one."""
    if _without_hash(before) != _without_hash(after):
        return False
    if "salt" not in before or "derived_key" not in after:
        return False
    return _format(before) != _format(after) or ("pbkdf2_prf" in before) != ("pbkdf2_prf" in after)


def _without_hash(user):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return {key: value for key, value in user.items() if key not in HASH + ("_rev",)}


def hash_formats(client, database):
    # type: (Any, str) -> List[Dict[str, Any]]
    """Return each password hash format in use, with the number of its users and the first names."""
    found = {}  # type: Dict[str, Dict[str, Any]]
    for row in client.rows(url_path(database, "_all_docs") + "?include_docs=true"):
        user = row.get("doc") or {}
        if "derived_key" in user or "password_sha" in user:
            values = _format(user)
            entry = found.setdefault(
                repr(values), dict(zip(("scheme", "prf", "iterations"), values), users=0, first=[])
            )
            entry["users"] += 1
            entry["first"] = (entry["first"] + [row["id"].partition(":")[2]])[:SHOWN]
    return [found[key] for key in sorted(found)]


def rejection(entry, version, settings):
    # type: (Dict[str, Any], Tuple[int, ...], Dict[str, str]) -> str
    """Return why a server cannot check passwords of this hash format, or "" (couch_httpd_auth:authenticate)."""
    scheme, iterations = entry["scheme"], entry["iterations"]
    if scheme == "simple":
        return ""
    if scheme not in ("pbkdf2", "simple+pbkdf2"):
        return u"the scheme {0} is unknown".format(scheme)
    if version < NEW_HASHES and (scheme, entry["prf"]) != ("pbkdf2", "sha"):
        return u"{0} with {1} needs CouchDB 3.4".format(scheme, entry["prf"])
    low, high = (settings.get("chttpd_auth/" + key, "") for key in ("min_iterations", "max_iterations"))
    if isinstance(iterations, int) and low.isdigit() and high.isdigit() and not int(low) <= iterations <= int(high):
        return "{0} iterations are outside [chttpd_auth] min_iterations to max_iterations".format(iterations)
    return ""


def resolve_auth_conflict(source, target, source_database, database):
    # type: (Any, Any, str, str) -> bool
    """Resolve the conflict that replication causes in _design/_auth, and return whether there was one.

    The target keeps its own validation function and gets whatever else was added in the source, such as views.
    """
    winner = target.documents(database, [AUTH_DESIGN], "conflicts").get(AUTH_DESIGN) or {}
    if not winner.get("_conflicts"):
        return False
    revisions = [winner["_rev"]] + winner["_conflicts"]
    own = next((rev for rev in revisions if source.unknown(source_database, {AUTH_DESIGN: [rev]})), revisions[0])
    kept = target.request("GET", url_path(database, "_design", "_auth") + "?rev=" + own)
    copied = source.document(source_database, AUTH_DESIGN) or {}
    merged = dict(
        kept, **{key: value for key, value in copied.items() if not key.startswith(("_", "validate_doc_update"))}
    )
    if merged != kept:
        target.write(database, [merged])
    target.write(database, [{"_id": AUTH_DESIGN, "_rev": rev, "_deleted": True} for rev in revisions if rev != own])

    def differing_members():
        # type: () -> List[str]
        stored = target.documents(database, [AUTH_DESIGN], "conflicts").get(AUTH_DESIGN) or {}
        return [key for key in set(stored) | set(merged) if key != "_rev" and stored.get(key) != merged.get(key)]

    if target.read_back(differing_members):
        problem = "{0} does not return the merged {1} without conflicts".format(target.address(database), AUTH_DESIGN)
        raise FleetError(problem, remedy="run again", reason="server")
    return True

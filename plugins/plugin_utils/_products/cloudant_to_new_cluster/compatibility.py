# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what the new cluster cannot take over from the old one, and the settings in which they differ.

A database that cannot be partitioned alike on both sides is an error. What would be left behind is a blocker: _local
documents that cannot be listed, the _security of _users, and search indexes without their service. Settings are not
migrated, so a difference is a warning. It is a blocker if a feature that the operator has turned on is off in the new
cluster, and so is a cluster that does not expose its settings.

old and new are results of couchdb_info, which sees one node of each cluster, and only the settings that applications
notice. Databases are checked only while they are pending. Whether their views and functions give the same results is
left to the comparison.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils._couchdb.api.names import USERS
from ....module_utils._couchdb.compare.view_digest import SERVICES, hashed
from ....module_utils._couchdb.config.known_defaults import UPGRADE_HASH
from ....module_utils._couchdb.observe.settings import ENGINE
from ....module_utils._evidence import unknown
from ....module_utils._version_rules.couchdb import PARTITIONS
from ..._node.checks import finding
from ..._records import Facts, Finding
from .checks import api_release, findings_naming, settings_of
from .sessions import differing_secrets, is_about_sessions

DEFAULT_SECURITY = {"admins": {"roles": ["_admin"]}, "members": {"roles": ["_admin"]}}
"""The _security that CouchDB 3 gives a new database."""
USERS_SECURITY_EDITABLE = "couchdb/users_db_security_editable"
FEATURES = ("chttpd/enable_cors", "chttpd/allow_jsonp", "couch_peruser/enable")
"""These are off by default, and their clients stop working without them."""
NOT_LISTED = (
    USERS_SECURITY_EDITABLE,
    ENGINE,
    UPGRADE_HASH,
    "couchdb/max_document_size",
    "couchdb/database_dir",
    "cluster/n",
)
"""Settings that have their own finding, or that applications do not notice."""


def database_findings(pending: Sequence[str], old: Facts, new: Facts) -> Iterator[Finding]:
    """Yield the findings about what the new cluster cannot take over from these databases."""
    marks = {name: old["details"][name]["mark"] for name in pending}
    yield from findings_naming(
        "partitioning-differs",
        "error",
        [name for name, mark in marks.items() if _partitioning_differs(name, mark, new)],
        "Partitioned in only one of the clusters",
        "delete these databases in the new cluster, which must run CouchDB 3; they cannot be converted",
    )
    if any(mark["local"] is None for mark in marks.values()):
        yield finding(
            "local-documents-unlisted",
            "blocker",
            "The old cluster cannot list _local documents, so they are not migrated",
            "copy those that applications need by their ids, and add local-documents-unlisted to fleet_accept",
            subjects=[],
        )
    if USERS in marks and _cannot_take_users_security(marks[USERS], new):
        yield finding(
            "users-security",
            "blocker",
            "_users/_security differs and the new cluster does not allow changing it."
            " Users can lose access to their own documents, and roles the right to manage users",
            "set [couchdb] users_db_security_editable = true on the new nodes, or add users-security to fleet_accept",
            subjects=[],
        )
    if old["hash_formats"] and pending and settings_of(new).get(UPGRADE_HASH) == "true":
        yield finding(
            "password-upgrade",
            "warning",
            "With [chttpd_auth] upgrade_hash_on_auth, a login to the new cluster can rewrite the user's document."
            " A later change to that user in the old cluster then becomes a conflict",
            "set upgrade_hash_on_auth = false on the new nodes until the migration has finished",
        )


def _partitioning_differs(name: str, source_mark: Facts, new: Facts) -> bool:
    """Return whether a database exists with other partitioning in the new cluster, or cannot be created alike."""
    is_partitioned = source_mark["properties"]["partitioned"]
    if name in new["details"]:
        return is_partitioned != new["details"][name]["mark"]["properties"]["partitioned"]
    return is_partitioned and not PARTITIONS.applies_to(api_release(new))


def _cannot_take_users_security(source_mark: Facts, new: Facts) -> bool:
    """Return whether _users/_security is read-only in the new cluster, and differs from the old one's."""
    if settings_of(new).get(USERS_SECURITY_EDITABLE) != "false":
        return False
    if USERS in new["details"]:
        target_security = new["details"][USERS]["mark"]["security"]
    else:
        target_security = hashed(DEFAULT_SECURITY)
    return source_mark["security"] != target_security


def search_findings(databases: Sequence[str], old: Facts, new: Facts) -> Iterator[Finding]:
    """Yield a finding for each search service that the databases use: a blocker if only the old cluster has it."""
    for feature, service in SERVICES.items():
        names = [name for name in databases if feature in old["details"][name].get("search", ())]
        old_has_feature = _has_feature(old, feature)
        if old_has_feature and not _has_feature(new, feature):
            message = f"The new cluster does not list the feature {feature}, which search indexes need in"
            remedy = f"set up {service} on the new nodes, or add features-lost and views-differ to fleet_accept"
            yield from findings_naming("features-lost", "blocker", names, message, remedy, kind=feature)
            continue
        if old_has_feature:
            remedy = "the comparison builds their indexes, so allow for that time"
        else:
            remedy = f"set up {service} if they are needed"
        yield from findings_naming("search-used", "warning", names, f"Design documents use {service} in", remedy)


def _has_feature(info: Facts, feature: str) -> bool:
    if feature in info.get("features", ()):
        return True
    # Cloudant always has Clouseau, and does not list it.
    return info["product"] == "cloudant" and feature == "search"


def settings_findings(old: Facts, new: Facts) -> Iterator[Finding]:
    """Yield the findings about the document limit, the JavaScript engine and the other settings."""
    if new["max_document_size"] < old["max_document_size"]:
        yield finding(
            "document-size",
            "warning",
            f"The document limit is {new['max_document_size']:,} bytes in the new cluster and {old['max_document_size']:,} in the old one",
            "raise [couchdb] max_document_size in the new cluster if documents can be larger",
        )
    if not old["settings"] or not new["settings"]:
        side = "new" if old["settings"] else "old"
        yield unknown(
            "settings-unchecked",
            "whether the new cluster grants the same access and accepts the same logins",
            f"the {side} cluster does not expose its configuration",
            "compare administrators, authentication, CORS, size limits and query servers by hand, then add settings-unchecked to"
            " fleet_accept",
            subjects=[side],
        )
        return
    old_engine = old["settings"][ENGINE]
    new_engine = new["settings"][ENGINE]
    if old_engine != new_engine:
        yield finding(
            "query-engine-differs",
            "warning",
            f"The JavaScript engine changes from {old_engine} to {new_engine}",
            "test show, list and rewrite functions; the comparison runs the others",
        )
    turned_off = [name for name in FEATURES if _is_on(old, name) and not _is_on(new, name)]
    yield from findings_naming(
        "settings-missing",
        "blocker",
        [_label(name) for name in turned_off],
        "Turned on in the old cluster, and off in the new one",
        "set them on every new node, or add settings-missing to fleet_accept if no client needs them",
    )
    if differences := _setting_differences(old, new):
        yield finding(
            "settings-differ",
            "warning",
            f"Settings that applications notice differ (old -> new): {'; '.join(differences)}",
            "set those that applications depend on in the new cluster; settings are not migrated",
        )


def _is_on(info: Facts, name: str) -> bool:
    return settings_of(info).get(name) == "true"


def _setting_differences(old: Facts, new: Facts) -> list[str]:
    """Describe the settings that differ, except those with a finding of their own."""
    names = set(old["settings"])
    # Additional administrators have their own finding.
    names.update(name for name in new["settings"] if not name.startswith("admins/"))
    differences = []
    for name in sorted(names.difference(NOT_LISTED)):
        old_value = old["settings"].get(name)
        new_value = new["settings"].get(name)
        if old_value != new_value:
            differences.append(f"{_label(name)}: {old_value or 'unset'} -> {new_value or 'unset'}")
    for name in differing_secrets(old, new):
        if name in new["settings"] and not is_about_sessions(name):
            differences.append(f"{_label(name)}: set -> set to another value")
    return differences


def _label(name: str) -> str:
    """Return SECTION/KEY as [SECTION] KEY."""
    return "[" + name.replace("/", "] ", 1)

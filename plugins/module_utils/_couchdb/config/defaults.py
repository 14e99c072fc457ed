# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The defaults of a CouchDB version, from its own default.ini, where most of them are comments."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from . import ini

try:
    from typing import Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Name = Tuple[str, str]
except ImportError:  # Python 2.7 on the node has no typing
    pass

COMMENTED = re.compile(r"^;(?=\[[^\]]+\]\s*$|[\w.:-]+ *=)", re.MULTILINE)
"""Prose and examples have a space after the semicolon."""
EXAMPLE = re.compile(r"^; +(?=[\w.:-]+ *=)", re.MULTILINE)
LISTED_LATE = {
    "couchdb": ("delete_after_rename",),
    "mem3": ("replicate_purges",),
    "purge": ("index_lag_warn_seconds", "max_document_id_number", "max_revisions_number"),
    "view_updater": ("queue_item_cap", "queue_memory_cap"),
}
"""Keys that CouchDB 2.3 already reads, and that only a later default.ini lists."""
FORMER_SECTIONS = {"chttpd": ("httpd", "couch_httpd_auth"), "chttpd_auth": ("couch_httpd_auth",)}
"""Where the keys of a section were before 3.2, and where later versions still look for them."""
UNDOCUMENTED = (
    ((3, 4), ("jwt_auth", "required_claims"), "", "exp"),
    ((3, 4), ("chttpd_auth_lockout", "mode"), "off", "enforce"),
)
"""Changes that the files do not show, because the older one has only an example or lacks the key: version, name, before and after."""
REFUSING = {
    (
        "[chttpd_auth_lockout] mode",
        "enforce",
    ): "after five failed logins, the user gets 403 at that address for five minutes",
    (
        "[jwt_auth] required_claims",
        "exp",
    ): "tokens without exp are rejected; CouchDB ignores an empty value, so set sig to accept them",
    ("[chttpd] admin_only_all_dbs", "true"): "only administrators can list databases",
    ("[couchdb] default_security", "admin_only"): "only administrators can use a new database",
    ("[couchdb] users_db_security_editable", "false"): "_users/_security cannot be changed",
}
LIMIT = re.compile(r"\[(couchdb|c?httpd|purge)\] max_\w*(size|length|number)")


def effects(old, new):
    # type: (Dict[str, str], Dict[str, str]) -> Dict[str, str]
    """Return which requests the new defaults refuse, by a setting's label."""
    found = {name: REFUSING[name, value] for name, value in new.items() if (name, value) in REFUSING}
    lowered = [name for name, value in new.items() if LIMIT.match(name) and _limit(value) < _limit(old.get(name, ""))]
    return dict(found, **dict.fromkeys(lowered, "larger requests are rejected"))


def _limit(value):
    # type: (str) -> float
    return float(value if value.isdigit() else "inf")


def applying(text, version, settings):
    # type: (str, Tuple[int, ...], Dict[Name, str]) -> Dict[Name, str]
    """Return the defaults of a version, given its default.ini, without those that have no effect with these settings."""
    found = {name: value for name, value in documented(text).items() if value is not None}
    found.update((name, before if version < since else after) for since, name, before, after in UNDOCUMENTED)
    has_jwt = "jwt_authentication_handler" in settings.get(("chttpd", "authentication_handlers"), "")
    return {
        name: value
        for name, value in found.items()
        if (has_jwt or name[0] != "jwt_auth") and (name in settings or lookup(settings, name) is None)
    }


def documented(text):
    # type: (str) -> Dict[Name, Optional[str]]
    """Return each key that a default.ini lists, with None if it lists several values."""
    found = {}  # type: Dict[Name, Optional[str]]
    for written, line in zip(ini.scan(text), ini.scan(COMMENTED.sub("", text), ";")):
        if line.key and line.section and not written.key:
            name = (line.section, line.key)
            found[name] = line.value if found.get(name, line.value) == line.value else None
    # A commented header does not apply to the active lines below it. CouchDB ignores an empty value.
    for line in ini.scan(text):
        if line.key and (line.value or (line.section, line.key) not in found):
            found[line.section, line.key] = line.value
    return found


def supported(text):
    # type: (str) -> Set[Name]
    """Return the keys that a version reads, given its default.ini. An example shows a key, although not its default."""
    late = {(section, key) for section, keys in LISTED_LATE.items() for key in keys}
    return late | set(documented(EXAMPLE.sub(";", text))) if text else set()


def spellings(name):
    # type: (Name) -> List[Name]
    """Return the names under which a setting counts, in order of precedence."""
    return [name] + [(section, name[1]) for section in FORMER_SECTIONS.get(name[0], ())]


def lookup(settings, name):
    # type: (Dict[Name, str], Name) -> Optional[str]
    return next((settings[one] for one in spellings(name) if one in settings), None)

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two results of read_metadata(). Anything removed or changed is a difference; anything added is not."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible.module_utils.common.text.converters import to_native

from ..api.metadata import masked_destinations

try:
    from typing import Any, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PRIVILEGES = {"NO PRIVILEGES": (), "ALL PRIVILEGES": ("READ", "WRITE")}
"""What the entries of SHOW GRANTS other than READ and WRITE stand for."""


def metadata_differences(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    """Return a sentence for each database, policy, continuous query, subscription, user or privilege that is gone or changed."""
    was, now = _flat(before), _flat(after)
    found = []
    for label in sorted(was):
        if label not in now:
            found.append(u"{0} is gone".format(label))
        else:
            found.extend(_changes(label, was[label], now[label]))
    return [to_native(sentence) for sentence in found]


def metadata_additions(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    """Return the names of new objects, and the privileges that existing users have gained."""
    found = sorted(set(_flat(after)) - set(_flat(before)))
    users = {user["name"]: user for user in before["users"]}
    for user in after["users"]:
        was = users.get(user["name"], user)
        if user["admin"] and not was["admin"]:
            found.append(u'Admin privilege of user "{0}"'.format(user["name"]))
        for database, privilege in sorted(_privileges(user["grants"]) - _privileges(was["grants"])):
            found.append(u'{0} privilege of user "{1}" on database "{2}"'.format(privilege, user["name"], database))
    return [to_native(label) for label in found]


def _privileges(grants):
    # type: (Dict[str, str]) -> Set[Tuple[str, str]]
    return {(database, one) for database, grant in grants.items() for one in PRIVILEGES.get(grant, (grant,))}


def _changes(label, was, now):
    # type: (str, Dict[str, Any], Dict[str, Any]) -> List[str]
    return [
        u"{0}: {1} was {2}, is {3}".format(label, key, _shown(was[key]), _shown(now[key]))
        for key in sorted(was)
        if not _preserved(key, was[key], now.get(key))
    ]


def _preserved(key, was, now):
    # type: (str, Any, Any) -> bool
    """A property that one of the two versions does not report (None) cannot differ."""
    if was is None or now is None:
        return True
    if key == "grants":
        return _privileges(was) <= _privileges(now)
    if key == "admin":
        return bool(now or not was)
    # Go before 1.7 prints a zero duration as "0".
    return bool(was == now or (key == "duration" and {was, now} == {"0", "0s"}))


def _shown(value):
    # type: (Any) -> str
    return json.dumps(value, ensure_ascii=False, sort_keys=True)


def _flat(metadata):
    # type: (Dict[str, Any]) -> Dict[str, Dict[str, Any]]
    """Return the properties of each object by its display name."""
    objects = {}  # type: Dict[str, Dict[str, Any]]
    for database in metadata["databases"]:
        name = database["name"]
        objects[u'Database "{0}"'.format(name)] = {}
        for kind, items in (
            (u"Retention policy", database["retention_policies"]),
            (u"Continuous query", database["continuous_queries"]),
            (u"Subscription", database["subscriptions"]),
        ):
            for item in items:
                path = u" of policy ".join(u'"{0}"'.format(item[key]) for key in ("name", "policy") if key in item)
                objects[u'{0} {1} of database "{2}"'.format(kind, path, name)] = _properties(item)
    for user in metadata["users"]:
        objects[u'User "{0}"'.format(user["name"])] = _properties(user)
    return objects


def _properties(item):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    found = {key: item[key] for key in item if key not in ("name", "policy")}
    if "destinations" in found:
        # The fingerprints of earlier releases have the whole URLs.
        found["destinations"] = masked_destinations(found["destinations"])
    return found

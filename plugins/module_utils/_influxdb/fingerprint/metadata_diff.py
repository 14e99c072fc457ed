# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two results of read_metadata().

Databases, retention policies, continuous queries, subscriptions and users are matched by name. One that is gone, or has
another property, is a difference. A new one is only an addition, and so is a privilege that a user has gained.

A property that either version does not report is not compared. Neither are passwords, which the API does not expose.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark
from ..api.metadata import masked_destinations

PRIVILEGES = {"NO PRIVILEGES": (), "ALL PRIVILEGES": ("READ", "WRITE")}
"""What the entries of SHOW GRANTS other than READ and WRITE stand for."""


def metadata_differences(before, after):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[Remark]
    """Return a remark for each object that is gone, and for each property that has changed."""
    old_objects = _objects(before)
    new_objects = _objects(after)
    remarks = []
    for label in sorted(old_objects):
        if label in new_objects:
            remarks.extend(_changes(label, old_objects[label], new_objects[label]))
        else:
            remarks.append(Remark(u"{0} is gone".format(label), [u"gone|{0}".format(label)]))
    return [Remark(to_native(sentence), subjects) for sentence, subjects in remarks]


def metadata_additions(before, after):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the names of new objects, and the privileges that existing users have gained."""
    labels = sorted(set(_objects(after)) - set(_objects(before)))
    old_users = {user["name"]: user for user in before["users"]}
    for user in after["users"]:
        name = user["name"]
        if name not in old_users:
            continue
        if user["admin"] and not old_users[name]["admin"]:
            labels.append(u'Admin privilege of user "{0}"'.format(name))
        gained = _privileges(user["grants"]) - _privileges(old_users[name]["grants"])
        for database, privilege in sorted(gained):
            labels.append(u'{0} privilege of user "{1}" on database "{2}"'.format(privilege, name, database))
    return [to_native(label) for label in labels]


def _privileges(grants):
    # type: (dict[str, str]) -> set[tuple[str, str]]
    """Return a user's grants as pairs of a database and READ or WRITE."""
    pairs = set()
    for database, grant in grants.items():
        for privilege in PRIVILEGES.get(grant, (grant,)):
            pairs.add((database, privilege))
    return pairs


def _changes(label, old, new):
    # type: (str, dict[str, t.Any], dict[str, t.Any]) -> list[Remark]
    """Return a remark for each property of one object that is not preserved."""
    remarks = []
    for key in sorted(old):
        if not _is_preserved(key, old[key], new.get(key)):
            sentence = u"{0}: {1} was {2}, is {3}".format(label, key, _shown(old[key]), _shown(new[key]))
            remarks.append(Remark(sentence, [u"changed|{0}|{1}|{2}".format(label, key, _shown(new[key]))]))
    return remarks


def _is_preserved(key, old, new):
    # type: (str, t.Any, t.Any) -> bool
    # None: that version does not report the property.
    if old is None or new is None:
        return True
    if key == "grants":
        return _privileges(old) <= _privileges(new)
    if key == "admin":
        is_demoted = old and not new
        return not is_demoted
    if old == new:
        return True
    # Go before 1.7 prints a zero duration as "0".
    return key == "duration" and {old, new} == {"0", "0s"}


def _shown(value):
    # type: (t.Any) -> str
    return json.dumps(value, ensure_ascii=False, sort_keys=True)


def _objects(metadata):
    # type: (dict[str, t.Any]) -> dict[str, dict[str, t.Any]]
    """Return the properties of each object by its label in messages."""
    objects = {}  # type: dict[str, dict[str, t.Any]]
    for database in metadata["databases"]:
        objects[u'Database "{0}"'.format(database["name"])] = {}
        for kind, entries in (
            (u"Retention policy", database["retention_policies"]),
            (u"Continuous query", database["continuous_queries"]),
            (u"Subscription", database["subscriptions"]),
        ):
            for entry in entries:
                name = u'"{0}"'.format(entry["name"])
                if "policy" in entry:
                    name += u' of policy "{0}"'.format(entry["policy"])
                label = u'{0} {1} of database "{2}"'.format(kind, name, database["name"])
                objects[label] = _properties(entry)
    for user in metadata["users"]:
        objects[u'User "{0}"'.format(user["name"])] = _properties(user)
    return objects


def _properties(entry):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return an entry of the metadata without the keys that identify it."""
    properties = {key: value for key, value in entry.items() if key not in ("name", "policy")}
    if "destinations" in properties:
        # The fingerprints of earlier releases have the whole URLs.
        properties["destinations"] = masked_destinations(properties["destinations"])
    return properties

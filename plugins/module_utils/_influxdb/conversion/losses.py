# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names what a rollback from InfluxDB 2 to 1.x undoes.

What both versions can express is compared between 2.x as it is and 1.x as it will be. Every other object of 2.x is compared with
the metadata that the conversion wrote.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError, problem_of
from ..._host.paths import os_path, path_text
from ..formats import meta_file
from ..snapshot import snapshot
from ..v2 import metastore, store
from ..verify import catalog

try:
    from typing import Any, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FIRST_BOLT = "converted.bolt"
"""In the backup directory: the metadata that 2.x began with."""
ACCOUNTS = (store.USERS, store.PASSWORDS, store.MEMBERSHIPS)
NAMED = (store.ORGANIZATIONS, store.BUCKETS)
PARTS = ("The ", "Membership", "Dashboard cell")
"""Beginnings of the names of what belongs to another object."""


def first_store(backup_dir, only):
    # type: (str, Tuple[bytes, ...]) -> Optional[store.Store]
    """Release 0.2.0 saved it only in the capture of the first start."""
    paths = [os.path.join(backup_dir, FIRST_BOLT), catalog.copies_in(snapshot.Snapshot(backup_dir, 1).activity)["bolt"]]
    return next((store.Store(path, only=only) for path in paths if os.path.isfile(path)), None)


def of_rollback(record, dirs, backup_dir, discards):
    # type: (Dict[str, Any], Dict[str, str], str, bool) -> Dict[str, List[str]]
    """Return lost, and regain_access: those among them that let someone in again. discards: nothing is carried back."""
    found, meta_db = store.Store(dirs["bolt"]), _meta_db_of_1x(record, backup_dir)
    returned = meta_db if discards else metastore.carried_back(meta_db, found.meta_db(), record["buckets"])
    first, users = first_store(backup_dir, ACCOUNTS + NAMED), set(meta_file.password_hashes(meta_db))
    changes = [(name, False) for name in _created(found, dirs["sqlite"], set(record["objects"]))]
    changes += sorted(_reverted(found, dict(metastore.portable_v1(returned)), record["buckets"]))
    if first:
        changes += [(name, False) for name in _edited(first, found)]
        changes += _accounts(first, found, users)
    else:
        names = [one["name"] for _key, one in found.each(store.USERS) if one["name"] in users]
        changes += [(catalog.PASSWORD.format(name) + ", if it was changed", True) for name in names]
    return {"lost": [name for name, _admits in changes], "regain_access": [name for name, admits in changes if admits]}


def subscriptions_of_1x(record, backup_dir):
    # type: (Dict[str, Any], str) -> List[str]
    """Return the names of the subscriptions that return with 1.x. Their destinations can hold passwords."""
    names = []
    for database in meta_file.parse_metastore(_meta_db_of_1x(record, backup_dir))["databases"]:
        for policy in database["retention_policies"]:
            for subscription in policy["subscriptions"]:
                names.append('"{0}" on "{1}"."{2}"'.format(subscription["name"], database["name"], policy["name"]))
    return names


def _meta_db_of_1x(record, backup_dir):
    # type: (Dict[str, Any], str) -> bytes
    """Return the content of the meta.db on which 1.x would start. Raises FleetError if it is damaged."""
    path = os.path.join(os_path(record["old"]["meta"]), "meta.db")
    try:
        content = meta_file.content_of(path)
        meta_file.parse_metastore(content, path_text(path))
    except FleetError as error:
        copy = os.path.join(snapshot.Snapshot(backup_dir, 1).dirs["meta"], "meta.db")
        raise FleetError(problem_of(error), remedy="replace it by {0}, with its owner".format(path_text(copy)))
    return content


def _created(found, sqlite_path, known):
    # type: (store.Store, str, Set[str]) -> List[str]
    """A renamed object is among them, and so is the primary bucket once it has data."""
    names = set(store.table_items(store.tables(sqlite_path)))
    names.update(name for name, _digest in found.opaque_items())
    for bucket, kind in list(store.LISTED.items()) + list(store.OTHER_RECORDS.items()):
        names.update(store.name_of(kind, key, record) for key, record in found.each(bucket))
    created = {name for name in names - known if not name.startswith(PARTS)}
    policies = found.policies()
    for key, record in found.each(store.BUCKETS):
        if record["name"] == metastore.PRIMARY_BUCKET and policies.get(key, {}).get("shard_groups"):
            created.add(store.name_of("Bucket", key, record))
    return sorted(created)


def _reverted(found, later, buckets):
    # type: (store.Store, Dict[str, Any], Dict[str, List[str]]) -> Iterator[Tuple[str, bool]]
    """Yield what 1.x will define differently, and whether that widens access. Only privileges on converted buckets count."""
    now = dict(metastore.portable_v2(found))
    now.update(metastore.logins(found, [(bucket, names[0]) for bucket, names in buckets.items()]))
    for name, value in later.items():
        if now.get(name) == value:
            continue
        if _is(metastore.LOGIN, name):
            yield name, _admits_more(value, now.get(name))
        elif _is(metastore.BOUNDS, name):
            policy = metastore.POLICY.format(*value)
            has_expired = later[policy][0] and value[3] + later[policy][0] < time.time() * 1e9
            if policy in now and not has_expired:
                yield name + ", which returns with its data", False
        elif name in now:
            yield name, False
        elif _is(metastore.POLICY, name):
            yield name + ", which returns with its data", False


def _is(template, name):
    # type: (str, str) -> bool
    return name.startswith(template.partition("{")[0])


def _admits_more(later, now):
    # type: (Any, Any) -> bool
    return not now or now[0] != later[0] or any(set(one).difference(other) for one, other in zip(later[1:], now[1:]))


def _edited(first, found):
    # type: (store.Store, store.Store) -> Iterator[str]
    """Yield the objects that were edited, apart from their retention and their name."""
    for bucket in NAMED:
        for key, then in first.each(bucket):
            now = found.record(bucket, key)
            if (
                now.get("name") == then["name"]
                and len({store.digest(dict(one, retentionPeriod=0)) for one in (then, now)}) > 1
            ):
                yield store.name_of(store.LISTED[bucket], key, then)


def _accounts(first, found, users):
    # type: (store.Store, store.Store, Set[str]) -> Iterator[Tuple[str, bool]]
    """Yield the changes to the primary user, and whether its name is among the users of 1.x."""
    for key, then in first.each(store.USERS):
        name, now = then["name"], found.record(store.USERS, key)
        roles = [(id_, one) for id_, one in first.each(store.MEMBERSHIPS) if one["userID"] == key]
        if store.digest(then) != store.digest(now) or any(
            found.record(store.MEMBERSHIPS, id_) != one for id_, one in roles
        ):
            yield 'The account of user "{0}"'.format(name), name in users
        if now and _differs(first, found, store.PASSWORDS, key):
            yield catalog.PASSWORD.format(name), name in users


def _differs(first, found, bucket, key):
    # type: (store.Store, store.Store, bytes, str) -> bool
    return len({one.root.get(bucket, {}).get(to_bytes(key)) for one in (first, found)}) > 1


def stale_passwords(bolt_path, backup_dir):
    # type: (str, str) -> List[str]
    """Return the users whose password was replaced since a conversion, while their v1 authorization still accepts the old one."""
    only = (store.USERS, store.PASSWORDS, store.V1_PASSWORDS)
    first = first_store(backup_dir, only)
    if not first:
        raise FleetError("{0} is missing".format(path_text(os.path.join(backup_dir, FIRST_BOLT))))
    found = store.Store(bolt_path, only=only + (store.V1_USERS,))
    replaced = set()
    for key, user in first.each(store.USERS):
        if found.record(store.USERS, key) and _differs(first, found, store.PASSWORDS, key):
            replaced.add(user["name"])
    if not replaced:
        return []
    stale = []
    for key, login in found.each(store.V1_USERS):
        has_old_password = not _differs(first, found, store.V1_PASSWORDS, key)
        if login["token"] in replaced and login["status"] == "active" and has_old_password:
            stale.append(login["token"])
    return stale

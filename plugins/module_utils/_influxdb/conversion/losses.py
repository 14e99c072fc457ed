# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names what a rollback from InfluxDB 2 to 1.x undoes, and which of that lets a client in again.

What both versions can express is compared between 2.x as it is and 1.x as it will be. The rest of 2.x is compared with
the metadata that the conversion wrote: each object that is new or renamed is named, and so is an edit to an
organization, a bucket or the primary user. Nothing is changed, and no name holds a token or a password hash.

Only metadata is compared, so later points and deletes are not named. Without the first bolt file, edits are unknown,
and the password of a user that both versions have is named as perhaps changed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.paths import os_path, path_text
from ..formats import meta_file
from ..schedule.replacements import Replacements
from ..snapshot import snapshot
from ..v2 import metastore, store
from ..verify import catalog
from . import metadata_conversion

FIRST_BOLT = "converted.bolt"
"""In the backup directory: the metadata that 2.x began with."""
ACCOUNTS = (store.USERS, store.PASSWORDS, store.MEMBERSHIPS)
EDITABLE = (store.ORGANIZATIONS, store.BUCKETS)
"""The other kinds that are compared with the first bolt file."""
PART_PREFIXES = ("The ", "Membership", "Dashboard cell")
"""Beginnings of the names of what belongs to another object."""

Loss = collections.namedtuple("Loss", ["name", "regains_access"])


def first_store(backup_dir, only):
    # type: (str, tuple[bytes, ...]) -> t.Optional[store.Store]
    """Return these buckets of the bolt file that the conversion wrote, or None if no copy of it exists."""
    # Release 0.2.0 saved it only in the capture of the first start.
    captured = catalog.copies_in(snapshot.Snapshot(backup_dir, 1).activity)["bolt"]
    for path in (os.path.join(backup_dir, FIRST_BOLT), captured):
        if os.path.isfile(path):
            return store.Store(path, only=only)
    return None


def of_rollback(record, dirs, backup_dir, discards):
    # type: (dict[str, t.Any], dict[str, str], str, bool) -> dict[str, list[str]]
    """Return the names of what is "lost", and in "regain_access" those among them that let someone in again.

    record: that of the conversion. dirs: the parts of 2.x. discards: the rollback carries nothing back.
    """
    current = store.Store(dirs["bolt"])
    meta_db = _meta_db_of_1x(record, backup_dir)
    if discards:
        meta_db_after_rollback = meta_db
    else:
        meta_db_after_rollback = metadata_conversion.carried_back(meta_db, current.meta_db(), record["buckets"])
    first = first_store(backup_dir, ACCOUNTS + EDITABLE)
    v1_users = set(meta_file.password_hashes(meta_db))

    expected = set(record["objects"]).union(_translated_tasks(current, backup_dir))
    losses = [Loss(name, regains_access=False) for name in _created(current, dirs["sqlite"], expected)]
    after_rollback = dict(metastore.portable_v1(meta_db_after_rollback))
    losses.extend(sorted(_reverted(current, after_rollback, record["buckets"])))
    if first:
        losses.extend(Loss(name, regains_access=False) for name in _edited(first, current))
        losses.extend(_account_changes(first, current, v1_users))
    else:
        for _user_id, user in current.each(store.USERS):
            if user["name"] in v1_users:
                losses.append(Loss(catalog.PASSWORD.format(user["name"]) + ", if it was changed", regains_access=True))
    lost = [loss.name for loss in losses]
    regain_access = [loss.name for loss in losses if loss.regains_access]
    return {"lost": lost, "regain_access": regain_access}


def subscriptions_of_1x(record, backup_dir):
    # type: (dict[str, t.Any], str) -> list[str]
    """Return the names of the subscriptions that return with 1.x. Their destinations can hold passwords."""
    names = []
    for database in meta_file.parse_metastore(_meta_db_of_1x(record, backup_dir))["databases"]:
        for policy in database["retention_policies"]:
            for subscription in policy["subscriptions"]:
                names.append('"{0}" on "{1}"."{2}"'.format(subscription["name"], database["name"], policy["name"]))
    return names


def _meta_db_of_1x(record, backup_dir):
    # type: (dict[str, t.Any], str) -> bytes
    """Return the content of the meta.db on which 1.x would start. Raises FleetError if it is damaged."""
    path = os.path.join(os_path(record["old"]["meta"]), "meta.db")
    try:
        content = meta_file.content_of(path)
        meta_file.parse_metastore(content, path_text(path))
    except FleetError as error:
        copy = os.path.join(snapshot.Snapshot(backup_dir, 1).dirs["meta"], "meta.db")
        raise FleetError(problem_of(error), remedy="replace it by {0}, with its owner".format(path_text(copy)))
    return content


def _translated_tasks(current, backup_dir):
    # type: (store.Store, str) -> list[str]
    """Return the unedited tasks that replace continuous queries. Those run again after the rollback."""
    scripts = {task["flux"] for task in Replacements(backup_dir).tasks}
    kind = store.LISTED[store.TASKS]
    return [store.name_of(kind, key, task) for key, task in current.each(store.TASKS) if task.get("flux") in scripts]


def _created(current, sqlite_path, first_names):
    # type: (store.Store, str, set[str]) -> list[str]
    """Return the objects that 2.x did not begin with, including renamed ones, and the primary bucket if it has data."""
    names = set(store.table_items(store.tables(sqlite_path)))
    names.update(name for name, _digest in current.opaque_items())
    for bucket, kind in list(store.LISTED.items()) + list(store.OTHER_RECORDS.items()):
        names.update(store.name_of(kind, key, record) for key, record in current.each(bucket))
    created = {name for name in names - first_names if not name.startswith(PART_PREFIXES)}

    policies = current.policies()
    for bucket_id, record in current.each(store.BUCKETS):
        is_primary = record["name"] == metadata_conversion.PRIMARY_BUCKET
        if is_primary and policies.get(bucket_id, {}).get("shard_groups"):
            created.add(store.name_of("Bucket", bucket_id, record))
    return sorted(created)


def _reverted(current, after_rollback, buckets):
    # type: (store.Store, dict[str, t.Any], dict[str, list[str]]) -> t.Iterator[Loss]
    """Yield what 1.x will define differently than 2.x does now. after_rollback: the definitions of 1.x by name."""
    now = dict(metastore.portable_v2(current))
    # Only privileges on converted buckets count, however these are mapped now.
    converted_buckets = [(bucket_id, database) for bucket_id, (database, _policy) in buckets.items()]
    now.update(metastore.logins(current, converted_buckets))

    for name, definition in after_rollback.items():
        if now.get(name) == definition:
            continue
        if metastore.is_named_by(metastore.LOGIN, name):
            yield Loss(name, regains_access=_admits_more(definition, now.get(name)))
        elif metastore.is_named_by(metastore.BOUNDS, name):
            policy_name = metastore.POLICY.format(definition.database, definition.policy)
            # A deleted policy is named once, instead of each of its shards.
            if policy_name in now and not _has_expired(definition, after_rollback[policy_name]):
                yield Loss(name + ", which returns with its data", regains_access=False)
        elif name in now:
            yield Loss(name, regains_access=False)
        elif metastore.is_named_by(metastore.POLICY, name):
            yield Loss(name + ", which returns with its data", regains_access=False)


def _has_expired(shard, retention):
    # type: (metastore.ShardBounds, metastore.Retention) -> bool
    if not retention.duration_ns:  # infinite
        return False
    return shard.end_ns + retention.duration_ns < time.time() * 1e9


def _admits_more(after_rollback, now):
    # type: (metastore.Login, t.Optional[metastore.Login]) -> bool
    """Return whether a login of 1.x accepts a password or allows an access that 2.x refuses now."""
    if now is None or now.password_hash != after_rollback.password_hash:
        return True
    reads_more = not set(after_rollback.readable).issubset(now.readable)
    writes_more = not set(after_rollback.writable).issubset(now.writable)
    return reads_more or writes_more


def _edited(first, current):
    # type: (store.Store, store.Store) -> t.Iterator[str]
    """Yield the organizations and buckets that were edited, apart from their retention and their name."""
    for bucket in EDITABLE:
        for key, then in first.each(bucket):
            now = current.record(bucket, key)
            if now.get("name") != then["name"]:  # deleted or renamed
                continue
            if store.digest(dict(then, retentionPeriod=0)) != store.digest(dict(now, retentionPeriod=0)):
                yield store.name_of(store.LISTED[bucket], key, then)


def _account_changes(first, current, v1_users):
    # type: (store.Store, store.Store, set[str]) -> t.Iterator[Loss]
    """Yield the changes to the primary user. Undoing one widens access if 1.x has a user of that name."""
    for user_id, then in first.each(store.USERS):
        name = then["name"]
        now = current.record(store.USERS, user_id)
        if store.digest(then) != store.digest(now) or _membership_differs(first, current, user_id):
            yield Loss('The account of user "{0}"'.format(name), regains_access=name in v1_users)
        if now and _value_differs(first, current, store.PASSWORDS, user_id):
            yield Loss(catalog.PASSWORD.format(name), regains_access=name in v1_users)


def _membership_differs(first, current, user_id):
    # type: (store.Store, store.Store, str) -> bool
    """Return whether a membership that a user began with was changed or removed."""
    for key, membership in first.each(store.MEMBERSHIPS):
        if membership["userID"] == user_id and current.record(store.MEMBERSHIPS, key) != membership:
            return True
    return False


def _value_differs(first, current, bucket, key):
    # type: (store.Store, store.Store, bytes, str) -> bool
    then = first.root.get(bucket, {}).get(to_bytes(key))
    now = current.root.get(bucket, {}).get(to_bytes(key))
    return then != now


def stale_passwords(bolt_path, backup_dir):
    # type: (str, str) -> list[str]
    """Return the users whose password was replaced since a conversion, while their v1 authorization has the old one."""
    compared = (store.USERS, store.PASSWORDS, store.V1_PASSWORDS)
    first = first_store(backup_dir, compared)
    if not first:
        raise FleetError("{0} is missing".format(path_text(os.path.join(backup_dir, FIRST_BOLT))))
    current = store.Store(bolt_path, only=compared + (store.V1_USERS,))

    with_new_password = set()
    for user_id, user in first.each(store.USERS):
        if current.record(store.USERS, user_id) and _value_differs(first, current, store.PASSWORDS, user_id):
            with_new_password.add(user["name"])
    if not with_new_password:
        return []

    stale = []
    for authorization_id, authorization in current.each(store.V1_USERS):
        user_name = authorization["token"]
        has_old_password = not _value_differs(first, current, store.V1_PASSWORDS, authorization_id)
        if user_name in with_new_password and authorization["status"] == "active" and has_old_password:
            stale.append(user_name)
    return stale

# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The recorded bolt files, a meta.db with awkward names, and what influxd upgrade makes of a skeleton."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import gzip
import io
import json
import os
import sqlite3

from ansible.module_utils.common.text.converters import to_bytes

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import metadata_conversion
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt, meta_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import metastore, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore_files import message
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import FIXTURES

OLD, NEW = "2.7.12", "2.9.1"
OPERATOR = "lab-operator-token"
ORG, SECOND_ORG = "c441f904c56ccb93", "0c86ebd7ecb383e9"
ADMIN_TOKEN, SENSORS_TOKEN, TASK, DASHBOARD = (
    "11d92ace4f715000",
    "11d92ace65f15000",
    "11d92ace79507000",
    "11d92ace79c6d000",
)
DAY = 86400 * 10**9
OWNER = (os.geteuid(), os.getegid(), 0o600)


def recorded(version):
    with gzip.open(os.path.join(FIXTURES, "influxdb2", "influxd-{0}.bolt.gz".format(version))) as source:
        return source.read()


def response(name):
    with io.open(os.path.join(FIXTURES, "influxdb2", "responses-{0}.json".format(NEW)), encoding="utf-8") as source:
        return json.load(source)[name]


def real(version, path):
    """Write a recorded bolt file, and return its store."""
    path.write_binary(recorded(version), ensure=True)
    return store.Store(str(path), whole=True)


def change(found, bucket, key, **values):
    found.put(bucket, key, dict(found.records(bucket).get(key, {}), **values))


def add_token(found, key, description, **secret):
    record = dict(found.records(store.TOKENS)[SENSORS_TOKEN], id=key, description=description)
    found.put(
        store.TOKENS,
        key,
        dict({name: record[name] for name in record if name not in ("token", "hashedToken")}, **secret),
    )


def write_sqlite(path, migrations, notebooks=()):
    if os.path.exists(path):
        os.unlink(path)
    with contextlib.closing(sqlite3.connect(path)) as database:
        database.executescript(
            "PRAGMA synchronous = OFF; CREATE TABLE migrations (id); CREATE TABLE notebooks (id, name, spec)"
        )
        database.executemany("INSERT INTO migrations VALUES (?)", [(number,) for number in range(migrations)])
        database.executemany("INSERT INTO notebooks VALUES (?, ?, '{}')", notebooks)
        database.commit()


def group(number, first_day, days, deleted=0):
    return message(
        (1, number), (2, first_day * DAY), (3, (first_day + days) * DAY), (4, deleted), (5, message((1, number)))
    )


def policy(name, *groups, **days):
    lengths = [(2, days.get("duration", 0) * DAY), (3, days.get("shard", 7) * DAY)]
    return message((1, to_bytes(name)), *(lengths + [(4, 1)] + [(5, one) for one in groups]))


def database(name, default, *policies):
    return 5, message((1, to_bytes(name)), (2, to_bytes(default)), *[(3, one) for one in policies])


def user(name, grants=(), admin=0):
    granted = [(4, message((1, to_bytes(one)), (2, privilege))) for one, privilege in grants]
    return 6, message((1, to_bytes(name)), (2, b"$2a$ of " + to_bytes(name)), (3, admin), *granted)


def meta_db(*pairs, **options):
    highest = options.get("highest", 9)
    return message((1, 1), (2, options.get("index", 40)), (3, 3), (7, 1), (8, highest), (9, highest), *pairs)


def awkward(*more_groups):
    """The shards of "süd" were one day long before they became seven. Shard 4 is deleted, and shard 3 is before 1970."""
    days = policy("autogen", group(1, 10, 1), group(2, 11, 1), group(4, 12, 1, deleted=5), *more_groups)
    return meta_db(
        database("süd", "autogen", days, policy("_raw", group(3, -7, 7), duration=30)),
        database("_own", 'a"b', policy('a"b', group(5, 0, 7)), policy("a'b")),
        database("v1_own", "", policy("index")),
        database("bare", ""),
        database("_internal", "monitor", policy("monitor", group(6, 0, 1))),
        user("root", admin=1),
        user("jürgen", [("süd", 1), ("_own", 3), ("bare", 3), ("dropped", 2), ("v1_own", 0)]),
        user("idle", [("_internal", 1)]),
    )


def upgraded(skeleton, path):
    """Return a store as influxd upgrade writes it, without the indexes that the conversion leaves alone."""
    found, parsed, databases, ids = real(OLD, path), meta_file.parse_metastore(skeleton), [], {}
    for bucket in (
        store.BUCKETS,
        store.MAPPINGS,
        store.DEFAULT_MAPPINGS,
        metadata_conversion.DATABASE_INDEX,
        store.V1_USERS,
        store.V1_PASSWORDS,
    ):
        found.root[bucket] = bolt.Bucket()
    for one, rule in [(db, own) for db in parsed["databases"] for own in db["retention_policies"]]:
        name, bucket, key = one["name"], "b{0:015}".format(len(databases)), "a{0:015}".format(len(databases))
        assert not name.startswith("_") and '"' not in name + rule["name"] and not rule["shard_groups"]
        ids.setdefault(name, []).append(bucket)
        found.put(store.BUCKETS, bucket, {"id": bucket, "name": name + "/" + rule["name"]})
        found.put(
            store.MAPPINGS,
            key,
            {"id": key, "database": name, "retention_policy": rule["name"], "orgID": ORG, "bucketID": bucket},
        )
        found.root[metadata_conversion.DATABASE_INDEX][to_bytes(ORG + name + "/" + key)] = to_bytes(key)
        if rule["name"] == one["default_policy"] or len(ids[name]) == 1:
            found.root[store.DEFAULT_MAPPINGS][to_bytes(ORG + name)] = to_bytes(key)
        databases.append(database(bucket, "autogen", policy("autogen")))
    for number, one in enumerate(one for one in parsed["users"] if one["grants"] and not one["admin"]):
        granted = [
            (bucket, action)
            for name, what in one["grants"].items()
            for bucket in ids[name]
            for action in metastore.ACTIONS[what]
        ]
        permissions = [
            {"action": action, "resource": {"type": "buckets", "id": bucket, "orgID": ORG}}
            for bucket, action in granted
        ]
        key = "c{0:015}".format(number)
        found.put(
            store.V1_USERS, key, {"id": key, "token": one["name"], "status": "active", "permissions": permissions}
        )
        found.root[store.V1_PASSWORDS][to_bytes(key)] = to_bytes(meta_file.password_hashes(skeleton)[one["name"]])
    found.root[store.METASTORE][store.META_DB] = meta_db(*databases, highest=0)
    return found

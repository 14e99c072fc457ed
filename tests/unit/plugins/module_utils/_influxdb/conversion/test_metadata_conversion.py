# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest
from ansible.module_utils.common.text.converters import to_bytes

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import metadata_conversion
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import (
    DAY,
    ORG,
    awkward,
    database,
    group,
    meta_db,
    policy,
    upgraded,
)

ALL = "ALL PRIVILEGES"


def policies(content):
    return {
        (one["name"], rule["name"]): rule
        for one in meta_file.parse_metastore(content)["databases"]
        for rule in one["retention_policies"]
    }


def bounds(rule):
    return {one["shards"][0]: (one["start_ns"] // DAY, one["end_ns"] // DAY) for one in rule["shard_groups"]}


@pytest.fixture
def converted(tmpdir):
    return upgraded(metadata_conversion.skeleton(awkward()), tmpdir / "bolt")


def test_the_skeleton_has_valid_distinct_names_and_no_shards():
    found = policies(metadata_conversion.skeleton(awkward()))
    assert sorted(found) == [
        ("süd", "_raw"),
        ("süd", "autogen"),
        ("v1_own", "index"),
        ("v1_own_", "a'b"),
        ("v1_own_", "a'b_"),
    ]
    assert not any(rule["shard_groups"] for rule in found.values()) and found["süd", "_raw"]["duration_ns"] == 30 * DAY


def test_the_skeleton_gives_administrators_every_grant_and_drops_grants_without_a_bucket():
    skeleton = metadata_conversion.skeleton(awkward())
    assert {one["name"]: (one["admin"], one["grants"]) for one in meta_file.parse_metastore(skeleton)["users"]} == {
        "root": (False, {"süd": ALL, "v1_own": ALL, "v1_own_": ALL}),
        "jürgen": (False, {"süd": "READ", "v1_own_": ALL}),
        "idle": (False, {}),
    }
    assert meta_file.same_passwords(skeleton, awkward())


def test_a_new_shard_group_does_not_change_the_skeleton():
    later = [
        meta_db(database("a", "", policy("b", *[group(1, 0, 7)] * count)), index=count, highest=count)
        for count in (0, 1)
    ]
    assert metadata_conversion.skeleton(later[0]) == metadata_conversion.skeleton(later[1])


def test_the_buckets_get_the_true_bounds_and_the_highest_ids(converted):
    buckets = metadata_conversion.complete(converted, awkward())
    assert {tuple(buckets[key]): bounds(rule) for key, rule in policies_of(converted).items()} == {
        ("süd", "autogen"): {1: (10, 11), 2: (11, 12)},
        ("süd", "_raw"): {3: (-7, 0)},
        ("_own", 'a"b'): {5: (0, 7)},
        ("_own", "a'b"): {},
        ("v1_own", "index"): {},
    }
    assert (converted.metastore()["max_shard_id"], converted.metastore()["max_shard_group_id"]) == (9, 9)


def policies_of(converted):
    return {key[0]: rule for key, rule in policies(converted.meta_db()).items()}


def test_the_mappings_and_their_indexes_get_the_true_names(converted):
    metadata_conversion.complete(converted, awkward())
    mappings = converted.records(store.MAPPINGS)
    assert set(converted.root[metadata_conversion.DATABASE_INDEX]) == {
        to_bytes(ORG + one["database"] + "/" + key) for key, one in mappings.items()
    }
    default = mappings[converted.root[store.DEFAULT_MAPPINGS][to_bytes(ORG + "_own")].decode()]
    assert (default["database"], default["retention_policy"]) == ("_own", 'a"b')


@pytest.mark.parametrize(
    "bucket,named",
    [
        (store.V1_USERS, 'The login of user "jürgen"'),
        (store.V1_PASSWORDS, "The login"),
        (store.DEFAULT_MAPPINGS, "The default policy"),
    ],
)
def test_what_the_command_has_dropped_is_an_error(converted, bucket, named):
    converted.root[bucket].clear()
    with pytest.raises(FleetError, match="lacks " + named):
        metadata_conversion.complete(converted, awkward())


def test_a_rollback_carries_back_new_shard_groups_and_retention_and_nothing_else():
    changed = policy("autogen", group(2, 11, 1), group(10, 0, 7), group(11, 20, 7, deleted=1), duration=90, shard=2)
    newer = meta_db(
        database("b1", "autogen", changed), database("b2", "autogen", policy("autogen", group(12, 0, 7))), highest=12
    )
    merged = metadata_conversion.carried_back(awkward(), newer, {"b1": ["süd", "autogen"], "deleted": ["süd", "_raw"]})
    before, after = policies(awkward()), policies(merged)
    rule = after.pop(("süd", "autogen"))
    assert bounds(rule) == {1: (10, 11), 2: (11, 12), 4: (12, 13), 10: (0, 7)}
    assert (rule["duration_ns"], rule["shard_group_duration_ns"]) == (90 * DAY, 2 * DAY)
    assert after == {key: before[key] for key in before if key != ("süd", "autogen")}
    parsed = meta_file.parse_metastore(merged)
    assert (parsed["max_shard_id"], parsed["index"], parsed["users"]) == (
        12,
        41,
        meta_file.parse_metastore(awkward())["users"],
    )
    assert merged.index(group(10, 0, 7)) < merged.index(group(1, 10, 1))


def test_a_database_stands_for_the_bucket_of_its_default_policy():
    assert metadata_conversion.buckets_by_name(meta_file.parse_metastore(awkward())) == {
        "süd": "süd/autogen",
        "süd/autogen": "süd/autogen",
        "süd/_raw": "süd/_raw",
        "_own": "v1_own_/a'b_",
        '_own/a"b': "v1_own_/a'b_",
        "_own/a'b": "v1_own_/a'b",
        "v1_own/index": "v1_own/index",
    }

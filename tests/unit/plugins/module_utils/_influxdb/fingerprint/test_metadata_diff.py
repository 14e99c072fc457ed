# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import sentences_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import metadata
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.metadata_diff import (
    metadata_additions,
    metadata_differences,
)

METADATA = {
    "databases": [
        {
            "name": "metrics",
            "retention_policies": [
                {"name": "keep", "duration": "0s", "shard_group_duration": "168h0m0s", "replica_n": 1, "default": True}
            ],
            "continuous_queries": [{"name": "cq", "query": "CREATE ..."}],
            "subscriptions": [{"policy": "keep", "name": "s", "mode": "ALL", "destinations": ["udp://a:1"]}],
        }
    ],
    "users": [{"name": "reader", "admin": False, "grants": {"metrics": "READ"}}],
}


def edited(edit):
    copied = copy.deepcopy(METADATA)
    edit(copied, copied["databases"][0])
    return copied


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        (lambda all_, db: None, []),
        (lambda all_, db: db["retention_policies"][0].update(shard_group_duration=None), []),
        (
            lambda all_, db: db["retention_policies"][0].update(duration="1h0m0s"),
            ['Retention policy "keep" of database "metrics": duration was "0s", is "1h0m0s"'],
        ),
        (
            lambda all_, db: db["retention_policies"][0].update(default=False),
            ['Retention policy "keep" of database "metrics": default was true, is false'],
        ),
        (lambda all_, db: db["retention_policies"].pop(), ['Retention policy "keep" of database "metrics" is gone']),
        (lambda all_, db: db["continuous_queries"].pop(), ['Continuous query "cq" of database "metrics" is gone']),
        (
            lambda all_, db: db["continuous_queries"][0].update(query="other"),
            ['Continuous query "cq" of database "metrics": query was "CREATE ...", is "other"'],
        ),
        (
            lambda all_, db: db["subscriptions"].pop(),
            ['Subscription "s" of policy "keep" of database "metrics" is gone'],
        ),
        (lambda all_, db: all_["users"].pop(), ['User "reader" is gone']),
        (lambda all_, db: all_["users"][0].update(admin=True), []),
        (
            lambda all_, db: all_["users"][0].update(grants={}),
            ['User "reader": grants was {"metrics": "READ"}, is {}'],
        ),
        (
            lambda all_, db: all_["users"].append({"name": "eve", "admin": True, "grants": {}}),
            [],
        ),
        (
            lambda all_, db: db.update(name="other"),
            [
                'Continuous query "cq" of database "metrics" is gone',
                'Database "metrics" is gone',
                'Retention policy "keep" of database "metrics" is gone',
                'Subscription "s" of policy "keep" of database "metrics" is gone',
            ],
        ),
    ],
)
def test_changed_metadata_is_a_difference(edit, expected):
    assert sentences_of(metadata_differences(METADATA, edited(edit))) == expected


def test_additions_are_reported_separately():
    after = edited(lambda all_, db: all_["users"].append({"name": "eve", "admin": True, "grants": {}}))
    assert metadata_additions(METADATA, after) == ['User "eve"']
    assert metadata_additions(after, METADATA) == []


def test_a_property_that_the_old_version_does_not_show_is_no_difference():
    old = edited(lambda all_, db: db["retention_policies"][0].update(shard_group_duration=None))
    assert sentences_of(metadata_differences(old, METADATA)) == []


@pytest.mark.parametrize(
    ("change", "added"),
    [
        ({"admin": True}, 'Admin privilege of user "reader"'),
        ({"grants": {"metrics": "ALL PRIVILEGES"}}, 'WRITE privilege of user "reader" on database "metrics"'),
        (
            {"grants": {"metrics": "READ", "a": "READ", "b": "NO PRIVILEGES"}},
            'READ privilege of user "reader" on database "a"',
        ),
    ],
)
def test_a_privilege_may_be_added_but_not_removed(change, added):
    more = edited(lambda all_, db: all_["users"][0].update(change))
    assert (sentences_of(metadata_differences(METADATA, more)), metadata_additions(METADATA, more)) == ([], [added])
    assert len(sentences_of(metadata_differences(more, METADATA))) == 1


def test_write_limits_are_compared_where_both_versions_report_them():
    def limited(past):
        row = {
            "name": "keep",
            "duration": "0s",
            "replicaN": 1,
            "default": True,
            "futureWriteLimit": "0s",
            "pastWriteLimit": past,
        }
        return edited(lambda all_, db: db.update(retention_policies=[metadata._policy(row)]))

    [difference] = sentences_of(metadata_differences(limited("1h0m0s"), limited("0s")))
    assert difference.endswith('past_write_limit was "1h0m0s", is "0s"')
    assert (
        sentences_of(metadata_differences(METADATA, limited("0s")))
        == sentences_of(metadata_differences(limited("0s"), METADATA))
        == []
    )


def test_the_password_of_a_subscription_is_neither_compared_nor_printed():
    def sending(url):
        return edited(lambda all_, db: db["subscriptions"][0].update(destinations=[url]))

    assert sentences_of(metadata_differences(sending("http://u:********@a"), sending("http://u:hunter2@a"))) == []
    [difference] = sentences_of(metadata_differences(METADATA, sending("http://u:hunter2@a")))
    assert "hunter2" not in difference

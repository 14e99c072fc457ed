# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import losses
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion import servers
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores


@pytest.mark.parametrize(
    "bucket,edit,named",
    [
        (store.PASSWORDS, lambda value: b"other", "The password of user"),
        (store.V1_PASSWORDS, lambda value: b"other", 'The login of user "root"'),
        (store.V1_USERS, lambda value: value.replace(b'"write"', b'"read"'), 'The login of user "jürgen"'),
        (store.USERS, lambda value: value.replace(b'"active"', b'"inactive"'), "The account of user"),
        (store.MEMBERSHIPS, lambda value: value.replace(b'"owner"', b'"member"'), "The account of user"),
        (store.DEFAULT_MAPPINGS, lambda value: b"a000000000000000", 'The default policy of database "süd"'),
        (store.BUCKETS, lambda value: value.replace(b"{", b'{"description":"new",'), 'Bucket "süd/autogen"'),
    ],
)
def test_also_an_automatic_rollback_names_each_edit_that_it_undoes(monkeypatch, tmpdir, bucket, edit, named):
    servers.simulate(monkeypatch, tmpdir)
    server = servers.Server(tmpdir).convert()
    found = store.Store(server.new["bolt"], whole=True)
    found.root[bucket].update({key: edit(value) for key, value in found.root[bucket].items()})
    found.write(found.path, stores.OWNER)
    lost = losses.of_rollback(server.conversion().record, server.new, str(server.backup), False)["lost"]
    assert [name for name in lost if name.startswith(named)]
    server.undo()
    assert lost[0] in server.notes[0]


PRIMARY_PASSWORD = 'The password of user "root"'


@pytest.fixture
def server(monkeypatch, tmpdir):
    """A converted server whose primary user has the name of a user of 1.x."""
    servers.simulate(monkeypatch, tmpdir)
    converted = servers.Server(tmpdir).convert()
    for path in (converted.new["bolt"], str(converted.backup / losses.FIRST_BOLT)):
        metadata = store.Store(path, whole=True)
        stores.change(metadata, store.USERS, min(metadata.records(store.USERS)), name="root")
        metadata.write(path, stores.OWNER)
    return converted


def of_rollback(server):
    return losses.of_rollback(server.conversion().record, server.new, str(server.backup), False)


def replace_all(server, bucket, value):
    metadata = store.Store(server.new["bolt"], whole=True)
    metadata.root[bucket].update(dict.fromkeys(metadata.root[bucket], value))
    metadata.write(metadata.path, stores.OWNER)


def test_the_old_password_is_stale_until_the_v1_authorization_gets_another_too(server):
    arguments = server.new["bolt"], str(server.backup)
    assert losses.stale_passwords(*arguments) == []
    replace_all(server, store.PASSWORDS, b"other")
    assert losses.stale_passwords(*arguments) == ["root"]
    assert PRIMARY_PASSWORD in of_rollback(server)["regain_access"]
    replace_all(server, store.V1_PASSWORDS, b"other")
    assert losses.stale_passwords(*arguments) == []


def test_without_the_first_bolt_file_a_password_may_have_changed(server):
    assert of_rollback(server)["regain_access"] == []
    server.backup.join(losses.FIRST_BOLT).remove()
    assert of_rollback(server)["regain_access"] == [PRIMARY_PASSWORD + ", if it was changed"]


def test_a_shard_that_2_x_has_deleted_is_named_unless_it_has_expired(server):
    """Shard 3 is from 1969, and its policy keeps 30 days."""
    metadata = store.Store(server.new["bolt"], whole=True)
    emptied = [
        stores.database(bucket, "autogen", stores.policy("autogen", duration=policy["duration_ns"] // stores.DAY))
        for bucket, policy in metadata.policies().items()
    ]
    replace_all(server, store.METASTORE, stores.meta_db(*emptied))
    assert [name for name in of_rollback(server)["lost"] if "shard" in name] == [
        "The time range of shard {0}, which returns with its data".format(shard) for shard in (1, 2, 5)
    ]


@pytest.mark.parametrize("groups,is_named", [([], False), ([stores.group(1, 0, 7)], True)])
def test_the_primary_bucket_is_lost_once_it_has_data(server, groups, is_named):
    metadata = store.Store(server.new["bolt"], whole=True)
    metadata.put(store.BUCKETS, "p", {"name": "default"})
    primary = stores.database("p", "autogen", stores.policy("autogen", *groups))
    metadata.root[store.METASTORE][store.META_DB] = stores.meta_db(primary)
    metadata.write(metadata.path, stores.OWNER)
    record = dict(server.conversion().record, objects=metadata.listed())
    lost = losses.of_rollback(record, server.new, str(server.backup), False)["lost"]
    assert ('Bucket "default" (p)' in lost) is is_named

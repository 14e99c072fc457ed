# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import (
    ADMIN_TOKEN,
    DASHBOARD,
    NEW,
    OLD,
    OPERATOR,
    SENSORS_TOKEN,
    TASK,
    change,
)

SENSORS = 'Token "sensors" ({0})'.format(SENSORS_TOKEN)


@pytest.fixture
def old(tmpdir):
    return stores.real(OLD, tmpdir / "old.bolt")


@pytest.fixture
def new(tmpdir):
    return stores.real(NEW, tmpdir / "new.bolt")


def differing(one, other):
    one, other = dict(one.items()), dict(other.items())
    return sorted(name for name in one if other.get(name) != one[name])


def test_hashing_the_tokens_changes_no_item(old, new):
    assert "token" not in new.records(store.TOKENS)[ADMIN_TOKEN]
    assert dict(old.items()) == dict(new.items()) == dict(store.Store(new.path).items())


@pytest.mark.parametrize(
    "bucket,key,values,names",
    [
        (store.TOKENS, SENSORS_TOKEN, {"hashedToken": store.hashed("other")}, [SENSORS]),
        (store.TOKENS, SENSORS_TOKEN, {"status": "inactive"}, [SENSORS]),
        (store.TOKENS, SENSORS_TOKEN, {"permissions": None}, [SENSORS]),
        (store.TASKS, TASK, {"flux": "ü"}, ['Task "hourly" ({0})'.format(TASK)]),
        (store.TASKS, TASK, {"latestCompleted": "later", "lastRunStatus": "failed"}, []),
        (store.DASHBOARDS, DASHBOARD, {"description": ""}, ['Dashboard "Overview" ({0})'.format(DASHBOARD)]),
        (store.MAPPINGS, "11d92ace50b15000", {"bucketID": "0"}, ['DBRP mapping "db" (11d92ace50b15000)']),
    ],
)
def test_a_changed_definition_changes_its_item_and_progress_does_not(old, new, bucket, key, values, names):
    change(new, bucket, key, **values)
    assert differing(old, new) == names


@pytest.mark.parametrize("kind,names", [("notebooks", []), ("users", [SENSORS])])
def test_only_the_permissions_that_migrations_add_are_ignored(old, new, kind, names):
    added = {"action": "read", "resource": {"type": kind}}
    change(
        new,
        store.TOKENS,
        SENSORS_TOKEN,
        permissions=[added] + new.records(store.TOKENS)[SENSORS_TOKEN]["permissions"][::-1],
    )
    assert differing(old, new) == names


def test_a_changed_password_changes_an_item(old, new):
    new.root[store.V1_PASSWORDS][b"11d92ace52315000"] = b"other"
    assert differing(old, new) == ["The password of v1 authorization 11d92ace52315000"]


def test_no_name_has_a_token_or_a_hash(old, new):
    change(old, store.TOKENS, ADMIN_TOKEN, description="")
    names = " ".join(name for one in (old, new) for name in one.listed() + list(dict(one.items())))
    assert [one for one in old.records(store.TOKENS).values() if one["token"] in names] == []
    assert "$" not in names and 'V1 authorization "writer"' in names


@pytest.mark.parametrize("values", [{"orgID": "deleted"}, {"type": "threshold"}])
def test_an_object_that_the_api_omits_is_compared_but_not_listed(old, values):
    change(old, store.TASKS, TASK, **values)
    name = 'Task "hourly" ({0})'.format(TASK)
    assert name in dict(old.items()) and name not in old.listed()


def test_the_operator_token_is_found_hashed_or_not(old, new):
    for found in (old, new):
        assert store.allows(found.authorization(OPERATOR), "read", "authorizations")
        assert found.authorization("") == found.authorization("ünknown") == {}


def test_a_permission_within_an_organization_is_not_one_for_all():
    record = {"permissions": [{"action": "read", "resource": {"type": "authorizations", "orgID": stores.ORG}}]}
    assert not store.allows(record, "read", "authorizations")


def test_a_written_store_has_a_later_transaction_and_its_names(old):
    change(old, store.DASHBOARDS, DASHBOARD, name="Übersicht")
    old.write(old.path, stores.OWNER)
    again = store.Store(old.path, whole=True)
    assert (again.root, again.transaction) == (old.root, old.transaction + 1)
    assert 'Dashboard "Übersicht" ({0})'.format(DASHBOARD) in again.listed()


@pytest.mark.parametrize("content", [None, b"", b"text"])
@pytest.mark.parametrize("name", ["influxd.bolt", "ü.bolt"])
def test_an_unreadable_file_is_named(tmpdir, name, content):
    if content is not None:
        tmpdir.join(name).write_binary(content)
    with pytest.raises(FleetError, match=name + " cannot be read"):
        store.Store(str(tmpdir / name))


def test_a_damaged_record_is_not_quoted(old):
    old.root[store.TOKENS][b"1"] = b'{"token": "secret'
    with pytest.raises(FleetError, match="a record in authorizationsv1 is damaged") as caught:
        old.listed()
    assert "secret" not in str(caught.value)


def test_the_sqlite_file_may_be_missing_but_not_damaged(tmpdir):
    path = str(tmpdir / "influxd.sqlite")
    assert store.tables(path) == {}
    stores.write_sqlite(path, 8, [("01", u"Bücher")])
    assert list(store.table_items(store.tables(path))) == ['Notebook "Bücher" (01)']
    tmpdir.join("influxd.sqlite").write("text " * 100)
    with pytest.raises(FleetError, match="cannot be read"):
        store.tables(path)

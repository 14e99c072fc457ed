# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest
from ansible.module_utils.six.moves.urllib.parse import parse_qsl

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe, ProbeResult
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import api2, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import (
    OPERATOR,
    ORG,
    SECOND_ORG,
)

KEYS = {"dbrps": "content"}
SET_UP = {"setup": {"allowed": False}, "orgs": [{"id": ORG}, {"id": SECOND_ORG}]}


class Api(api2.Api2):
    """Serves lists by the last part of their path. Those in ignores_paging are always returned whole."""

    def __init__(self, bolt_path, token, lists, ignores_paging):
        params = {"url": "http://127.0.0.1:8086", "certificate": None, "username": None, "password": None, "timeout": 1}
        super(Api, self).__init__(dict(params, token=token, bolt_path=bolt_path))
        self.lists, self.ignores_paging = dict(SET_UP, **lists), ignores_paging

    def _request(self, method, path, body=None):
        kind, query = path.partition("?")[0].rpartition("/")[2], dict(parse_qsl(path.partition("?")[2]))
        found = self.lists.get(kind, [])
        if isinstance(found, list):
            found = [one for one in found if query.get("orgID") in (None, one.get("orgID", ORG))]
            if "limit" in query and kind not in self.ignores_paging:
                found = [one for one in found if one["id"] > query.get("after", "")]
                found = found[int(query.get("offset", 0)) * (kind != "tasks") :][: int(query["limit"])]
            found = {KEYS.get(kind, kind): found}
        return [json.dumps(found).encode()]


@pytest.fixture
def connect(monkeypatch, tmpdir):
    monkeypatch.setattr(Probe, "request", lambda *arguments: ProbeResult(204, "2.9.1", ""))
    path = stores.real(stores.NEW, tmpdir / "bolt").path
    return lambda token=OPERATOR, ignores_paging=(), **lists: Api(path, token, lists, ignores_paging)


@pytest.mark.parametrize("count", [99, 100, 101, 250])
@pytest.mark.parametrize(
    "kind,ignores_paging", [("buckets", ()), ("tasks", ()), ("dashboards", ()), ("dashboards", ["dashboards"])]
)
def test_a_long_list_of_any_organization_is_complete(connect, kind, ignores_paging, count):
    items = [{"id": "{0:016}".format(number), "name": u"ü", "orgID": SECOND_ORG} for number in range(count)]
    listed = connect(ignores_paging=ignores_paging, **{kind: items}).listed()
    assert {name for name in listed if not name.startswith("Organization")} == {
        '{0} "ü" ({1})'.format(kind[:-1].capitalize(), one["id"]) for one in items
    }


def mapping(bucket, database, policy=u"autogen", **more):
    return dict({"id": bucket + policy, "bucketID": bucket, "database": database, "retention_policy": policy}, **more)


MAPPINGS = [
    mapping("b1", u"süd"),
    mapping("b1", u"süd", u"virtual", virtual=True),
    mapping("b2", u"twice"),
    mapping("b3", u"twice"),
    mapping("b4", u"other", orgID=SECOND_ORG),
]


def test_a_bucket_is_queried_by_an_unambiguous_mapping_in_the_organization_of_the_token(connect):
    api = connect(dbrps=MAPPINGS)
    assert [api.names(bucket, u"autogen") for bucket in (u"b1", u"süd")] == [(u"süd", u"autogen")] * 2
    assert [api.names(bucket, u"autogen") for bucket in (u"b2", u"b3", u"b4", u"b5", u"twice")] == [None] * 5
    assert connect("unknown", dbrps=MAPPINGS).names(u"b1", u"autogen") is None


def test_a_virtual_mapping_is_not_an_object(connect):
    assert [name for name in connect(dbrps=MAPPINGS[:2]).listed() if "DBRP" in name] == [
        'DBRP mapping "süd" (b1autogen)'
    ]


def test_an_empty_server_and_a_limited_token_are_refused(connect, tmpdir):
    limited = stores.real(stores.OLD, tmpdir / "old").records(store.TOKENS)[stores.SENSORS_TOKEN]["token"]
    connect().require_operator()
    for api, reason in ((connect(setup={"allowed": True}), "empty"), (connect(limited), "credentials")):
        with pytest.raises(FleetError) as caught:
            api.require_operator()
        assert caught.value.facts["reason"] == reason and limited not in str(caught.value)


def test_an_error_is_not_taken_for_an_empty_list(connect):
    with pytest.raises(FleetError, match="disk is full"):
        connect(tasks={"code": "internal error", "message": "disk is full"}).listed()


@pytest.mark.parametrize("answer", [{}, {"status": "pass"}, "<html>"])
def test_a_response_without_the_requested_part_is_an_error(connect, answer):
    api = connect(setup=answer, users=answer, ready={})
    for request in (api.is_empty, api.listed):
        with pytest.raises(FleetError):
            request()
    assert api.started() == []


def test_a_shard_expires_only_if_its_bucket_has_a_retention(connect, tmpdir):
    metadata = store.Store(str(tmpdir / "bolt"), whole=True)
    metadata.root[store.METASTORE][store.META_DB] = stores.meta_db(
        stores.database("b1", "autogen", stores.policy("autogen", stores.group(1, 0, 7), stores.group(2, 7, 7, 1))),
        stores.database("b2", "autogen", stores.policy("autogen", stores.group(3, 0, 7), duration=3)),
    )
    metadata.write(metadata.path, stores.OWNER)
    week = {"policy": "autogen", "start": "1970-01-01T00:00:00Z", "end": "1970-01-08T00:00:00Z"}
    assert connect().shards() == [
        dict(week, database="b1", id=1, expiry=None),
        dict(week, database="b2", id=3, expiry="1970-01-11T00:00:00Z"),
    ]

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the data nodes report directly, with their responses as literals."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.backup_service import (
    DATABASE_INFO,
    BackupService,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.data_nodes import DataNodes

PARAMS = {"ssl": False, "username": None, "password": None}
ENTERPRISE, OPEN = "1.8.10-c1.8.10", "1.8.11-c1.2.0"
DOWN, DENIED = FleetError("refused", reason="unreachable"), FleetError("401", reason="credentials")


def member(address, version=OPEN, https=False):
    return {"kind": "data", "address": address, "version": version, "http_address": "h:9086", "https": https}


class Reporting(DataNodes):
    """Data nodes with these statistics, or errors, by address."""

    def __init__(self, responses, members=()):
        super(Reporting, self).__init__(PARAMS, members)
        self.responses = responses

    def statistics(self, address, name):
        if isinstance(self.responses[address], FleetError):
            raise self.responses[address]
        return self.responses[address]


@pytest.mark.parametrize(
    "size, response, optional, expected",
    [
        (5, DENIED, "", (5, None)),
        (None, [{"tags": {"id": "7"}, "values": {"diskBytes": 9}}], "", (9, None)),
        (None, [{"tags": {"id": "7"}, "values": {}}], "", (0, None)),
        (None, [{"tags": {"id": "8"}, "values": {"diskBytes": 9}}], "", (0, "not found")),
        (None, DOWN, "", (0, "not found")),
        (None, DENIED, "a", (0, "not found")),
    ],
)
def test_missing_sizes_come_from_the_owner(size, response, optional, expected):
    owner = {"address": "a", "size": size, "error": None}
    Reporting({"a": response}).with_sizes([{"id": 7, "owners": [owner]}], optional)
    assert (owner["size"], owner["error"]) == expected


def test_a_refused_login_is_not_a_lost_shard():
    with pytest.raises(FleetError, match="401"):
        Reporting({"a": DENIED}).with_sizes([{"id": 7, "owners": [{"address": "a", "size": None}]}])


def test_the_earliest_license_expiry_of_the_running_enterprise_nodes_counts():
    responses = {
        "a": [{"values": {"licenseExpiry": "2031"}}, {"values": {}}],
        "b": [{"values": {"licenseExpiry": "2030"}}],
        "c": DOWN,
    }
    without_license = [member("open"), member("silent", None)]
    members = [member(address, ENTERPRISE) for address in responses] + without_license
    assert Reporting(responses, members).license_expiry() == "2030"
    assert Reporting({}, without_license).license_expiry() is None


@pytest.mark.parametrize(
    "members, endpoints, url",
    [
        ([], [], "http://a:8086"),
        ([member("A:8088"), member("b:8088", https=True)], [], "http://a:9086"),
        ([member("b:8088", https=True)], [], "https://a:8086"),
        ([member("a:8088")], [{"address": "A:8088", "host": "x", "port": None, "ssl": True}], "https://x:9086"),
    ],
)
def test_the_url_comes_from_the_option_then_from_the_metadata(members, endpoints, url):
    assert DataNodes(dict(PARAMS, data_nodes=endpoints), members).url("a:8088") == url


class ClusterPort(BackupService):
    """A cluster port that lists shard 7, and gives these responses to requests for a backup."""

    def __init__(self, archives, tls=False):
        super(ClusterPort, self).__init__({"ssl": False})
        self.archives, self.tls = list(archives), tls

    def _request(self, kind, tls, **fields):
        if tls != self.tls:
            raise IOError("connection reset")
        if kind == DATABASE_INFO:
            return b'{"Paths": ["app/rp/7"]}'
        return self.archives.pop(0)


@pytest.mark.parametrize(
    "shard_id, archives, tls, expected",
    [
        (7, [b"tar"], False, set()),
        (7, [b"", b"tar"], False, set()),
        (7, [b"", b""], False, {7}),
        (7, [b"", b""], True, {7}),
        (7, [], "neither", None),
        (8, [], False, None),
    ],
)
def test_a_listed_shard_that_twice_cannot_be_backed_up_has_no_files(shard_id, archives, tls, expected):
    shards = [{"id": shard_id, "database": "app", "retention_policy": "rp"}]
    assert ClusterPort(archives, tls).without_files(shards) == expected

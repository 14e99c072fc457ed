# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Data nodes for unit tests. Real replicas are compared in tests/integration/test_replicas.py."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError


class Nodes(object):
    """Stands in for the class DataNodes and for its instance.

    held: the databases of a node's shards. values: by address, the values of the one series. down, deleted: addresses.
    """

    def __init__(self, held=(), values=None, down=(), versions=None, queued=0, joined=True, deleted=()):
        self.joined, self.deleted = joined, deleted
        self.held, self.values, self.down, self.versions, self.queued = held, values or {}, down, versions or {}, queued

    def __call__(self, _params, _members):
        return self

    def identify(self, _address):
        return None

    def is_http_api(self, _address):
        return False

    def add_alias(self, address, alias):
        pass

    def requires_login(self, _address):
        return False

    def url(self, address):
        return "http://{0}:8086".format(address.partition(":")[0])

    def _connect(self, address):
        if address in self.down:
            raise FleetError("connection refused", reason="unreachable")

    def statistics(self, address, _name):
        self._connect(address)
        return [{"tags": {"database": name, "id": "7"}} for name in self.held]

    def version(self, address):
        return self.versions.get(address)

    def databases(self, address):
        self._connect(address)
        return ["app", "metrics", "solo"] if self.joined else []

    def without_files(self, address, shards):
        return None if self.deleted is None else {shard["id"] for shard in shards if address in self.deleted}

    def listens(self, address):
        return address.endswith(":8088")

    def with_sizes(self, shards, optional=""):
        return shards

    def reader(self, address):
        self._connect(address)
        return Reader(self.values.get(address, ()), self.queued)


class Reader(object):
    def __init__(self, values, queued):
        self.client, self.values, self.queued = self, values, queued

    def columns(self, _shard):
        return {"cpu": {"v"}} if self.values else {}

    def parts(self, selection):
        return [selection]

    def series(self, part, _columns):
        return [{"values": [[part.start + value, value] for value in self.values]}]

    def has_points(self, _part):
        return bool(self.values)

    def query(self, _text):
        return [
            {"_name": "write", "pointReqHH": 0},
            {"_name": "hh_processor", "_tags": None, "queueBytes": self.queued},
        ]

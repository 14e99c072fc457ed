# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries InfluxDB 2 from its own node.

InfluxQL reaches a bucket only through a DBRP mapping in the organization of the token. Flux reaches all.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import json
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import os_path
from ..._host.store import native
from ..api.node_client import Api
from ..api.query import QueryFailed
from ..api.timestamps import format_time
from . import flux, listing, store

Endpoint = collections.namedtuple("Endpoint", ["path", "key", "paging"])
"""A list of the API. {0} in path stands for an organization. key: where the response has the list."""

# The values of paging: the name of the query parameter
BY_OFFSET = "offset"
AFTER_ID = "after"
UNPAGED = ""

PAGE_SIZE = 100
LISTS = {
    store.ORGANIZATIONS: Endpoint("/api/v2/orgs?", "orgs", BY_OFFSET),
    store.BUCKETS: Endpoint("/api/v2/buckets?orgID={0}&", "buckets", BY_OFFSET),
    store.USERS: Endpoint("/api/v2/users?", "users", BY_OFFSET),
    store.TOKENS: Endpoint("/api/v2/authorizations?", "authorizations", UNPAGED),
    store.V1_USERS: Endpoint("/private/legacy/authorizations?", "authorizations", UNPAGED),
    store.MAPPINGS: Endpoint("/api/v2/dbrps?orgID={0}&", "content", UNPAGED),
    store.TASKS: Endpoint("/api/v2/tasks?orgID={0}&", "tasks", AFTER_ID),
    store.DASHBOARDS: Endpoint("/api/v2/dashboards?orgID={0}&", "dashboards", BY_OFFSET),
}
DETAILS = {
    store.BUCKETS: ("retentionRules",),
    store.MAPPINGS: ("virtual", "orgID", "bucketID", "retention_policy", "default"),
    store.V1_USERS: ("status", "permissions"),
}
"""The fields that are kept besides the id and the name."""
SIZE_METRICS = {
    "cache": "storage_cache_inuse_bytes",
    "files": "storage_tsm_files_disk_bytes",
    "series": "storage_shard_series",
}
EMPTY = "InfluxDB at {0} is empty: it has no organization, and lets anyone set it up"


def connect(params):
    # type: (dict[str, t.Any]) -> Api
    """Return the client for the options of a module: that of 2.x if they name a bolt file."""
    if not params.get("bolt_path"):
        return Api(params)
    api = Api2(params)
    api.require_operator()
    return api


class Api2(Api):
    """The client for InfluxDB 2, which also reads the server's bolt file. params: those of Api, and bolt_path."""

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        super(Api2, self).__init__(params)
        self._token = params["token"] or ""
        self._headers["Authorization"] = "Token " + to_native(self._token)
        self._bolt_path = os_path(params["bolt_path"])
        # The usable DBRP mappings, as (database, policy). They are read on first use.
        self._names_by_bucket = None  # type: t.Optional[dict[str, tuple[str, str]]]
        self._unambiguous_names = set()  # type: set[tuple[str, str]]
        self._latest_mappings = None  # type: t.Optional[list[dict[str, t.Any]]]

    def get(self, path, key="", fields=()):
        # type: (str, str, tuple[str, ...]) -> dict[str, t.Any]
        """Return the JSON object at a path. Raises QueryFailed if the response is an error, or something else.

        key names a list that the response must have. Of its objects, only these fields are kept.
        """
        request = "GET " + path
        try:
            pieces = self._request("GET", path)
            if key:
                response = dict(listing.parse(pieces, key, fields))
            else:
                response = dict(native(json.loads(b"".join(pieces).decode("utf-8"))))
        except (ValueError, TypeError):
            raise QueryFailed("the response is not a JSON object", request)
        except FleetError as error:
            if error.facts.get("reason") != "credentials":
                raise
            raise self._refused("is not accepted")
        if "code" in response:  # an error of the API
            raise QueryFailed(response.get("message"), request)
        if key and key not in response:
            raise QueryFailed("the response has no list " + key, request)
        return response

    def flux_rows(self, organization_id, script):
        # type: (str, str) -> t.Iterator[dict[str, str]]
        """Stream the rows of a Flux query. Discarding the iterator closes the connection, which ends the query."""
        return flux.rows_of(self._flux(organization_id, {"query": script, "dialect": {"annotations": []}}))

    def typed_flux_rows(self, organization_id, script, now):
        # type: (str, str, int) -> t.Iterator[tuple[dict[str, str], dict[str, str]]]
        """Like flux_rows(), with the types of each row's columns. now: the time of now(), in nanoseconds."""
        request = {"query": script, "now": format_time(now), "dialect": {"annotations": ["datatype"]}}
        return flux.typed_rows_of(self._flux(organization_id, request))

    def _flux(self, organization_id, request):
        # type: (str, dict[str, t.Any]) -> t.Iterator[bytes]
        path = "/api/v2/query?orgID=" + to_native(organization_id)
        return self._request("POST", path, to_bytes(json.dumps(request)), "application/json")

    def own_organization(self):
        # type: () -> str
        """Return the id of the token's organization, or ""."""
        return str(self._own_authorization().get("orgID", ""))

    def stored_buckets(self):
        # type: () -> dict[str, dict[str, t.Any]]
        """Return the records of all organizations' buckets, by id."""
        return store.Store(self._bolt_path, only=[store.BUCKETS]).records(store.BUCKETS)

    def is_empty(self):
        # type: () -> bool
        """Return whether the server waits for its setup. One that has not found its data passes every health check."""
        allowed = self.get("/api/v2/setup").get("allowed")
        if not isinstance(allowed, bool):
            raise QueryFailed("the response does not say whether the server is set up", "GET /api/v2/setup")
        return allowed

    def require_operator(self):
        # type: () -> None
        """Raise FleetError unless the server has data, and the token may read all of it."""
        if self.is_empty():
            raise FleetError(EMPTY.format(self._url), reason="empty")
        self.get("/api/v2/orgs?limit=1")  # fails if the token is not accepted
        authorization = self._own_authorization()
        if authorization and not store.allows(authorization, "read", "authorizations"):
            raise self._refused("is not an operator token")

    def _own_authorization(self):
        # type: () -> dict[str, t.Any]
        """Return the record of this client's token in the bolt file, or {}."""
        return store.Store(self._bolt_path, only=[store.TOKENS]).authorization(self._token)

    def _refused(self, why):
        # type: (str) -> FleetError
        problem = "The token {0} at {1}".format(why, self._url) if self._token else "No token is set"
        return FleetError(
            problem, remedy="set influxdb_token, or the module's option, to an operator token", reason="credentials"
        )

    def shard_sizes(self, name):
        # type: (str) -> dict[str, int]
        """Like that of Api, but from the metrics. The number of "series" is up to 30 seconds old."""
        try:
            metrics = to_native(b"".join(self._request("GET", "/metrics")))
        except FleetError:  # metrics-disabled
            return {}
        samples = re.findall(r'\n' + SIZE_METRICS[name] + r'{.*?\bid="(\d+)".*} (\S+)', metrics)
        return {shard_id: int(float(size)) for shard_id, size in samples}

    def started(self):
        # type: () -> list[t.Any]
        started = self.get("/ready").get("started")
        if not started:
            return []
        return [started]

    def shards(self):
        # type: () -> list[dict[str, t.Any]]
        """Return id, database, policy, start, end and expiry of each shard. The database is the id of its bucket."""
        # Only a backup of all metadata lists the shards, so they are read from the file.
        policies = store.Store(self._bolt_path, only=[store.METASTORE]).policies()
        shards = []
        for bucket_id, policy in sorted(policies.items()):
            for group in policy["shard_groups"]:
                common = {
                    "database": bucket_id,
                    "policy": store.POLICY,
                    "start": format_time(group["start_ns"]),
                    "end": format_time(group["end_ns"]),
                    "expiry": format_time(group["end_ns"] + policy["duration_ns"]) if policy["duration_ns"] else None,
                }
                shards += [dict(common, id=shard_id) for shard_id in group["shards"]]
        return shards

    def names(self, database, policy):
        # type: (str, str) -> t.Optional[tuple[str, str]]
        """Return the database and policy by which a query reaches a bucket, or None if none does.

        database is the id of the bucket. The names of a mapping are accepted too, and stand for themselves.
        """
        if self._names_by_bucket is None:
            self._names_by_bucket = self._read_mappings()
        bucket_id = to_native(database)
        if bucket_id in self._names_by_bucket:
            return self._names_by_bucket[bucket_id]
        if (database, policy) in self._unambiguous_names:
            return database, policy
        return None

    def _read_mappings(self):
        # type: () -> dict[str, tuple[str, str]]
        """Return by bucket the first unambiguous mapping in the token's organization, and remember all such names."""
        organization_id = self.own_organization()
        if not organization_id:
            return {}
        mappings = []
        for mapping in self._list(store.MAPPINGS, organization_id):
            names = (to_text(mapping["database"]), to_text(mapping["retention_policy"]))
            mappings.append((mapping["bucketID"], names))

        # Two mappings with the same names cannot be queried.
        counts = collections.Counter(names for _bucket_id, names in mappings)
        self._unambiguous_names = {names for names in counts if counts[names] == 1}
        names_by_bucket = {}  # type: dict[str, tuple[str, str]]
        for bucket_id, names in mappings:
            if names in self._unambiguous_names:
                names_by_bucket.setdefault(bucket_id, names)
        return names_by_bucket

    def databases_with_several_policies(self):
        # type: () -> list[str]
        """Return the quoted names of the InfluxQL databases that have several buckets, in all organizations."""
        if self._latest_mappings is None:  # a check of the metadata has usually just listed them
            self.objects(store.MAPPINGS)
        buckets = collections.defaultdict(set)
        for mapping in self._latest_mappings or ():
            buckets[mapping["orgID"], mapping["database"]].add(mapping["bucketID"])
        names = {database for (_organization, database), ids in buckets.items() if len(ids) > 1}
        return ['"{0}"'.format(to_native(name)) for name in sorted(names)]

    def listed(self):
        # type: () -> set[str]
        """Return the objects that the API lists, by their names in messages."""
        names = set()  # type: set[str]
        for bucket, kind in store.LISTED.items():
            names.update(store.name_of(kind, record["id"], record) for record in self.objects(bucket))
        return names

    def objects(self, bucket):
        # type: (bytes) -> list[dict[str, t.Any]]
        """Return the stored objects of one kind in all organizations. bucket: that of the bolt file."""
        is_per_organization = "{0}" in LISTS[bucket].path
        if is_per_organization:
            records = []  # type: list[dict[str, t.Any]]
            for organization in self._list(store.ORGANIZATIONS):
                records.extend(self._list(bucket, organization["id"]))
        else:
            records = list(self._list(bucket))
        if bucket == store.MAPPINGS:
            self._latest_mappings = records
        return [record for record in records if not record.get("virtual")]

    def _list(self, bucket, organization_id=""):
        # type: (bytes, str) -> t.Iterator[dict[str, t.Any]]
        """Yield the objects of a list, page by page. An object of an earlier page is not repeated."""
        endpoint = LISTS[bucket]
        path = endpoint.path.format(organization_id)
        title_field = store.TITLES.get(store.LISTED[bucket], "name")
        fields = ("id", title_field) + DETAILS.get(bucket, ())
        seen_ids = set()  # type: set[str]
        position = ""
        while True:
            query = "" if endpoint.paging == UNPAGED else "limit={0}{1}".format(PAGE_SIZE, position)
            page = self.get(path + query, endpoint.key, fields).get(endpoint.key) or []
            new_records = [record for record in page if record["id"] not in seen_ids]
            seen_ids.update(record["id"] for record in new_records)
            for record in new_records:
                yield record

            if endpoint.paging == UNPAGED or len(page) < PAGE_SIZE:
                return
            # Some versions ignore the paging parameter. Their page has nothing new, or is far too long.
            if not new_records or len(page) >= 2 * PAGE_SIZE:
                return
            continue_from = page[-1]["id"] if endpoint.paging == AFTER_ID else len(seen_ids)
            position = "&{0}={1}".format(endpoint.paging, continue_from)

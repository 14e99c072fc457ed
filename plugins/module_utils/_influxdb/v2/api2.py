# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries InfluxDB 2 from its own node. InfluxQL reaches a bucket only through a DBRP mapping in the organization of the token."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import json
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError
from ..._host.paths import os_path
from ..._host.store import native
from ..api.node_client import Api
from ..api.query import QueryFailed
from ..api.timestamps import format_time
from . import listing, store

try:
    from typing import Any, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PAGE = 100
LISTS = {
    store.ORGANIZATIONS: ("/api/v2/orgs?", "orgs", "offset"),
    store.BUCKETS: ("/api/v2/buckets?orgID={0}&", "buckets", "offset"),
    store.USERS: ("/api/v2/users?", "users", "offset"),
    store.TOKENS: ("/api/v2/authorizations?", "authorizations", ""),
    store.V1_USERS: ("/private/legacy/authorizations?", "authorizations", ""),
    store.MAPPINGS: ("/api/v2/dbrps?orgID={0}&", "content", ""),
    store.TASKS: ("/api/v2/tasks?orgID={0}&", "tasks", "after"),
    store.DASHBOARDS: ("/api/v2/dashboards?orgID={0}&", "dashboards", "offset"),
}
"""The path, the key in the response and the paging parameter of each list."""
DETAILS = {
    store.BUCKETS: ("retentionRules",),
    store.MAPPINGS: ("virtual", "bucketID", "retention_policy", "default"),
    store.V1_USERS: ("status", "permissions"),
}
"""The fields that are kept besides the id and the name."""
SIZES = {"cache": "storage_cache_inuse_bytes", "files": "storage_tsm_files_disk_bytes"}
EMPTY = "InfluxDB at {0} is empty: it has no organization, and lets anyone set it up"


def connect(params):
    # type: (Dict[str, Any]) -> Api
    """Return the client for the options of a module: that of 2.x if they name a bolt file."""
    if not params.get("bolt_path"):
        return Api(params)
    api = Api2(params)
    api.require_operator()
    return api


class Api2(Api):
    """params: those of Api, and bolt_path."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        super(Api2, self).__init__(params)
        self._token = params["token"] or ""
        self._headers["Authorization"] = "Token " + to_native(self._token)
        self._bolt_path = os_path(params["bolt_path"])
        self._names = None  # type: Optional[Dict[str, Tuple[str, str]]]
        self._mapped = set()  # type: Set[Tuple[str, str]]

    def get(self, path, key="", fields=()):
        # type: (str, str, Tuple[str, ...]) -> Dict[str, Any]
        """key names a list in the response, of whose objects only these fields are needed."""
        try:
            pieces = self._request("GET", path)
            found = dict(
                listing.parse(pieces, key, fields) if key else native(json.loads(b"".join(pieces).decode("utf-8")))
            )
        except (ValueError, TypeError):
            found = {"code": "", "message": "the response is not a JSON object"}
        except FleetError as error:
            if error.facts.get("reason") != "credentials":
                raise
            raise self._refused("is not accepted")
        if key and key not in found and "code" not in found:
            found = {"code": "", "message": "the response has no list " + key}
        if "code" in found:
            raise QueryFailed(found.get("message"), "GET " + path)
        return found

    def is_empty(self):
        # type: () -> bool
        """A server that has not found its data passes every health check."""
        allowed = self.get("/api/v2/setup").get("allowed")
        if not isinstance(allowed, bool):
            raise QueryFailed("the response does not say whether the server is set up", "GET /api/v2/setup")
        return allowed

    def require_operator(self):
        # type: () -> None
        """Raise FleetError unless the server has data, and the token may read all of it."""
        if self.is_empty():
            raise FleetError(EMPTY.format(self._url), reason="empty")
        self.get("/api/v2/orgs?limit=1")
        authorization = store.Store(self._bolt_path, only=[store.TOKENS]).authorization(self._token)
        if authorization and not store.allows(authorization, "read", "authorizations"):
            raise self._refused("is not an operator token")

    def _refused(self, why):
        # type: (str) -> FleetError
        problem = "The token {0} at {1}".format(why, self._url) if self._token else "No token is set"
        return FleetError(
            problem, remedy="set influxdb_token, or the module's option, to an operator token", reason="credentials"
        )

    def shard_sizes(self, name):
        # type: (str) -> Dict[str, int]
        try:
            text = to_native(b"".join(self._request("GET", "/metrics")))
        except FleetError:  # metrics-disabled
            return {}
        return {
            shard: int(float(size))
            for shard, size in re.findall(r'\n' + SIZES[name] + r'{.*?\bid="(\d+)".*} (\S+)', text)
        }

    def started(self):
        # type: () -> List[Any]
        started = self.get("/ready").get("started")
        if not started:
            return []
        return [started]

    def shards(self):
        # type: () -> List[Dict[str, Any]]
        """Only a backup of all metadata lists the shards, so they are read from the file."""
        shards = []
        for bucket, policy in sorted(store.Store(self._bolt_path, only=[store.METASTORE]).policies().items()):
            for group in policy["shard_groups"]:
                described = {
                    "database": bucket,
                    "policy": store.POLICY,
                    "start": format_time(group["start_ns"]),
                    "end": format_time(group["end_ns"]),
                    "expiry": format_time(group["end_ns"] + policy["duration_ns"]) if policy["duration_ns"] else None,
                }
                shards += [dict(described, id=shard) for shard in group["shards"]]
        return shards

    def names(self, database, policy):
        # type: (str, str) -> Optional[Tuple[str, str]]
        """The names of a mapping stand for themselves. Two mappings with the same names cannot be queried."""
        if self._names is None:
            self._names = self._read_mappings()
        if to_native(database) in self._names:
            return self._names[to_native(database)]
        return (database, policy) if (database, policy) in self._mapped else None

    def _read_mappings(self):
        # type: () -> Dict[str, Tuple[str, str]]
        """Return by bucket the first unambiguous mapping in the token's organization, and remember all such mappings."""
        organization = store.Store(self._bolt_path, only=[store.TOKENS]).authorization(self._token).get("orgID")
        if not organization:
            return {}
        pairs = []
        for mapping in self._list(store.MAPPINGS, organization):
            pairs.append((mapping["bucketID"], (to_text(mapping["database"]), to_text(mapping["retention_policy"]))))
        counts = collections.Counter(names for _bucket, names in pairs)
        self._mapped = {names for names in counts if counts[names] == 1}
        return {bucket: names for bucket, names in reversed(pairs) if names in self._mapped}

    def listed(self):
        # type: () -> Set[str]
        """Return the objects that the API lists, by their names in messages."""
        names = set()  # type: Set[str]
        for bucket, kind in store.LISTED.items():
            names.update(store.name_of(kind, record["id"], record) for record in self.objects(bucket))
        return names

    def objects(self, bucket):
        # type: (bytes) -> List[Dict[str, Any]]
        """Return the stored objects of one kind in all organizations. bucket: that of the bolt file."""
        path, _key, _paging = LISTS[bucket]
        if "{0}" in path:
            records = []  # type: List[Dict[str, Any]]
            for organization in self._list(store.ORGANIZATIONS):
                records.extend(self._list(bucket, organization["id"]))
        else:
            records = list(self._list(bucket))
        return [record for record in records if not record.get("virtual")]

    def _list(self, bucket, organization=""):
        # type: (bytes, Any) -> Iterator[Dict[str, Any]]
        """Yield the objects of a list, page by page."""
        path, key, paging = LISTS[bucket]
        fields = ("id", store.TITLES.get(store.LISTED[bucket], "name")) + DETAILS.get(bucket, ())
        seen, position = set(), ""  # type: Set[str], str
        while True:
            query = "limit={0}{1}".format(PAGE, position) if paging else ""
            page = self.get(path.format(organization) + query, key, fields).get(key) or []
            new = [record for record in page if record["id"] not in seen]
            seen.update(record["id"] for record in new)
            for record in new:
                yield record
            # Some versions ignore the paging parameter, so a list ends with a page that has nothing new, or is far too long.
            if not paging or not new or not PAGE <= len(page) < 2 * PAGE:
                return
            position = "&{0}={1}".format(paging, page[-1]["id"] if paging == "after" else len(seen))

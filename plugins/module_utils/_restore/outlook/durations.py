# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the durations of InfluxDB's policies through its API, also before the restored server has started.

A check can come seconds after the start, and the inventory's credentials may not be the backup's. So a temporary server
makes the change. Its copy replaces the metadata only if it has the new durations and the same logins.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError
from ..._host import files
from ..._host.store import make_dir
from ..._influxdb.api.query import FORM, encode_form, parse_series, quote
from ..._influxdb.api.timestamps import BILLION
from ..._influxdb.formats import meta_file
from ..._influxdb.v2 import store
from . import influxdb_state, temporary_server
from .retention import INFINITE

try:
    from typing import Any, Callable, Dict, List, Mapping  # noqa: F401 (read by type comments)

    from .server_files import ServerFiles  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


def statement(policy, duration):
    # type: (Mapping[str, Any], int) -> str
    """Return the InfluxQL that gives a policy of 1.x a duration."""
    length = "INF" if duration == INFINITE else "{0}s".format(duration)
    return u"ALTER RETENTION POLICY {0} ON {1} DURATION {2}".format(
        quote(policy["policy"]), quote(policy["database"]), length
    )


def bucket_update(duration):
    # type: (int) -> str
    """Return the body of the request that gives a bucket of 2.x a duration."""
    return json.dumps({"retentionRules": [{"type": "expire", "everySeconds": duration}]}, sort_keys=True)


def lengthen(product, threats, send, headers):
    # type: (str, List[Dict[str, Any]], Callable[..., Any], Dict[str, str]) -> None
    """Give each policy in a result of retention.threats() the duration that keeps its shards. Raises FleetError."""
    for threat in threats:
        if product == "influxdb2":
            body = to_bytes(bucket_update(threat["keeping"]))
            response = send("PATCH", "/api/v2/buckets/" + threat["database"], body=body, headers=headers)
        else:
            body = encode_form({"q": statement(threat, threat["keeping"])})
            response = send("POST", "/query", body=body, headers=dict(headers, **FORM))
        if response.status != 200:
            problem = "The server refused to change the duration of {0}, with status {1}"
            raise FleetError(problem.format(threat["name"], response.status))
        if product != "influxdb2":
            list(parse_series([to_bytes(response.text)], "ALTER RETENTION POLICY"))  # raises the statement's error


def lengthen_offline(server_files, threats, launcher, directory):
    # type: (ServerFiles, List[Dict[str, Any]], Any, str) -> None
    """Like lengthen(), for a stopped server. directory: a temporary one. Raises FleetError, and then changes nothing."""
    path = influxdb_state.metadata_file(server_files.data)
    files.remove_entry(directory)
    make_dir(directory)
    is_v2 = "bolt" in server_files.data
    server_class = temporary_server.Server2 if is_v2 else temporary_server.Server
    stored = _stored_by_2x if is_v2 else _stored_by_1x
    server = server_class(launcher, directory)
    with server:
        copy = server.take(path)
        with server.serving() as send:
            lengthen("influxdb2" if is_v2 else "influxdb", threats, send, server.headers)
        _require_changed(stored(path), stored(copy), threats)
        temporary_server.put_back(copy, path)


def _stored_by_1x(path):
    # type: (str) -> Dict[str, Any]
    """Return the durations in a metadata file, and the other things that must stay."""
    metastore = meta_file.load(path)
    durations = _durations(metastore)
    others = [metastore["databases"], metastore["users"], meta_file.password_digests(path)]
    return {"durations": durations, "others": others}


def _stored_by_2x(path):
    # type: (str) -> Dict[str, Any]
    return {"durations": _durations(store.Store(path).metastore()), "others": temporary_server.logins_of_2x(path)}


def _require_changed(before, after, threats):
    # type: (Dict[str, Any], Dict[str, Any], List[Dict[str, Any]]) -> None
    expected = dict(before["durations"])
    for threat in threats:
        expected[threat["database"], threat["policy"]] = threat["keeping"] * BILLION
    if after["durations"] != expected:
        raise FleetError("The temporary server has not stored the new durations")
    if after["others"] != before["others"]:
        raise FleetError("The temporary server has changed more than the durations")


def _durations(metastore):
    # type: (Dict[str, Any]) -> Dict[Any, int]
    """Take the durations out of a parsed metastore, and return them by database and policy."""
    durations = {}
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            durations[database["name"], policy["name"]] = policy.pop("duration_ns")
    return durations

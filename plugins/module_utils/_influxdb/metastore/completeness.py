# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a metastore against the server's metadata and the shards on disk.

Every version accepts a stale metastore. New shards then reuse ids that exist on disk, and one database serves the points of
another (observed with 1.4.3).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import container_to_text, to_native

from ..._errors import FleetError
from ..._host.paths import list_dir, path_text
from ..api.metadata import INTERNAL, masked_destinations
from ..formats.meta_file import shards_of
from ..formats.shards import subdirectories

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)

    Shard = Tuple[str, str, int]
    """Database, policy and shard id."""
    Facts = Dict[Tuple[str, ...], Dict[str, Any]]
    """The properties of each object, by its kind and names."""
except ImportError:  # Python 2.7 on the node has no typing
    pass

# How Go writes a duration (time.Duration.String).
DURATION = re.compile(r"^-?(?:\d+(?:\.\d+)?(?:h|ms|m|s|us|\xb5s|ns))+$")
DURATION_PART = re.compile(r"(\d+)(?:\.(\d+))?(h|ms|m|s|us|\xb5s|ns)")
NANOSECONDS = {"h": 3600 * 10**9, "m": 60 * 10**9, "s": 10**9, "ms": 10**6, "us": 10**3, u"\xb5s": 10**3, "ns": 1}


def differences(shown, found):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    """List the differences between the metadata from influxdb_info and a metastore."""
    try:
        server = server_facts(container_to_text(shown))
    except (KeyError, TypeError, AttributeError) as error:
        raise FleetError(
            "The option expect cannot be understood ({0!r})".format(error),
            "the metadata result of influxdb_info",
            "pass that result unchanged",
        )
    backup = metastore_facts(container_to_text(found))
    # The server creates this database by itself, which may happen after its metadata was read.
    own = {key for key in backup if key[0] in ("database", "policy") and key[1] == INTERNAL}
    return (
        ["{0} is missing".format(_named(key)) for key in sorted(set(server) - set(backup))]
        + ["{0} is not on the server".format(_named(key)) for key in sorted(set(backup) - set(server) - own)]
        + [
            text
            for key in sorted(set(server) & set(backup))
            for text in _unequal(_named(key), server[key], backup[key])
        ]
    )


def _named(key):
    # type: (Tuple[str, ...]) -> str
    return to_native(u"{0} {1}".format(key[0], u".".join(u'"{0}"'.format(name) for name in key[1:])))


def _unequal(name, server, backup):
    # type: (str, Dict[str, Any], Dict[str, Any]) -> Iterator[str]
    """Properties that the server does not report are None, such as the shard group duration before 0.12."""
    for key in sorted(server):
        if server[key] is not None and server[key] != backup[key]:
            pair = [to_native(u"{0}".format(side[key])) for side in (server, backup)]
            yield "{0} has a different {1}: the server shows {2}, the backup {3}".format(name, key, *pair)


def server_facts(metadata):
    # type: (Dict[str, Any]) -> Facts
    facts = {}  # type: Facts
    for database in metadata["databases"]:
        _add_database(facts, database)
        for policy in database["retention_policies"]:
            facts["policy", database["name"], policy["name"]] = {
                "duration": nanoseconds(policy["duration"]),
                "shard group duration": policy["shard_group_duration"] and nanoseconds(policy["shard_group_duration"]),
                "number of replicas": policy["replica_n"],
                "default flag": policy["default"],
            }
        for one in database["subscriptions"]:
            _add_subscription(facts, database["name"], one["policy"], one)
    return _add_users(facts, metadata["users"])


def metastore_facts(metastore):
    # type: (Dict[str, Any]) -> Facts
    facts = {}  # type: Facts
    for database in metastore["databases"]:
        _add_database(facts, database)
        for policy in database["retention_policies"]:
            facts["policy", database["name"], policy["name"]] = {
                "duration": policy["duration_ns"],
                "shard group duration": policy["shard_group_duration_ns"],
                "number of replicas": policy["replica_n"],
                "default flag": policy["name"] == database["default_policy"],
            }
            for one in policy["subscriptions"]:
                _add_subscription(facts, database["name"], policy["name"], one)
    return _add_users(facts, metastore["users"])


def _add_database(facts, database):
    # type: (Facts, Dict[str, Any]) -> None
    facts["database", database["name"]] = {}
    for one in database["continuous_queries"]:
        facts["continuous query", database["name"], one["name"]] = {"query": one["query"]}


def _add_subscription(facts, database, policy, one):
    # type: (Facts, str, str, Dict[str, Any]) -> None
    facts["subscription", database, policy, one["name"]] = {
        "mode": one["mode"],
        "list of destinations": u", ".join(masked_destinations(one["destinations"])),
    }


def _add_users(facts, users):
    # type: (Facts, List[Dict[str, Any]]) -> Facts
    for user in users:
        facts["user", user["name"]] = {"admin flag": user["admin"]}
        for database, privilege in user["grants"].items():
            facts["grant", user["name"], database] = {"privilege": privilege}
    return facts


def nanoseconds(text):
    # type: (str) -> int
    """Convert a Go duration such as 168h0m0s to nanoseconds."""
    if not DURATION.match(text):
        raise FleetError("The duration {0} cannot be understood".format(to_native(text)), "a duration such as 168h0m0s")
    total = 0
    for whole, part, unit in DURATION_PART.findall(text):
        size = NANOSECONDS[unit]
        total += int(whole) * size + int(part or 0) * size // 10 ** len(part)
    return -total if text.startswith("-") else total


# Shards on disk


def shards_on_disk(directories):
    # type: (List[str]) -> Set[Shard]
    """List the shards of any format in the data and WAL directories."""
    return {
        (path_text(database), path_text(policy), int(number))
        for directory in directories
        for database in subdirectories(directory)
        for policy in subdirectories(os.path.join(directory, database))
        for number in list_dir(os.path.join(directory, database, policy))
        if number.isdigit() and database != INTERNAL
    }


def named_on_disk(directories):
    # type: (List[str]) -> Dict[str, List[str]]
    """Derive the databases and policies from directory names."""
    found = {}  # type: Dict[str, Set[str]]
    for directory in directories:
        for database in subdirectories(directory):
            found.setdefault(path_text(database), set()).update(
                path_text(name) for name in subdirectories(os.path.join(directory, database))
            )
    return {database: sorted(policies) for database, policies in found.items() if database != INTERNAL}


def unknown_on_disk(on_disk, metastore):
    # type: (Set[Shard], Dict[str, Any]) -> List[str]
    """List the shards on disk that the metastore lacks. Its deleted shards count as known."""
    missing = on_disk - shards_of(metastore, deleted=True)
    return [
        "shard {0[2]} of \"{0[0]}\".\"{0[1]}\" is on disk, but missing from the backup".format(shard)
        for shard in sorted(missing)
    ]


def unknown_to_backup(expected, metastore):
    # type: (Set[Shard], Dict[str, Any]) -> List[str]
    """List the server's shards that the metastore lacks."""
    missing = expected - shards_of(metastore)
    return ["shard {0[2]} of \"{0[0]}\".\"{0[1]}\" is missing".format(shard) for shard in sorted(missing)]

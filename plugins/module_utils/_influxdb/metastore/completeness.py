# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a metastore against the server's metadata and the shards on disk.

Every version accepts a stale metastore. New shards then reuse ids that exist on disk, and one database serves the
points of another (observed with 1.4.3).

So both sides become facts: the properties of each database, policy, continuous query, subscription, user and grant.
Each difference is one sentence. The database _internal may be in the metastore alone, and its shards are ignored.
Passwords are not compared, nor the secrets in a subscription's URLs, nor a property that the server does not report.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible.module_utils.common.text.converters import container_to_text, to_native

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.paths import list_dir, path_text
from ..api.durations import NANOSECONDS
from ..api.metadata import INTERNAL, masked_destinations
from ..formats.meta_file import shards_of
from ..formats.shards import subdirectories

Shard = t.Tuple[str, str, int]
"""Database, policy and shard id."""
Facts = t.Dict[t.Tuple[str, ...], t.Dict[str, t.Any]]
"""The properties of each object, by its kind and names."""

# How Go writes a duration (time.Duration.String).
DURATION = re.compile(r"^-?(?:\d+(?:\.\d+)?(?:h|ms|m|s|us|\xb5s|ns))+$")
DURATION_PART = re.compile(r"(\d+)(?:\.(\d+))?(h|ms|m|s|us|\xb5s|ns)")


def differences(shown, metastore):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """List the differences between the metadata from influxdb_info and a metastore."""
    try:
        server = server_facts(container_to_text(shown))
    except (KeyError, TypeError, AttributeError) as error:
        raise FleetError(
            "The option expect cannot be understood ({0!r})".format(error),
            "the metadata result of influxdb_info",
            "pass that result unchanged",
        )
    backup = metastore_facts(container_to_text(metastore))

    sentences = []
    for key in sorted(set(server) - set(backup)):
        sentences.append("{0} is missing".format(object_name(key)))
    for key in sorted(set(backup) - set(server)):
        # The server creates _internal by itself, which may happen after its metadata was read.
        if not _is_internal(key):
            sentences.append("{0} is not on the server".format(object_name(key)))
    for key in sorted(set(server) & set(backup)):
        sentences.extend(_different_properties(object_name(key), server[key], backup[key]))
    return sentences


def _is_internal(key):
    # type: (tuple[str, ...]) -> bool
    """Return whether a key of the facts is that of the database _internal, or of one of its policies."""
    kind, database = key[:2]
    return kind in ("database", "policy") and database == INTERNAL


def object_name(key):
    # type: (tuple[str, ...]) -> str
    """Return an object's name in messages, such as: policy "telegraf"."autogen"."""
    kind = key[0]
    quoted_names = [u'"{0}"'.format(name) for name in key[1:]]
    return to_native(u"{0} {1}".format(kind, u".".join(quoted_names)))


def _different_properties(name, server, backup):
    # type: (str, dict[str, t.Any], dict[str, t.Any]) -> t.Iterator[str]
    """Yield a sentence for each property of one object that differs."""
    for label in sorted(server):
        if server[label] is None:  # not reported, such as the shard group duration before 0.12
            continue
        if server[label] != backup[label]:
            shown = to_native(u"{0}".format(server[label]))
            stored = to_native(u"{0}".format(backup[label]))
            yield "{0} has a different {1}: the server shows {2}, the backup {3}".format(name, label, shown, stored)


def server_facts(metadata):
    # type: (dict[str, t.Any]) -> Facts
    """Return the facts of the metadata from influxdb_info."""
    facts = {}  # type: Facts
    for database in metadata["databases"]:
        _add_database(facts, database)
        for policy in database["retention_policies"]:
            duration = nanoseconds(policy["duration"])
            shard_group_duration = policy["shard_group_duration"]
            if shard_group_duration:
                shard_group_duration = nanoseconds(shard_group_duration)
            facts["policy", database["name"], policy["name"]] = {
                "duration": duration,
                "shard group duration": shard_group_duration,
                "number of replicas": policy["replica_n"],
                "default flag": policy["default"],
            }
        for subscription in database["subscriptions"]:
            _add_subscription(facts, database["name"], subscription["policy"], subscription)
    _add_users(facts, metadata["users"])
    return facts


def metastore_facts(metastore):
    # type: (dict[str, t.Any]) -> Facts
    """Return the facts of a parsed metastore."""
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
            for subscription in policy["subscriptions"]:
                _add_subscription(facts, database["name"], policy["name"], subscription)
    _add_users(facts, metastore["users"])
    return facts


def _add_database(facts, database):
    # type: (Facts, dict[str, t.Any]) -> None
    """Add a database and its continuous queries."""
    facts["database", database["name"]] = {}
    for query in database["continuous_queries"]:
        facts["continuous query", database["name"], query["name"]] = {"query": query["query"]}


def _add_subscription(facts, database, policy, subscription):
    # type: (Facts, str, str, dict[str, t.Any]) -> None
    facts["subscription", database, policy, subscription["name"]] = {
        "mode": subscription["mode"],
        "list of destinations": u", ".join(masked_destinations(subscription["destinations"])),
    }


def _add_users(facts, users):
    # type: (Facts, list[dict[str, t.Any]]) -> None
    """Add the users and their grants."""
    for user in users:
        facts["user", user["name"]] = {"admin flag": user["admin"]}
        for database, privilege in user["grants"].items():
            facts["grant", user["name"], database] = {"privilege": privilege}


def nanoseconds(text):
    # type: (str) -> int
    """Convert a Go duration such as 168h0m0s to nanoseconds."""
    if not DURATION.match(text):
        raise FleetError("The duration {0} cannot be understood".format(to_native(text)), "a duration such as 168h0m0s")
    total = 0
    for whole, decimals, unit in DURATION_PART.findall(text):
        unit_ns = NANOSECONDS[unit]
        total += int(whole) * unit_ns
        if decimals:
            total += int(decimals) * unit_ns // 10 ** len(decimals)
    return -total if text.startswith("-") else total


# Shards on disk


def shard_paths(directories):
    # type: (t.Sequence[str]) -> dict[Shard, list[str]]
    """Return the paths of each shard of any format in the data and WAL directories."""
    paths = {}  # type: dict[Shard, list[str]]
    for directory in directories:
        for database in subdirectories(directory):
            for policy in subdirectories(os.path.join(directory, database)):
                policy_dir = os.path.join(directory, database, policy)
                for name in list_dir(policy_dir):
                    if name.isdigit():
                        shard = (path_text(database), path_text(policy), int(name))
                        paths.setdefault(shard, []).append(os.path.join(policy_dir, name))
    return paths


def shards_on_disk(directories):
    # type: (t.Sequence[str]) -> set[Shard]
    """List the shards in the data and WAL directories, except those of _internal."""
    return {shard for shard in shard_paths(directories) if shard[0] != INTERNAL}


def shard_name(shard):
    # type: (Shard) -> str
    database, policy, shard_id = shard
    return 'shard {0} of "{1}"."{2}"'.format(shard_id, database, policy)


def named_on_disk(directories):
    # type: (list[str]) -> dict[str, list[str]]
    """Return the policies of each database except _internal, from the names of their directories."""
    policies_by_database = {}  # type: dict[str, set[str]]
    for directory in directories:
        for database in subdirectories(directory):
            policies = policies_by_database.setdefault(path_text(database), set())
            policies.update(path_text(policy) for policy in subdirectories(os.path.join(directory, database)))
    return {database: sorted(names) for database, names in policies_by_database.items() if database != INTERNAL}


def unknown_on_disk(on_disk, metastore):
    # type: (set[Shard], dict[str, t.Any]) -> list[str]
    """List the shards on disk that the metastore lacks. Its deleted shards count as known."""
    missing = on_disk - shards_of(metastore, deleted=True)
    return [shard_name(shard) + " is on disk, but missing from the backup" for shard in sorted(missing)]


def unknown_to_backup(expected, metastore):
    # type: (set[Shard], dict[str, t.Any]) -> list[str]
    """List the server's shards that the metastore lacks. One that it marks as deleted has expired since."""
    missing = expected - shards_of(metastore, deleted=True)
    return [shard_name(shard) + " is missing" for shard in sorted(missing)]

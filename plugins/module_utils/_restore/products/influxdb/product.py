# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What InfluxDB 1 and 2 have in common: the layout of their shards, and the metastore that lists them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .... import _annotations as t  # noqa: F401
from ...._errors import FleetError
from ...._host.paths import os_path
from ...._influxdb.api.metadata import INTERNAL
from ...._influxdb.api.timestamps import BILLION
from ...._influxdb.formats import meta_file
from ...._influxdb.server.units import nanoseconds
from ...._influxdb.snapshot.parts import refuse_empty_shard
from ...._influxdb.swap.swap_hooks import Version2Hooks
from ...._influxdb.verify.rounds import despite_errors
from ...._runtime.layout import is_below
from ...._swap.hooks import Hooks
from ...records import Forecast, Identity, Policy, Shard  # noqa: F401
from ...server_files import ServerFiles  # noqa: F401
from ..product import Product
from . import temporary_server

TRUE = ("1", "t", "true")
DEFAULT_INTERVAL = 1800.0
NEVER = 10 * 365 * 86400
"""2.x cannot disable retention. Operators, and our conversion, give it a check interval of decades instead."""


class InfluxDB(Product):
    packages = ("influxdb", "influxdb2")
    records = ("catch_up.json",)
    has_retention = True
    server_class = temporary_server.Server

    def metadata_file(self):
        # type: () -> str
        """Return the file with the metastore and the logins."""
        raise NotImplementedError

    def read_metastore(self, path):
        # type: (str) -> dict[str, t.Any]
        raise NotImplementedError

    def protected_content(self, path):
        # type: (str) -> t.Any
        """Return what a temporary server must not change in a metadata file, when it changes a duration."""
        raise NotImplementedError

    def ignores_strangers(self, directory):
        # type: (str) -> bool
        """The server takes every directory in its data directory for a database."""
        return not is_below(directory, self.data["data"])

    def refuse_empty_mount(self, directory):
        # type: (str) -> None
        refuse_empty_shard(directory, self.data["data"])

    def identity(self):
        # type: () -> t.Optional[Identity]
        if not os.path.exists(self.metadata_file()):
            return {"server": "", "shards": {}, "expiry": {}}
        try:
            metastore = despite_errors(lambda: self.read_metastore(self.metadata_file()))  # the server may be writing
        except (FleetError, EnvironmentError):
            return None
        shards = {}
        for database, policy, number in meta_file.shards_of(metastore):
            if database != INTERNAL:
                directory = os.path.join(self.data["data"], os_path(database), os_path(policy), str(number))
                shards[str(number)] = "present" if os.path.isdir(directory) else ""
        return {"server": str(metastore["cluster_id"]), "shards": shards, "expiry": _expiry(metastore)}

    def lengthen_offline(self, files, forecasts, workspace):
        # type: (ServerFiles, list[Forecast], str) -> None
        """A check can come seconds after the start, and the inventory's credentials may not be the backup's.

        So a temporary server makes the change. Its copy replaces the metadata only if nothing else has changed.
        """
        path = self.metadata_file()
        expected = take_durations(self.read_metastore(path))
        server = self.server_class(files, path, workspace)
        with server:
            copy = server.take(path)
            with server.serving() as send:
                for forecast in forecasts:
                    self.lengthen(forecast, send, server.headers)
                    expected[forecast["policy"]["database"], forecast["policy"]["policy"]] = (
                        forecast["duration"] * BILLION
                    )
            if take_durations(self.read_metastore(copy)) != expected:
                raise FleetError("The temporary server has not stored the new durations")
            if self.protected_content(copy) != self.protected_content(path):
                raise FleetError("The temporary server has changed more than the durations")
            server.put_back()


def take_durations(metastore):
    # type: (dict[str, t.Any]) -> dict[tuple[str, str], int]
    """Take the durations out of a parsed metastore, and return them by database and policy."""
    durations = {}
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            durations[database["name"], policy["name"]] = policy.pop("duration_ns")
    return durations


def _expiry(metastore):
    # type: (dict[str, t.Any]) -> dict[str, int]
    expiry = {}
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            if not policy["duration_ns"]:
                continue
            for group in policy["shard_groups"]:
                for number in group["shards"]:
                    expiry[str(number)] = (group["end_ns"] + policy["duration_ns"]) // BILLION
    return expiry


def policy_of(files, name, database, stored):
    # type: (ServerFiles, str, str, dict[str, t.Any]) -> Policy
    """stored: the policy in the metastore."""
    shards = []  # type: list[Shard]
    for group in stored["shard_groups"]:
        if group["deleted_ns"] is not None:
            continue
        for number in group["shards"]:
            directory = os.path.join(files.data["data"], os_path(database), os_path(stored["name"]), str(number))
            if os.path.isdir(files.located(directory)):  # a precreated shard has none
                shards.append({"id": number, "start": group["start_ns"] // BILLION, "end": group["end_ns"] // BILLION})
    duration = stored["duration_ns"] // BILLION
    return {"name": name, "database": database, "policy": stored["name"], "duration": duration, "shards": shards}


def check_interval(setting):
    # type: (str) -> t.Optional[float]
    """Return the seconds between retention checks, or None if there never is one."""
    length = nanoseconds(setting)
    if not length:
        return DEFAULT_INTERVAL
    seconds = length / BILLION
    return seconds if seconds < NEVER else None


def require_accepted(response, subject):
    # type: (t.Any, str) -> None
    if response.status != 200:  # the response can quote a URL
        raise FleetError("The server refused to change the {0}, with status {1}".format(subject, response.status))


def hooks_of_2x(parts):
    # type: (dict[str, str]) -> Hooks
    """Return the hooks for stopping InfluxDB 2, given the parts of its data or {}."""
    if not parts or not os.path.isfile(parts["bolt"]):
        return Hooks()
    return Version2Hooks(parts["bolt"], parts["data"])

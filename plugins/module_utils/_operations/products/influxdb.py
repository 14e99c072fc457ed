# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What node_service and node_swap need for InfluxDB. See selection.py."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401


def observer_of(product):
    # type: (str) -> t.Any
    if product in ("influxdb_data", "influxdb_meta"):
        from ..._influxdb.observe.cluster_observer import DataNodeObserver, MetaNodeObserver

        return DataNodeObserver if product == "influxdb_data" else MetaNodeObserver
    if product == "influxdb2":
        from ..._influxdb.conversion.observer import Influxdb2Observer

        return Influxdb2Observer
    if product == "influxdb_join":
        from ..._influxdb.join.observer import JoinObserver

        return JoinObserver
    from ..._influxdb.observe.observer import InfluxdbObserver

    return InfluxdbObserver


def data_changes(parameters, store, node):
    # type: (dict[str, t.Any], t.Any, t.Any) -> list[t.Any]
    """Return a swap's changes to the shards and the metastore."""
    from ..._influxdb.swap import data_changes as changes

    return changes.data_changes(parameters, store.backup_dir, node.run_command, node.now)


def snapshots(parameters, store, node):
    # type: (dict[str, t.Any], t.Any, t.Any) -> tuple[list[t.Any], t.Any]
    """Return the data changes that belong to a swap's snapshots, and the snapshots."""
    backup_dir = os.path.dirname(store.backup_dir)
    if parameters["conversion"]:
        from ..._influxdb.conversion import snapshots as converted_snapshots

        return converted_snapshots.from_options(parameters, backup_dir, node.probe)
    from ..._influxdb.swap import swap_snapshots

    return swap_snapshots.from_options(parameters, backup_dir, node.probe)


def remove_snapshots(backup_dir):
    # type: (str) -> None
    from ..._influxdb.snapshot import snapshot

    snapshot.remove_all(backup_dir)


def swap_hooks(parameters, store, node):
    # type: (dict[str, t.Any], t.Any, t.Any) -> t.Any
    from ..._influxdb.swap import swap_hooks as hooks

    return hooks.swap_hooks(parameters, store.backup_dir, node.run_command)

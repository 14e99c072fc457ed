# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the observer of a product's service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ._service.observer import Observer

try:
    from typing import Type  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def observer_of(product):
    # type: (str) -> Type[Observer]
    """Return the observer class of a product."""
    # Import only this product's observer, because a node compiles what it imports in every call.
    if product in ("cloudant", "couchdb"):
        from ._couchdb.observe.observer import CloudantObserver, CouchdbObserver

        return CloudantObserver if product == "cloudant" else CouchdbObserver
    if product in ("influxdb_data", "influxdb_meta"):
        from ._influxdb.observe.cluster_observer import DataNodeObserver, MetaNodeObserver

        return DataNodeObserver if product == "influxdb_data" else MetaNodeObserver
    if product == "haproxy":
        from ._haproxy.observer import HaproxyObserver

        return HaproxyObserver
    if product == "influxdb":
        from ._influxdb.observe.observer import InfluxdbObserver

        return InfluxdbObserver
    if product == "influxdb2":
        from ._influxdb.conversion.observer import Influxdb2Observer

        return Influxdb2Observer
    if product == "influxdb_join":
        from ._influxdb.join.observer import JoinObserver

        return JoinObserver
    return Observer

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects a product's part of an operation that serves all products.

The parts are imported by name, which Ansible does not follow. So each module decides which products are in its payload,
by importing their files itself. Those import their code late, because a node compiles what it imports in every call.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from importlib import import_module

from ... import _annotations as t  # noqa: F401


def part(name):
    # type: (str) -> t.Any
    """Return the file couchdb or influxdb of this directory."""
    package, _dot, _own_name = __name__.rpartition(".")
    return import_module(package + "." + name)


def observer_of(product):
    # type: (str) -> t.Any
    """Return the observer class of a product."""
    if product in ("cloudant", "couchdb", "haproxy"):
        return part("couchdb").observer_of(product)
    if product.startswith("influxdb"):
        return part("influxdb").observer_of(product)
    from ..._service.observer import Observer

    return Observer

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The three products of which a host can run one server each, side by side. They share the state directory and its lock.

A product includes all its editions: InfluxDB 0.7 to 2.x and Enterprise are one, and Cloudant Local's database and load
balancer count as CouchDB and HAProxy. A record whose name shows no product concerns all of them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from . import _annotations as t  # noqa: F401

INFLUXDB = "influxdb"
COUCHDB = "couchdb"
HAPROXY = "haproxy"
ALL = [INFLUXDB, COUCHDB, HAPROXY]
LABELS = {INFLUXDB: "InfluxDB", COUCHDB: "CouchDB", HAPROXY: "HAProxy"}
AMBIGUOUS = "other-server"
"""The finding, and the reason of an error, about a host with several products."""

_PREFIXES = (
    ("influx", INFLUXDB),
    ("revive", INFLUXDB),  # the change that brings InfluxDB 0.10 or 0.11 back up
    ("haproxy", HAPROXY),
    ("cloudant_lb", HAPROXY),
    ("cloudant-lb", HAPROXY),
    ("cloudant", COUCHDB),
    ("couchdb", COUCHDB),
    ("beam.smp", COUCHDB),
)
"""The first match counts."""


def product_of(name):
    # type: (t.Optional[str]) -> str
    """Return the product of a role, a change's id, a package or a program; or "" if the name shows none."""
    for prefix, product in _PREFIXES:
        if name and name.startswith(prefix):
            return product
    return ""


def concerns(name, product):
    # type: (t.Optional[str], str) -> bool
    """Return whether such a name may be one of a product. The product "" stands for the whole host."""
    return not product or product_of(name) in ("", product)


def labels(products, conjunction="and"):
    # type: (t.Iterable[str], str) -> str
    """Return the names of some products as part of a sentence."""
    names = [LABELS[product] for product in sorted(set(products), key=ALL.index)]
    if len(names) < 2:
        return "".join(names)
    return "{0} {1} {2}".format(", ".join(names[:-1]), conjunction, names[-1])


def how_to_choose(products):
    # type: (t.Iterable[str]) -> str
    """Return the remedy for a run that could mean any of some products."""
    options = ["-e fleet_product={0}".format(product) for product in sorted(set(products), key=ALL.index)]
    return "choose one with " + " or ".join(options)

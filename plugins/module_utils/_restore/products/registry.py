# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The products that node_restore restores, by the manifest's field product."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .couchdb import CouchDB
from .influxdb1 import InfluxDB1
from .influxdb2 import InfluxDB2
from .product import Product  # noqa: F401

PRODUCTS = {"influxdb": InfluxDB1, "influxdb2": InfluxDB2, "couchdb": CouchDB}  # type: dict[str, type[Product]]

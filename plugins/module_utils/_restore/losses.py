# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each product's function that finds in a backup's files what its server had lost. See _backup/damage.py."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._couchdb.backup import losses as couchdb
from .._influxdb.backup import losses as influxdb

FIND_LOSSES = {"influxdb": influxdb.find, "influxdb2": influxdb.find, "couchdb": couchdb.find}

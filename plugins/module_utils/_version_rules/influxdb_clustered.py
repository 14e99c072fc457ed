# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The version rules of InfluxDB Enterprise and InfluxDB Cluster. Those of their embedded InfluxDB are in influxdb.py.

A version has two numbers: 1.8.11-c1.2.0 is InfluxDB Cluster 1.2.0, built on InfluxDB 1.8.11. The rows are series of the
second number. Enterprise has the same series in both, and its rules are compared with the first.

Each row must state what earlier series cannot read. With either, the nodes cannot be rolled back one at a time, and the
path in plugin_utils/_plan/paths.py needs whole_rollback.
    new_metadata_format: the metadata of the meta nodes.
    new_handoff_format: the hinted handoff queues of the data nodes.

For a new series, also review the row of its embedded InfluxDB and the files that influxdb.py lists. is_open_cluster()
in module_utils/_release.py tells the products apart, and takes an InfluxDB Cluster from 1.8 on for Enterprise.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .table import Table

_FIELDS = ("new_metadata_format", "new_handoff_format")

ENTERPRISE = Table("influxdb_enterprise", required_fields=_FIELDS)

ENTERPRISE_1_0 = ENTERPRISE.row((1, 0), new_metadata_format=False, new_handoff_format=False)
ENTERPRISE_1_1 = ENTERPRISE.row((1, 1), new_metadata_format=False, new_handoff_format=False)

# InfluxDB Enterprise 1.2, Upgrading
ENTERPRISE_1_2 = ENTERPRISE.row((1, 2), new_metadata_format=True, new_handoff_format=False)

# Hinted handoff has one queue per shard (InfluxDB Enterprise 1.3 release notes).
ENTERPRISE_1_3 = ENTERPRISE.row((1, 3), new_metadata_format=False, new_handoff_format=True)
HAS_ANTI_ENTROPY = ENTERPRISE_1_3.begins("Data nodes can run the anti-entropy service.")

ENTERPRISE_1_4 = ENTERPRISE.row((1, 4), new_metadata_format=False, new_handoff_format=False)
ENTERPRISE_1_5 = ENTERPRISE.row((1, 5), new_metadata_format=False, new_handoff_format=False)

ENTERPRISE_1_6 = ENTERPRISE.row((1, 6), new_metadata_format=False, new_handoff_format=False)
NEEDS_SHARED_SECRET = ENTERPRISE_1_6.begins("A meta node with authentication needs one to start.", at=(1, 6, 4))

ENTERPRISE_1_7 = ENTERPRISE.row((1, 7), new_metadata_format=False, new_handoff_format=False)
ENTERPRISE_1_8 = ENTERPRISE.row((1, 8), new_metadata_format=False, new_handoff_format=False)
ENTERPRISE_1_9 = ENTERPRISE.row((1, 9), new_metadata_format=False, new_handoff_format=False)
ENTERPRISE_1_10 = ENTERPRISE.row((1, 10), new_metadata_format=False, new_handoff_format=False)
ENTERPRISE_1_11 = ENTERPRISE.row((1, 11), new_metadata_format=False, new_handoff_format=False)

ENTERPRISE_1_12 = ENTERPRISE.row((1, 12), new_metadata_format=False, new_handoff_format=False)
# InfluxDB 1.12.3, pkg/tlsconfig/certconfig.go
CHECKS_KEY_MODE = ENTERPRISE_1_12.begins("A node inspects the mode of its private key.")
# influxdata/docs-v2#6474 announces it for this version, whose release notes do not list it. It may have come with 1.13.
TWO_REPLICAS = ENTERPRISE_1_12.begins("The default replication factor is at most 2, no longer 3.", at=(1, 12, 3))

CLUSTER = Table("influxdb_cluster", required_fields=_FIELDS)

# Matches the versions whose users can be read from a meta node: those of InfluxDB Cluster, all built on InfluxDB 1.8.
CLUSTER_VERSION_PATTERN = r"1\.8\.\d+-c1\.[0-7]\."

CLUSTER_1_0 = CLUSTER.row((1, 0), new_metadata_format=False, new_handoff_format=False)
CLUSTER_1_1 = CLUSTER.row((1, 1), new_metadata_format=False, new_handoff_format=False)
CLUSTER_1_2 = CLUSTER.row((1, 2), new_metadata_format=False, new_handoff_format=False)

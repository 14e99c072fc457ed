# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - influxdb_cluster_rebalance - ``compare`` compares every value of all replicas. The role does so on every run.
  - InfluxDB cluster modules - change InfluxDB Enterprise with ``influxd-ctl`` (``method``, ``program``).
  - >-
    InfluxDB cluster modules - the checks before a change query the data nodes, and need the ``influxdb`` library and an administrator.
    Set ``data_nodes`` if the nodes cannot be reached by their cluster names.
bugfixes:
  - influxdb_cluster_member - refuse to add a data node that has shards, which mixed databases.
  - InfluxDB cluster modules - remove a node or replica only after another replica was read and found complete.
  - influxdb_cluster_truncate, influxdb_cluster_rebalance - future-dated points block the truncation (``future-points``).
  - influxdb_enterprise - outdated gossip no longer stops an upgrade or skips its verification.
  - influxdb_cluster_info, influxdb_hinted_handoff_info - accept responses without the fields of later InfluxDB Enterprise versions.
  - influxdb_transfer - read write failures from the ``cluster`` statistics of InfluxDB Enterprise.
  - influxdb_cluster_shard - ``state=present`` restores a replica that its owner has lost.

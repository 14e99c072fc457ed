# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    influxdb_to_enterprise - new playbook and role that move the data of running InfluxDB servers into a cluster of InfluxDB Enterprise or InfluxDB
    Cluster, while clients write.
  - influxdb_metadata - new module that creates the databases, users and continuous queries of one InfluxDB server on another one.
  - influxdb_writers_info - new module that shows who writes to InfluxDB servers.
  - influxdb_fingerprint - can be limited to some databases, compare points alone, and compare values of some series.

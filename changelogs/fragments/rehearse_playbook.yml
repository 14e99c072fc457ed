# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - rehearse playbook - starts the new InfluxDB version on a snapshot of a node's data, verifies it, and reports start-up time and peak memory.
bugfixes:
  - influxdb_rehearsal - no longer opens the production server's HTTP access log.

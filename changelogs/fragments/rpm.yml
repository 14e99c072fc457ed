# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - rpm - upgrades and rollbacks support rpm nodes for InfluxDB, CouchDB and HAProxy. One run can mix rpm and dpkg nodes.
minor_changes:
  - fleet_package - reads rpm packages.

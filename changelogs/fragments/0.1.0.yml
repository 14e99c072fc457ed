# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  The first release. It upgrades fleets of InfluxDB OSS, InfluxDB Enterprise, Apache CouchDB and Cloudant Local, verifies their data, and
  rolls a failed node back if the product allows it.
known_issues:
  - InfluxDB 0.7 and 0.8 - single nodes were tested with real servers, and clusters only with a simulator.
  - Cloudant Local - the product is no longer available, so its installer and tools are simulated in the tests.
  - InfluxDB Enterprise - not tested on Enterprise itself, only on the open source InfluxDB Cluster and a simulator.
  - CouchDB 2.x - only a source build of 2.3.1 was tested, not Apache's packages. See ``docs/cloudant_db.md``.

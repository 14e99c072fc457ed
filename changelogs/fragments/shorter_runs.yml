# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - all paths - a run needs fewer tasks per node.
  - influxdb role - inspects a node in one module call, and only once if it already runs the target.
  - fleet_package - caches a package's metadata in ``cache_dir``.
bugfixes:
  - influxdb role - detects a data directory that was moved under a running server, even after the server has recreated ``_internal``.

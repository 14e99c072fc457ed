# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    Every path compares the service before and after a change, in both directions: settings, listening addresses, TLS, access without credentials,
    administrators, logins and background work. A difference that no finding announced fails the node. Wider access needs its ``access-*`` finding
    in ``fleet_accept``, which includes a rollback to a version that opens more ports.
  - >-
    A rollback starts from the node's current files. Settings made since the upgrade stay in effect, and those that the old version cannot read
    stop the plan.
minor_changes:
  - >-
    influxdb role - an upgrade leaves the configuration file untouched if the new version reads it with the same effect.
    ``influxdb_config_method: merge`` always merges it into the package's file.
  - node_swap - add ``preserve``, ``rollback_files`` and ``files[].replaces``. If the old package's script fails, the installed version is started.
bugfixes:
  - >-
    A rollback undid every edit of the configuration, unit and environment files since the upgrade, which could turn authentication off.
    Preflight reports the InfluxDB nodes on which that has happened (``config-reverted``).
  - influxdb role - a continuous query that the new version cannot parse stops the run before the restart.
  - influxdb role - after a host crash just after the new version started, the next run reported nothing to do and never verified the data.
  - influxdb role - repeating a rollback that was killed before its verification also undid the upgrade before it.
  - A resumed run reported a downtime of zero.

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - influxdb_config - restore the option ``validate_with`` and the result ``candidate``.
  - fleet role - restore the entry points ``package`` and ``copies``.
deprecated_features:
  - influxdb_config - ``validate_with`` and ``candidate`` are deprecated. Use ``influxdb_rehearsal``, which starts the new binary with the configuration.
  - fleet role - the entry point ``package`` is deprecated in favor of ``packages`` and ``installer``, and ``copies`` in favor of the module ``node_copies``.
  - >-
    filters - these functions are restored and deprecated: ``chain`` and ``members`` of ``cloudant_db``, ``package_of`` and ``unproved`` of ``fleet``,
    ``copies_id`` of ``influxdb``, ``behind`` and ``turn`` of ``influxdb_legacy``, ``data_nodes``, ``differences`` and ``speaks_https`` of
    ``influxdb_rebalance``, and ``compared_with`` of ``influxdb_to_enterprise``.

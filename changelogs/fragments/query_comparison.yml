# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - influxdb_fingerprint, influxdb_legacy_fingerprint - the new option ``values`` compares every value by digest.
  - influxdb_fingerprint, influxdb_legacy_fingerprint - ``row_budget`` defaults to 0 (unlimited), and ``skipped`` lists what was not compared.
  - influxdb_info, influxdb_fingerprint - report and compare the retention policy write limits of InfluxDB 1.12.
bugfixes:
  - A password that occurs in a name or number no longer alters module results. The findings ``password-in-names`` and
    ``password-in-numbers`` no longer occur.
  - InfluxDB modules work with ``ping-auth-enabled``.
  - influxdb_fingerprint - queries are split to stay within ``max-select-series``, ``max-select-point`` and ``query-timeout``.
  - influxdb_fingerprint - added privileges, and series that retention removed, are not differences.
  - influxdb_legacy role - a partial verification neither completes an upgrade nor permits removing old shards unless it is accepted.

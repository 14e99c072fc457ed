# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - A damaged rpm header or archive gives a clear error, not a traceback or a huge allocation.
  - influxdb_shard_info - a damaged b1 or bz1 shard is reported with the format ``unknown`` and no longer exhausts memory.

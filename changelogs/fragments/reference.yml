# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - docs - add a generated reference of modules, role variables and findings, and tested examples of using the modules directly.
  - influxdb role - task names and messages use standard terms. Finding ids are unchanged.

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# With the host name in it, two inventory names of one machine do not share a lock.
__influxdb_rehearse_id: "{{ hostvars['localhost'].fleet_run.id }}-{{ inventory_hostname }}"
__influxdb_rehearse_dry: "{{ ansible_check_mode or fleet_plan_only | bool }}"

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Needs admin_password and databases (a list of names).
- name: Create the shard spaces of InfluxDB 0.8
  hosts: influxdb_legacy[0]
  gather_facts: false
  tasks:
    - name: Create the shard spaces, least specific first
      dbfleet.upgrade.influxdb_shard_space:
        port: "{{ http_port | default(8086) }}"
        username: "{{ admin_user | default('root') }}"
        password: "{{ admin_password }}"
        database: "{{ databases }}"
        name: "{{ item.name }}"
        regex: "{{ item.regex }}"
        # 0.8 silently omits shards if a query spans spaces with different durations.
        shard_duration: 30d
      loop:
        - {name: short_term, regex: "/.*/"}
        - {name: long_term, regex: "/^[A-Z].*/"}

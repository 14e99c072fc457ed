# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run this after shard_spaces.yml. Needs admin_password and databases (a list of names).
- name: Migrate the shards of InfluxDB 0.7
  hosts: influxdb_legacy
  become: true
  gather_facts: false
  tasks:
    - name: Start the migration and wait until every shard is migrated
      dbfleet.upgrade.influxdb_migrate_data:
        port: "{{ http_port | default(8086) }}"
        username: "{{ admin_user | default('root') }}"
        password: "{{ admin_password }}"
        data_dir: "{{ data_dir | default('/opt/influxdb/shared/data') }}"
        log_file: "{{ log_file | default('/opt/influxdb/shared/log.txt') }}"
        databases: "{{ databases }}"
        limit: 86400

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run this while InfluxDB 0.10 or 0.11 is still serving.
- name: Back up the InfluxDB metastore
  hosts: influxdb
  become: true
  gather_facts: false
  vars:
    base_dir: /var/lib/influxdb
    backup_dir: /var/backups/influxdb-metastore
  tasks:
    - name: Query the metadata that the backup must contain
      dbfleet.upgrade.influxdb_info:
        host: "{{ hostvars[inventory_hostname].ansible_host | default(inventory_hostname) }}"
        port: "{{ http_port | default(8086) }}"
        username: "{{ admin_user | default(omit) }}"
        password: "{{ admin_password | default(omit) }}"
        gather: [metadata, shards]
      delegate_to: localhost
      become: false
      register: server

    - name: Back up and verify the metastore
      dbfleet.upgrade.influxdb_metastore_backup:
        program: "{{ influxd | default('/usr/bin/influxd') }}"
        host: "127.0.0.1:{{ rpc_port | default(8088) }}"
        meta_dir: "{{ base_dir }}/meta"
        data_dir: "{{ base_dir }}/data"
        wal_dir: "{{ base_dir }}/wal"
        dest: "{{ backup_dir }}"
        expect: "{{ server.metadata }}"
        shards: "{{ server.shards }}"

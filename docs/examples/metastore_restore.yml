# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Returns the users, grants, retention policies, continuous queries and subscriptions of InfluxDB 1.x to those of a backup.
# Needs backup: its directory on the node. Adapt the directories below to the server's configuration.
# Preview it with --check --diff, and select the host with --limit.
- name: Restore the metastore of InfluxDB 1.x
  hosts: influxdb
  become: true
  gather_facts: false
  serial: 1
  module_defaults:
    dbfleet.upgrade.influxdb_metastore_restore:
      backup: "{{ backup }}"
      meta_dir: /var/lib/influxdb/meta
      data_dir: /var/lib/influxdb/data
      wal_dir: /var/lib/influxdb/wal
      force: true
      drop_shards: "{{ drop_shards | default([]) }}"
  tasks:
    - name: Check that the restore is needed and possible, before the server stops
      dbfleet.upgrade.influxdb_metastore_restore:
      check_mode: true
      register: preview

    - name: Restore while the server is stopped
      block:
        - name: Stop the server # noqa: no-handler (the restore needs it now)
          ansible.builtin.service:
            name: influxdb
            state: stopped
          when: preview is changed

        - name: Replace the metastore, and keep the old one
          dbfleet.upgrade.influxdb_metastore_restore:
          when: not ansible_check_mode
          diff: false
      always:
        - name: Start the server
          ansible.builtin.service:
            name: influxdb
            state: started

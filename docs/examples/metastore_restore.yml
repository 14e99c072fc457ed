# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Returns the users, grants, retention policies, continuous queries and subscriptions of InfluxDB 1.x to those of a backup.
# Needs backup: its directory on the node. Adapt the directories below to the server's configuration.
# If the restore would lose points, it fails and names their shards. To accept that, add -e 'drop_shards=[6,7]'.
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
      drop_shards: "{{ drop_shards | default([]) | string | from_yaml }}"
  tasks:
    - name: Check that the restore is needed and possible, before the server stops
      dbfleet.upgrade.influxdb_metastore_restore:
      check_mode: true
      register: preview
      changed_when: ansible_check_mode and preview.kept | default(none) is not none # in a real run, the restore shows the diff

    - name: Restore while the server is stopped
      block:
        - name: Stop the server
          ansible.builtin.service:
            name: influxdb
            state: stopped
          when: preview.kept is not none

        - name: Replace the metastore, and keep the old one
          dbfleet.upgrade.influxdb_metastore_restore:
          when: not ansible_check_mode
          register: restore

        - name: Show where the old metastore is # noqa: no-handler (also needed if the start fails)
          ansible.builtin.debug:
            msg: The old meta directory is kept. To undo the restore, run again with -e backup={{ restore.kept }}
          when: restore is changed
      always:
        - name: Start the server
          ansible.builtin.service:
            name: influxdb
            state: started

# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The vendor's procedure from InfluxDB 0.11 to 1.x. Needs package and config: the paths of the new deb and its configuration on the node.
- name: Upgrade InfluxDB 0.11 with its metastore
  hosts: influxdb
  become: true
  gather_facts: false
  tasks:
    - name: Check whether the metastore is still that of 0.11
      ansible.builtin.stat:
        path: /var/lib/influxdb/meta/raft.db
        get_checksum: false
      register: raft

    - name: Back up the metastore while the old version serves
      dbfleet.upgrade.influxdb_metastore_backup:
        dest: /var/backups/influxdb-metastore
      when: raft.stat.exists

    - name: Check for the backup, which a server that never ran 0.11 lacks
      ansible.builtin.stat:
        path: /var/backups/influxdb-metastore
      register: backup

    - name: Check that the package is complete, before the server stops
      ansible.builtin.command:
        argv: [dpkg-deb, --contents, "{{ package }}"]
      check_mode: false
      changed_when: false
      when: raft.stat.exists

    - name: Check that the configuration exists
      ansible.builtin.stat:
        path: "{{ config }}"
        follow: true
      register: new_config
      failed_when: not new_config.stat.isreg | default(false)

    - name: Check that the restore is possible
      dbfleet.upgrade.influxdb_metastore_restore:
        backup: /var/backups/influxdb-metastore
      check_mode: true
      changed_when: false
      when: raft.stat.exists or backup.stat.exists

    - name: Stop the old version, unless a new shard or user has outdated the backup
      when: raft.stat.exists
      block:
        - name: Stop the old version
          ansible.builtin.service:
            name: influxdb
            state: stopped

        - name: Check that the backup is still current
          dbfleet.upgrade.influxdb_metastore_backup:
            dest: /var/backups/influxdb-metastore
      rescue:
        - name: Start the old version again
          ansible.builtin.service:
            name: influxdb
            state: started

        - name: End the play
          ansible.builtin.fail:
            msg: The metadata changed between the backup and the stop. Run again.

    - name: Install the new version
      ansible.builtin.command:
        argv: [dpkg, --force-confold, --install, "{{ package }}"]
      changed_when: true
      when: raft.stat.exists

    - name: Replace raft.db with meta.db
      dbfleet.upgrade.influxdb_metastore_restore:
        backup: /var/backups/influxdb-metastore
      when: raft.stat.exists or backup.stat.exists

    - name: Update the configuration
      ansible.builtin.copy:
        src: "{{ config }}"
        dest: /etc/influxdb/influxdb.conf
        remote_src: true
        mode: preserve

    - name: Start the new version
      ansible.builtin.systemd_service:
        name: influxdb
        state: started
        daemon_reload: true

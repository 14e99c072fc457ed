# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The vendor's procedure from InfluxDB 0.7 to 0.8.3 on one server. Stop all writers first.
# Needs admin_password, and package: the path of the new deb on the node.
- name: Upgrade InfluxDB 0.7 and migrate its data
  hosts: influxdb_legacy
  become: true
  gather_facts: false
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy:
      username: root
      password: "{{ admin_password }}"
  tasks:
    # 0.8 does not apply the writes that are left in the WAL of 0.7.
    - name: Wait until the server has applied its writes
      ansible.builtin.uri:
        url: http://127.0.0.1:8086/sync
        url_username: root
        url_password: "{{ admin_password }}"
        force_basic_auth: true
      register: sync
      until: sync is success
      retries: 600
      delay: 1

    - name: Query the version and the databases
      dbfleet.upgrade.influxdb_legacy_info:
      register: server

    - name: Replace 0.7
      when: server.version is version('0.8', '<')
      block:
        - name: Refuse the series and points that 0.8 would leave behind
          dbfleet.upgrade.influxdb_legacy_info:
            gather: [migration]
          register: obstacles
          failed_when: obstacles.migration is undefined or obstacles.migration.unmigratable + obstacles.migration.future != []

        - name: Check that the package is complete, before the server stops
          ansible.builtin.command:
            argv: [dpkg-deb, --contents, "{{ package }}"]
          check_mode: false
          changed_when: false

        - name: Stop the old version
          ansible.builtin.service:
            name: influxdb
            state: stopped

        - name: Create a private directory for the backup, which holds password hashes
          ansible.builtin.file:
            path: /var/backups/influxdb-0.7
            state: directory
            mode: "0700"

        - name: Back up the raft and wal directories
          ansible.builtin.command:  # noqa: command-instead-of-module (no builtin module creates an archive)
            argv: [tar, --create, --dereference, --verify, --file, /var/backups/influxdb-0.7/raft-wal.tar, raft, wal]
            chdir: /opt/influxdb/shared/data
          changed_when: true

        - name: Install the new version
          ansible.builtin.command:
            argv: [dpkg, --force-confold, --install, "{{ package }}"]
          changed_when: true

    - name: Start the new version
      ansible.builtin.service:
        name: influxdb
        state: started

    - name: Wait until it responds
      ansible.builtin.wait_for:
        port: 8086

    - name: Create the shard spaces, least specific first
      dbfleet.upgrade.influxdb_shard_space:
        database: "{{ server.metadata.databases }}"
        name: "{{ item.name }}"
        regex: "{{ item.regex }}"
        # 0.8 silently omits shards if a query spans spaces with different durations.
        shard_duration: 30d
      loop:
        - {name: short_term, regex: "/.*/"}
        - {name: long_term, regex: "/^[A-Z].*/"}

    - name: Migrate the data
      dbfleet.upgrade.influxdb_migrate_data:
        databases: "{{ server.metadata.databases }}"

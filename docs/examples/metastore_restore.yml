# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Run this after metastore_backup.yml, with the service stopped and the new version installed.
- name: Restore the InfluxDB metastore for the new version
  hosts: influxdb
  become: true
  gather_facts: false
  vars:
    base_dir: /var/lib/influxdb
    backup_dir: /var/backups/influxdb-metastore
  tasks:
    - name: Read the record of the verified backup
      ansible.builtin.slurp:
        src: "{{ backup_dir }}/verified.json"
      register: record

    - name: Replace raft.db with meta.db
      dbfleet.upgrade.influxdb_metastore_restore:
        program: "{{ influxd | default('/usr/bin/influxd') }}"
        backup: "{{ backup_dir }}/{{ backup.attempt }}/{{ backup.file }}"
        sha256: "{{ backup.sha256 }}"
        raft_sha256: "{{ backup.raft_sha256 }}"
        meta_dir: "{{ base_dir }}/meta"
        keep: "{{ backup_dir }}-original"
        owner: "{{ service_user | default('influxdb') }}"
        group: "{{ service_group | default('influxdb') }}"
      vars:
        backup: "{{ record.content | b64decode | from_json }}"

---
# A restore needs a database that does not exist yet, so it precedes the metadata.
- name: Restore the databases that the cluster lacks
  when: influxdb_to_enterprise_influxd_ctl | length > 0
  block:
    - name: Back up and restore each database
      ansible.builtin.include_tasks: restore.yml
      loop: "{{ influxdb_to_enterprise_to_restore }}"
      loop_control:
        loop_var: __influxdb_to_enterprise_database
  always:
    - name: Remove the last backup
      ansible.builtin.file:
        path: "{{ influxdb_to_enterprise_backup_dir | dirname }}"
        state: absent

- name: Create the users whose passwords were not given
  ansible.builtin.include_tasks: users.yml
  when: __influxdb_to_enterprise_users.created | default([]) | length > 0

- name: Create the databases and users
  ansible.builtin.import_tasks: metadata.yml

- name: Check that the data can be copied
  ansible.builtin.import_tasks: transfer.yml
  vars:
    influxdb_to_enterprise_dry_run: true

- name: Record the size of the migration
  ansible.builtin.set_fact:
    fleet_staged_detail: >-
      databases: {{ influxdb_to_enterprise_move.metadata.databases | length }}, shards: {{ __influxdb_to_enterprise_sent.progress.shards_total }}

---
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

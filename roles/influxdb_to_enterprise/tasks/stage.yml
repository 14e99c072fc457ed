---
- name: Determine which databases this migration creates
  ansible.builtin.set_fact:
    influxdb_to_enterprise_move: "{{ influxdb_to_enterprise_move
      | combine({'note': influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('to_note', __influxdb_to_enterprise_made)}) }}"

- name: Write down on the server which databases of the cluster are its own
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_to_enterprise_note }}"
    content: "{{ influxdb_to_enterprise_move.note | to_json }}"

- name: Create the users whose passwords were not given
  ansible.builtin.include_tasks: users.yml
  when: __influxdb_to_enterprise_users.created | default([]) | length > 0

- name: Make the databases and users
  ansible.builtin.import_tasks: metadata.yml

- name: See whether their data can be copied
  ansible.builtin.import_tasks: transfer.yml
  vars:
    influxdb_to_enterprise_is_trial: true

- name: Note what is ready
  ansible.builtin.set_fact:
    fleet_staged_detail: >-
      {{ influxdb_to_enterprise_move.metadata.databases | length }} databases, {{ __influxdb_to_enterprise_sent.progress.shards_total }} shards

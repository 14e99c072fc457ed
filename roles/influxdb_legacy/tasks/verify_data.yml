---
- name: Require all members to be upgraded
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: upgraded

- name: Compare the data with the baseline
  ansible.builtin.include_tasks: compare.yml

- name: Compare the service with the baseline
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_legacy_service_state: compared

- name: Record the completed step
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['service compared'] }}"

- name: Require the same service on all members
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: service compared

- name: Store the verification record
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_legacy_backup_dir }}/proved.json"
    content: "{{ fleet_fingerprint | to_json }}"

- name: Remove the upgrade marker
  ansible.builtin.file:
    path: "{{ influxdb_legacy_note }}"
    state: absent

- name: Clear the recovery advice
  ansible.builtin.set_fact:
    fleet_standing: ""

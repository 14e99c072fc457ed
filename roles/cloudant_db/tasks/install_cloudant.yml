---
# The module resumes after an interruption.
- name: Install the version
  dbfleet.upgrade.cloudant_install:
    kind: db
    id: "{{ fleet_plan_node.backup_id }}"
    version: "{{ fleet_plan_node.to }}"
    installer: "{{ cloudant_db_installer }}"
    state_dir: "{{ fleet_state_dir }}"
    timeout: "{{ fleet_swap_timeout }}"
  register: __cloudant_db_installed

- name: Record the result of the installation
  ansible.builtin.set_fact:
    fleet_swap:
      outcome: swapped
      downtime: "{{ __cloudant_db_installed.downtime }}"
      notes: "{{ __cloudant_db_installed.notes }}"

---
- name: Stage the installer
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: installer
    rolespec_validate: false

- name: Record the staged installer
  ansible.builtin.set_fact:
    cloudant_db_installer: "{{ fleet_installer }}"
    fleet_staged_detail: "{{ fleet_installer | basename }}, no rollback"

# Finds a mismatched host name or an unhashed password while the old version still serves.
- name: Run the installation in check mode
  dbfleet.upgrade.cloudant_install:
    kind: db
    id: "{{ fleet_plan_node.backup_id }}"
    version: "{{ fleet_plan_node.to }}"
    installer: "{{ cloudant_db_installer }}"
    state_dir: "{{ fleet_state_dir }}"
  check_mode: true
  changed_when: false

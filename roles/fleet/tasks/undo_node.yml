---
- name: Enter the rollback phase
  ansible.builtin.set_fact:
    fleet_phase_entered: rollback

- name: Run the hooks before the change
  ansible.builtin.include_tasks: hooks_before.yml
  when: fleet_hook_files | length > 0

- name: Roll back the node
  ansible.builtin.include_tasks: rollback_node.yml
  when: fleet_outcome | length == 0

- name: Run the remaining hooks
  ansible.builtin.include_tasks: hooks_final.yml
  when: fleet_hook_files | length > 0
  vars:
    __fleet_after_due: true

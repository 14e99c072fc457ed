---
- name: Run the after_node hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.after_node is defined and __fleet_after_due and fleet_outcome | dbfleet.upgrade.fleet('succeeded')
  vars:
    fleet_hook: after_node

- name: Run the on_failure hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.on_failure is defined and not fleet_outcome | dbfleet.upgrade.fleet('succeeded')
  vars:
    fleet_hook: on_failure

- name: Run the always hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.always is defined
  vars:
    fleet_hook: always

- name: Mark the hooks as finished
  ansible.builtin.file:
    path: "{{ fleet_state_dir }}/hooks-pending"
    state: absent
  when: fleet_outcome | dbfleet.upgrade.fleet('hooks_finished', fleet_hooks_failed)

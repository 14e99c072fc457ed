---
# If the run is interrupted after the change, this file makes the next run repeat the remaining hooks.
- name: Mark the hooks as pending
  dbfleet.upgrade.node_note:
    path: "{{ fleet_state_dir }}/hooks-pending"
    content: "{{ __fleet_run.id }}{{ '' if 'before_node' in fleet_hook_files or fleet_found_hooks else ' undrained' }}"
  diff: false

- name: Run the before_node hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.before_node is defined
  vars:
    fleet_hook: before_node

---
- name: Mark the hooks as pending
  dbfleet.upgrade.fleet_step: {step: fleet.mark_hooks_pending}

- name: Run the before_node hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.before_node is defined
  vars:
    fleet_hook: before_node

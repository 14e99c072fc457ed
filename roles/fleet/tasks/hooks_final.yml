---
# In an upgrade or a restart, this hook has already run as part of the verification.
- name: Run the after_node hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.after_node is defined and __fleet_succeeded and not (__fleet_is_forward and fleet_entered)
  vars:
    fleet_hook: after_node

- name: Run the on_failure hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.on_failure is defined and not __fleet_succeeded
  vars:
    fleet_hook: on_failure

- name: Run the always hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.always is defined
  vars:
    fleet_hook: always

- name: Mark the hooks as finished
  dbfleet.upgrade.fleet_step: {step: fleet.finish_hooks}

---
- name: Run the after_node hook
  ansible.builtin.include_tasks: hook.yml
  when: fleet_hook_files.after_node is defined and not fleet_waiting
  vars:
    fleet_hook: after_node

- name: Fail the verification if the hook failed on a node that changed together with this one
  ansible.builtin.fail:
    msg: The after_node hook failed{{ '' if fleet_hooks_failed else ' on another node of the cluster' }}.
  when: __fleet_plan | dbfleet.upgrade.fleet('turn', inventory_hostname) | map('extract', hostvars, 'fleet_hooks_failed') | flatten | length > 0

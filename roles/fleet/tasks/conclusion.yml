---
# A hook cannot be set aside, so a failed node goes before the others' hooks.
- name: Roll back the node after a failed phase
  ansible.builtin.include_tasks: rollback_node.yml
  when: not fleet_outcome and fleet_failure.phase | default('') in fleet_phases

- name: Finish the upgrade
  when: __fleet_is_upgrading
  block:
    - name: Run the after_node hook
      ansible.builtin.include_tasks: hook.yml
      when: fleet_hook_files.after_node is defined and not fleet_waiting
      vars:
        fleet_hook: after_node

    - name: Record that the node is finished, or waits for the user
      dbfleet.upgrade.fleet_step: {step: fleet.record_success}

  rescue:
    - name: Record the failure
      dbfleet.upgrade.fleet_step: {step: fleet.record_failure}

- name: Roll back the node
  ansible.builtin.include_tasks: rollback_node.yml
  when: fleet_outcome | length == 0

- name: Run the remaining hooks
  ansible.builtin.include_tasks: hooks_final.yml
  when: fleet_hook_files | length > 0 and __fleet_started

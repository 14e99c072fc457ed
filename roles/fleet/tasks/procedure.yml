---
# A node that is set aside skips the rest of this file, including the roles' rescue and always sections.
# It runs the file again when it is resumed; see "Batches" in docs/architecture.md.
- name: Run the procedure until the node is finished or set aside
  when: not __fleet_is_set_aside
  vars:
    __fleet_is_resumable: true
  block:
    - name: Upgrade the node
      block:
        - name: Run the phases
          ansible.builtin.include_tasks: phase.yml
          loop: "{{ fleet_phases }}"
          loop_control:
            loop_var: fleet_phase
          # On the block, every task of the phases would evaluate it again.
          when: &is_upgrading __fleet_upgrades and __fleet_started and 'before_node' not in fleet_hooks_failed and not fleet_failure

        - name: Require a complete comparison without differences
          dbfleet.upgrade.fleet_step: {step: fleet.finish_phases}
          when: *is_upgrading

      rescue:
        - name: Record the failure
          dbfleet.upgrade.fleet_step: {step: fleet.record_failure}
          when: *is_upgrading

    # A hook cannot be set aside, so a failed node goes before the others' hooks.
    - name: Roll back the node after a failed phase
      ansible.builtin.include_tasks: rollback_node.yml
      when: not fleet_outcome and fleet_failure.phase | default('') in fleet_phases

    - name: Finish the upgrade
      when: *is_upgrading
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

  rescue:
    - name: Handle a failure that the procedure has not recorded
      ansible.builtin.import_tasks: unrecorded_failure.yml

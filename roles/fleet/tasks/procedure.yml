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
          when: __fleet_is_upgrading

        - name: Require a complete comparison without differences, and finish a node without hooks
          dbfleet.upgrade.fleet_step: {step: fleet.finish_phases}
          when: __fleet_is_upgrading

      rescue:
        - name: Record the failure
          dbfleet.upgrade.fleet_step: {step: fleet.record_failure}
          when: __fleet_is_upgrading

    # One condition for all, because even a skipped task costs a process for each host.
    - name: Roll back the node if that is due, and run the hooks after the change
      ansible.builtin.include_tasks: conclusion.yml
      when: not fleet_outcome or fleet_hook_files | length > 0

  rescue:
    - name: Handle a failure that the procedure has not recorded
      ansible.builtin.import_tasks: unrecorded_failure.yml

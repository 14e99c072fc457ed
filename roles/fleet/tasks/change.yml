---
- name: Check that the earlier nodes succeeded
  dbfleet.upgrade.fleet_step: {step: fleet.enter}

# One condition for both, because even a skipped task costs a process for each host.
- name: Check the peers, and run the hooks before the change
  ansible.builtin.include_tasks: before_change.yml
  when: fleet_peers | length > 0 or hostvars['localhost'].fleet_wave_timing.soak > 0 or fleet_hook_files | length > 0

- name: Change the node, whatever happens to other nodes
  block:
    - name: Run the procedure
      ansible.builtin.import_tasks: procedure.yml

  rescue:
    - name: Handle a failure that the procedure has not recorded
      ansible.builtin.import_tasks: unrecorded_failure.yml

- name: Resume the node if it was set aside
  ansible.builtin.include_tasks: rounds.yml
  when: __fleet_is_set_aside

---
- name: Check that the earlier nodes succeeded
  dbfleet.upgrade.fleet_step: {step: fleet.enter}

- name: Hold the node back if a peer is busy or unhealthy
  ansible.builtin.include_tasks: peers.yml
  when:
    - fleet_outcome | length == 0
    - fleet_peers | length > 0 or hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Run the hooks before the change
  ansible.builtin.include_tasks: hooks_before.yml
  when: fleet_hook_files | length > 0 and __fleet_started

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

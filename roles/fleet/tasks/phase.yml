---
# Once a phase waits for the user (fleet_waiting), the remaining phases are left to the next run.
- name: Run one phase
  when: fleet_waiting | length == 0
  block:
    - name: Enter the phase
      ansible.builtin.set_fact:
        fleet_phase_entered: "{{ fleet_phase }}"

    # One call for both events, because each call starts a process on the node.
    - name: Record the end of the previous phase and the start of this one
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
        phase: "{{ fleet_phase }}"
        state: started
        detail: "{{ fleet_plan_node.from }} to {{ fleet_plan_node.to }}"
        former: "{{ {'phase': ansible_loop.previtem, 'detail': fleet_phase_detail} if ansible_loop.previtem is defined else omit }}"

    - name: Run the phase {{ fleet_phase }}
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: "{{ fleet_phase }}"
        rolespec_validate: false

---
# Once a phase waits for the user (fleet_waiting), the remaining phases are left to the next run.
- name: Run one phase
  when: not fleet_waiting and fleet_phase not in fleet_finished_phases
  timeout: 0  # task_timeout would leave a running swap without its verification or rollback
  block:
    - name: Record the end of the previous phase and the start of this one
      dbfleet.upgrade.fleet_step: {step: fleet.enter_phase}
      vars:
        __fleet_replay_starts_here: true

    - name: Run the phase {{ fleet_phase }}
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: "{{ fleet_phase }}"
        rolespec_validate: false

---
- name: Upgrade the node
  block:
    - name: Go through the phases
      ansible.builtin.include_tasks: phase.yml
      loop: "{{ fleet_phases }}"
      loop_control:
        loop_var: fleet_phase
        extended: true

    - name: Require a complete comparison without differences
      ansible.builtin.fail:
        msg: "{{ hostvars[inventory_hostname] | dbfleet.upgrade.fleet('node_objection') }}"
      when: hostvars[inventory_hostname] | dbfleet.upgrade.fleet('node_objection') | length > 0

    - name: Write the end of the last phase into the journal
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ hostvars['localhost'].fleet_run.id }}"
        phase: "{{ fleet_phase_entered }}"
        state: ok
        detail: "{{ fleet_phase_detail }}"

    - name: Note that the node is done and proved, or which person has to do what now
      ansible.builtin.set_fact:
        fleet_outcome:
          status: "{{ 'waiting' if fleet_waiting else 'done' }}"
          phase: "{{ fleet_phase_entered }}"
          reason: "{{ fleet_waiting }}"
          downtime: "{{ fleet_swap.downtime | default(none) }}"

  rescue:
    - name: Note what failed
      ansible.builtin.set_fact:
        fleet_failure: "{{ hostvars[inventory_hostname] | dbfleet.upgrade.fleet('failure', ansible_failed_result | dbfleet.upgrade.fleet('reason')) }}"

    - name: Write the failure into the journal
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ hostvars['localhost'].fleet_run.id }}"
        phase: "{{ fleet_failure.phase }}"
        state: failed
        detail: "{{ fleet_failure.reason }}"

    # A node that stands where it is safe (fleet_standing) stays there. An incomplete comparison is no reason for a second restart.
    - name: Go back
      ansible.builtin.include_tasks: back.yml
      when:
        - fleet_failure.status == 'failed'
        - fleet_swap | length > 0
        - fleet_rollback == 'auto'
        - fleet_standing | length == 0

    - name: Note that the node stays as it is
      ansible.builtin.set_fact:
        fleet_outcome:
          status: "{{ fleet_failure.status }}"
          phase: "{{ fleet_failure.phase }}"
          reason: "{{ [fleet_failure.reason, fleet_standing] | select | join(' ') }}"
      when: fleet_outcome | length == 0

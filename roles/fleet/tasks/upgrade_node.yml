---
- name: Run the hooks before the change
  ansible.builtin.include_tasks: hooks_before.yml
  when: fleet_hook_files | length > 0

- name: Upgrade the node
  when: "'before_node' not in fleet_hooks_failed"
  block:
    - name: Run the phases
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
        run_id: "{{ __fleet_run.id }}"
        phase: "{{ fleet_phase_entered }}"
        state: ok
        detail: "{{ fleet_phase_detail }}"

    - name: Run the user's verification
      ansible.builtin.include_tasks: hooks_verify.yml
      when: __fleet_start.hooks | length > 0

    - name: Record that the node is finished, or waits for the user
      ansible.builtin.set_fact:
        fleet_outcome:
          status: "{{ 'waiting' if fleet_waiting else 'done' }}"
          phase: "{{ fleet_phase_entered }}"
          reason: "{{ fleet_waiting }}"
          downtime: "{{ fleet_swap.downtime | default(none) }}"

  rescue:
    - name: Record the failure
      ansible.builtin.set_fact:
        fleet_failure: "{{ hostvars[inventory_hostname] | dbfleet.upgrade.fleet('failure', ansible_failed_result | dbfleet.upgrade.fleet('reason')) }}"
        fleet_outcome: {}

    - name: Write the failure into the journal
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
        phase: "{{ fleet_failure.phase }}"
        state: failed
        detail: "{{ fleet_failure.reason }}"

    # fleet_standing means that the node is safe as it is. An incomplete comparison is no reason for a second restart.
    - name: Roll back the node
      ansible.builtin.include_tasks: rollback_node.yml
      when:
        - fleet_failure.status == 'failed'
        - fleet_swap | length > 0
        - fleet_rollback == 'auto'
        - fleet_standing | length == 0

    - name: Record that the node was not rolled back
      ansible.builtin.set_fact:
        fleet_outcome:
          status: "{{ fleet_failure.status }}"
          phase: "{{ fleet_failure.phase }}"
          reason: "{{ [fleet_failure.reason, fleet_standing] | select | join(' ') }}"
      when: fleet_outcome | length == 0

- name: Run the remaining hooks
  ansible.builtin.include_tasks: hooks_final.yml
  when: fleet_hook_files | length > 0
  vars:
    __fleet_after_due: false

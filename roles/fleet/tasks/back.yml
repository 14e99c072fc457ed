---
# After an upgrade that failed (fleet_failure), or because the run is one that takes nodes back.
- name: Put the old release back
  block:
    # A one-way change is finished instead.
    - name: Select the version to serve, and set the comparison of the upgrade aside
      ansible.builtin.set_fact:
        fleet_serving: "{{ fleet_plan_node.to if fleet_plan_node.one_way else fleet_plan_node.from }}"
        fleet_upgrade_fingerprint: "{{ fleet_fingerprint }}"
        fleet_fingerprint: {}

    - name: Begin
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ hostvars['localhost'].fleet_run.id }}"
        phase: rollback
        state: started
        detail: "{{ fleet_plan_node.to }} back to {{ fleet_plan_node.from }}"

    - name: Roll back
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: rollback
        rolespec_validate: false

    - name: End
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ hostvars['localhost'].fleet_run.id }}"
        phase: rollback
        state: "{{ 'failed' if __fleet_objection else 'ok' }}"
        detail: "{{ [fleet_serving ~ ' serves again', __fleet_objection] | select | join('. ') }}"
      vars:
        __fleet_objection: "{{ hostvars[inventory_hostname] | dbfleet.upgrade.fleet('node_objection') }}"

    - name: Record the outcome of the rollback
      ansible.builtin.set_fact:
        fleet_outcome: "{{ hostvars[inventory_hostname] | dbfleet.upgrade.fleet('rollback_outcome') }}"

  rescue:
    - name: Record whether the rollback failed, or only its comparison
      ansible.builtin.set_fact:
        fleet_outcome: "{{ hostvars[inventory_hostname]
          | dbfleet.upgrade.fleet('rollback_outcome', ansible_failed_result | dbfleet.upgrade.fleet('reason')) }}"

    - name: Write the failure of the way back into the journal
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ hostvars['localhost'].fleet_run.id }}"
        phase: rollback
        state: failed
        detail: "{{ fleet_outcome.reason }}"

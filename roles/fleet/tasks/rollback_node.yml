---
# Runs after a failed upgrade (fleet_failure), and in the rollback and recover playbooks.
- name: Restore the old version
  block:
    # A one-way change is finished instead.
    - name: Select the version to serve, and set the comparison of the upgrade aside
      ansible.builtin.set_fact:
        fleet_serving: "{{ fleet_plan_node.to if fleet_plan_node.one_way else fleet_plan_node.from }}"
        fleet_upgrade_fingerprint: "{{ fleet_fingerprint }}"
        fleet_fingerprint: {}
        fleet_service: {}

    - name: Record the start of the rollback
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
        phase: rollback
        state: started
        detail: "{{ fleet_plan_node.to }} back to {{ fleet_plan_node.from }}"

    - name: Roll back
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: rollback
        rolespec_validate: false

    - name: Record the end of the rollback
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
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

    - name: Write the failure of the rollback into the journal
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
        phase: rollback
        state: failed
        detail: "{{ fleet_outcome.reason }}"

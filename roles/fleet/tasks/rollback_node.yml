---
# Runs after a failed upgrade (fleet_failure), and in the rollback and recover playbooks.
- name: Restore the old version
  timeout: 0
  block:
    - name: Record the start of the rollback
      dbfleet.upgrade.fleet_step: {step: fleet.enter_rollback}
      vars:
        __fleet_replay_starts_here: true

    - name: Roll back
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: rollback
        rolespec_validate: false

    - name: Record the outcome of the rollback
      dbfleet.upgrade.fleet_step: {step: fleet.record_rollback}

  rescue:
    - name: Record whether the rollback failed, or only its comparison
      dbfleet.upgrade.fleet_step: {step: fleet.record_rollback_failure}

---
# Also used by recover, which finishes a change of Cloudant Local instead of undoing it.
- name: Roll back the node
  block:
    - name: Load the state from before the upgrade, check whether there is anything to undo, and prepare a member's swap
      dbfleet.upgrade.fleet_step: {step: cloudant_db.prepare_rollback}
      no_log: true  # the configuration holds credentials

    - name: Undo the change in maintenance mode
      when: not fleet_untouched
      block:
        - name: Take the node out of service
          ansible.builtin.include_tasks: leave_service.yml

        - name: Restore the installation
          dbfleet.upgrade.fleet_step: {step: cloudant_db.undo}

        - name: Return the node to service
          ansible.builtin.include_tasks: rejoin.yml

    - name: Clear the maintenance state of an unchanged node
      dbfleet.upgrade.fleet_step: {step: cloudant_db.clear_state}
      when: fleet_untouched
  rescue:
    - name: Record the failure
      dbfleet.upgrade.fleet_step: {step: cloudant_db.record_failure}

    - name: Return the node to service with the version that it had
      when: cloudant_db_rolled_forward
      block:
        - name: Verify the node and end its maintenance mode
          ansible.builtin.include_tasks: rejoin.yml
      rescue:
        - name: Add the reason why the node cannot return
          dbfleet.upgrade.fleet_step: {step: cloudant_db.add_failure}

    - name: Clear the maintenance state if the node still serves, and report the failure
      dbfleet.upgrade.fleet_step: {step: cloudant_db.report_failure}
  always:
    - name: Restore the package's debconf setup
      dbfleet.upgrade.fleet_step: {step: cloudant_db.restore_debconf}
      diff: false

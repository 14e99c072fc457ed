---
- name: Load the state from before the upgrade, and prepare a member's swap
  dbfleet.upgrade.fleet_step: {step: cloudant_db.prepare_upgrade}
  no_log: true  # the configuration holds credentials

# Every task between the start and the end of maintenance mode keeps the node out of rotation.
- name: Upgrade the node in maintenance mode
  block:
    - name: Take the node out of service
      ansible.builtin.include_tasks: leave_service.yml

    - name: Install the version
      dbfleet.upgrade.fleet_step: {step: cloudant_db.install}

    - name: Return the node to service
      ansible.builtin.include_tasks: rejoin.yml
  rescue:
    - name: Report the failure, and allow the rollback of a member that does not answer
      dbfleet.upgrade.fleet_step: {step: cloudant_db.fail_upgrade}
  always:
    - name: Restore the package's debconf setup
      dbfleet.upgrade.fleet_step: {step: cloudant_db.restore_debconf}
      diff: false

- name: Summarize the upgrade
  dbfleet.upgrade.fleet_step: {step: cloudant_db.summarize}

---
- name: Load the state from before the restart
  dbfleet.upgrade.fleet_step: {step: cloudant_db.prepare_plain_restart}
  no_log: true  # the configuration holds credentials

- name: Restart the node in maintenance mode
  block:
    - name: Take the node out of service
      ansible.builtin.include_tasks: leave_service.yml

    - name: Stop the server if the hook is due
      dbfleet.upgrade.fleet_step: {step: cloudant_db.stop_for_hook}

    - name: Run the while_stopped hook
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: hook
        rolespec_validate: false
      vars:
        fleet_hook: while_stopped
      when: fleet_runs_stop_hook

    - name: Restart the server
      dbfleet.upgrade.fleet_step: {step: cloudant_db.restart_server}

    - name: Return the node to service
      ansible.builtin.include_tasks: rejoin.yml
  rescue:
    - name: Report the failure and the node's state
      dbfleet.upgrade.fleet_step: {step: cloudant_db.fail_restart}

- name: Summarize the restart
  dbfleet.upgrade.fleet_step: {step: cloudant_db.summarize}

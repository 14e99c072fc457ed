---
- name: Load the state from before the restart
  dbfleet.upgrade.fleet_step: {step: cloudant_db.prepare_plain_restart}
  no_log: true  # the configuration holds credentials

- name: Restart the node in maintenance mode
  block:
    - name: Take the node out of service
      ansible.builtin.include_tasks: leave_service.yml

    - name: Restart the server, with the hook while_stopped
      ansible.builtin.import_tasks: ../../fleet/tasks/restart_server.yml

    - name: Return the node to service
      ansible.builtin.include_tasks: rejoin.yml
  rescue:
    - name: Report the failure and the node's state
      dbfleet.upgrade.fleet_step: {step: cloudant_db.fail_restart}

- name: Summarize the restart
  dbfleet.upgrade.fleet_step: {step: cloudant_db.summarize}

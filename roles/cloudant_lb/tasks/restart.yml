---
- name: Start monitoring the virtual address
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.start_watch}

- name: Restart while a peer serves
  block:
    - name: Take the balancer out of service
      ansible.builtin.include_tasks: leave_service.yml

    - name: Restart the server, with the hook while_stopped
      ansible.builtin.import_tasks: ../../fleet/tasks/restart_server.yml

    - name: Return the balancer to service
      ansible.builtin.include_tasks: return_to_service.yml

    - name: Note if the virtual address did not fail back
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.note_moved_address}
  rescue:
    - name: Record the error
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.record_error}

    - name: Undo the failover
      block:
        - name: Return the balancer to service if only the failover has failed
          ansible.builtin.include_tasks: return_to_service.yml
          when: fleet_swap | length == 0 and cloudant_lb_mark | length > 0
      rescue:
        - name: Append the error
          dbfleet.upgrade.fleet_step: {step: cloudant_lb.record_error}

    - name: Report the failure and the balancer's state
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.fail_restart}
  always:
    - name: Stop monitoring the virtual address
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.stop_watch}

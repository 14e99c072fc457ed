---
- name: Prepare the swap, and start monitoring the virtual address
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.prepare_change}

- name: Upgrade while a peer serves
  block:
    - name: Take the balancer out of service
      ansible.builtin.include_tasks: leave_service.yml
      when: cloudant_lb_node.resume is none

    - name: Install the version
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.install}

    - name: Return the balancer to service
      ansible.builtin.include_tasks: return_to_service.yml

    - name: Note if the virtual address did not fail back
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.note_moved_address}
  rescue:
    - name: Record the error
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.record_error}

    # The engine rolls back a swap. This only undoes the failover.
    - name: Undo the failover
      block:
        - name: Return the unchanged balancer to service
          ansible.builtin.include_tasks: return_to_service.yml
          when:
            - fleet_swap | length == 0
            - fleet_safe_state | length == 0
            - cloudant_lb_mark | length > 0
      rescue:
        - name: Append the error
          dbfleet.upgrade.fleet_step: {step: cloudant_lb.record_error}

    - name: Report the failure and the balancer's state
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.fail_upgrade}
  always:
    - name: Stop monitoring the virtual address
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.stop_watch}

---
- name: Prepare the swap, and start monitoring the virtual address
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.prepare_change}

- name: Roll back while a peer serves
  block:
    # After a failed upgrade, a balancer without a rollback package stays in service.
    - name: Fail over, unless the change has left the balancer out of service
      block:
        - name: Take the balancer out of service
          ansible.builtin.include_tasks: leave_service.yml
          when: (fleet_old_package | length > 0 and not cloudant_lb_is_out) if fleet_failure else cloudant_lb_node.resume is none
      rescue:
        - name: Return the unchanged balancer to service
          ansible.builtin.include_tasks: return_to_service.yml
          when: not fleet_failure and cloudant_lb_mark | length > 0

        - name: Continue only if the rollback is automatic
          dbfleet.upgrade.fleet_step: {step: cloudant_lb.continue_if_automatic}

    - name: Restore the old version, or finish a one-way change
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.roll_back}

    - name: Verify the restored version
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.verify_restored_version}

    - name: Return the balancer to service
      ansible.builtin.include_tasks: return_to_service.yml
  rescue:
    - name: Report the failure and the balancer's state
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.fail_rollback}
  always:
    - name: Stop monitoring the virtual address
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.stop_watch}

---
- name: Verify the running version
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.verify_version}

- name: Return the balancer to service after an interrupted run
  ansible.builtin.include_tasks: return_to_service.yml
  when:
    - fleet_plan_node.state == 'nothing'
    - cloudant_lb_mark | length > 0

- name: Verify the backends
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.verify}

---
- name: Start HAProxy after an interrupted run
  ansible.builtin.include_tasks: start.yml
  when:
    - fleet_plan_node.state == 'nothing'
    - cloudant_lb_mark | length > 0

- name: Verify the running version
  ansible.builtin.include_tasks: "version_{{ cloudant_db_flavour }}.yml"
  vars:
    cloudant_lb_wanted: "{{ fleet_plan_node.to }}"

- name: Return the balancer to service after an interrupted run
  ansible.builtin.include_tasks: return_to_service.yml
  when:
    - fleet_plan_node.state == 'nothing'
    - cloudant_lb_mark | length > 0

- name: Verify the backends
  ansible.builtin.include_tasks: verify_backends.yml
  vars:
    # An unchanged balancer is compared with its state in preflight.
    cloudant_lb_mark: "{{ (fleet_plan_node.state == 'nothing') | ternary(cloudant_lb_seen[0], hostvars[inventory_hostname].cloudant_lb_mark) }}"

- name: Record the verification
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves, {{ fleet_fingerprint.sentence }}"

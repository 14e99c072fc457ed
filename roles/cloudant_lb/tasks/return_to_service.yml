---
- name: Start HAProxy, and verify the backends
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.start_haproxy}

- name: Compare the service before it gets traffic
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.compare_service}

- name: Start keepalived
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.start_keepalived}
  when: cloudant_lb_mark.keepalived

- name: Wait until the virtual address has failed back
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.wait_for_failback}
  changed_when: false

- name: Find the holder of the virtual address
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  vars:
    __fleet_command: "{{ item.argv }}"
  loop: "{{ cloudant_lb_probes }}"
  delegate_to: "{{ item.host }}"
  register: __cloudant_lb_probed
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true

- name: Require exactly one holder, and remove the out-of-service record
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.mark_in_service}

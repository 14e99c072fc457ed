---
- name: Read each balancer's IP addresses, and check its keepalived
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

- name: Require another serving balancer, and write the out-of-service record
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.mark_out_of_service}

- name: Fail over the virtual address
  when: cloudant_lb_mark.keepalived
  block:
    - name: Stop keepalived to release the virtual address
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.stop_keepalived}

    - name: Stop HAProxy so that only a peer can respond
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.stop_haproxy}

    - name: Wait until the virtual address responds
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.wait_for_failover}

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

    - name: Require that exactly one peer holds the virtual address
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.require_failover}

    - name: Start HAProxy again, because the swap needs a running service
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.start_haproxy}

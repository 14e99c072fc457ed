---
- name: Read each balancer's IP addresses, and check its keepalived
  ansible.builtin.command:
    argv: "{{ item.argv }}"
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
      ansible.builtin.service:
        name: "{{ cloudant_lb_keepalived_service }}"
        state: stopped

    - name: Stop HAProxy so that only a peer can respond
      ansible.builtin.service:
        name: "{{ cloudant_lb_service }}"
        state: stopped

    - name: Wait until the virtual address responds
      dbfleet.upgrade.fleet_step: {step: cloudant_lb.wait_for_failover}

    - name: Find the holder of the virtual address
      ansible.builtin.command:
        argv: "{{ item.argv }}"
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

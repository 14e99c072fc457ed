---
- name: Start HAProxy
  ansible.builtin.include_tasks: start.yml

- name: Verify the backends
  ansible.builtin.include_tasks: verify_backends.yml

# A failover that is undone is not held up, because no peer may be serving.
- name: Compare the service before it gets traffic
  ansible.builtin.include_tasks: service.yml
  vars:
    cloudant_lb_service_state: compared
  when: fleet_swap | length > 0

- name: Start keepalived
  ansible.builtin.service:
    name: "{{ cloudant_lb_keepalived_service }}"
    state: started
  when: cloudant_lb_mark.keepalived

- name: Mark the balancer as in service
  ansible.builtin.set_fact:
    cloudant_lb_is_out: false

- name: Wait until the virtual address has failed back
  ansible.builtin.command:
    argv: [ip, -o, addr, show]
  register: __cloudant_lb_here
  until: __cloudant_lb_here | dbfleet.upgrade.cloudant_lb('holds', __wanted) == cloudant_lb_mark.held
  retries: "{{ cloudant_lb_failover_timeout }}"
  delay: 1
  changed_when: false
  failed_when: false
  vars:
    __wanted: "{{ cloudant_lb_virtual_url | dbfleet.upgrade.cloudant_lb('addresses_of') }}"
  when: cloudant_lb_virtual_url | length > 0

- name: Find the holder of the virtual address
  ansible.builtin.include_tasks: query_balancers.yml

- name: Require that exactly one balancer holds the virtual address
  ansible.builtin.fail:
    msg: >-
      The virtual address is held by {{ __holders | join(' and ') or 'no reachable balancer' }}. Expected: exactly one balancer.
      What to do: check keepalived.
  vars:
    __holders: "{{ cloudant_lb_seen | dbfleet.upgrade.cloudant_lb('holders') }}"
  when:
    - cloudant_lb_virtual_url | length > 0
    - __holders | length != 1

- name: Remove the out-of-service record
  ansible.builtin.file:
    path: "{{ cloudant_lb_mark_file }}"
    state: absent

---
- name: Stop keepalived to release the virtual address
  ansible.builtin.service:
    name: "{{ cloudant_lb_keepalived_service }}"
    state: stopped

- name: Stop HAProxy so that only a peer can respond
  ansible.builtin.service:
    name: "{{ cloudant_lb_service }}"
    state: stopped

- name: Wait until the virtual address responds
  dbfleet.upgrade.http_info:
    url: "{{ cloudant_lb_endpoint.virtual_url }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
    timeout: 2
  register: __cloudant_lb_other
  until: __cloudant_lb_other.status | default(0) | int // 100 == 2
  failed_when: false
  retries: "{{ cloudant_lb_failover_timeout }}"
  delay: 1
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false

- name: Require that a peer took over
  ansible.builtin.fail:
    msg: >-
      With keepalived and HAProxy stopped here, {{ cloudant_lb_endpoint.virtual_url }} does not respond: {{ __cloudant_lb_other.msg }}.
      Expected: another balancer that takes over. What to do: check keepalived on the others and run again.
  when: __cloudant_lb_other.status | default(0) | int // 100 != 2

- name: Find the holder of the virtual address
  ansible.builtin.include_tasks: query_balancers.yml

- name: Require that exactly one peer holds the virtual address
  ansible.builtin.fail:
    msg: >-
      With keepalived stopped here, the virtual address is held by {{ __holders | join(' and ') or 'no reachable balancer' }}.
      Expected: exactly one other balancer. What to do: check keepalived on the others and run again.
  vars:
    __holders: "{{ cloudant_lb_seen | dbfleet.upgrade.cloudant_lb('holders') }}"
  when: __holders | length != 1 or __holders[0] == inventory_hostname

- name: Start HAProxy again, because the swap needs a running service
  ansible.builtin.include_tasks: start.yml

- name: Verify the backends
  ansible.builtin.include_tasks: verify_backends.yml

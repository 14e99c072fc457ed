---
- name: Wait until the balancer responds
  dbfleet.upgrade.http_info:
    url: "{{ cloudant_lb_endpoint.url }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
    timeout: 5
  register: __cloudant_lb_own_answer
  until: __cloudant_lb_own_answer.status | default(0) | int // 100 == 2
  retries: "{{ cloudant_lb_ready_timeout }}"
  delay: 1
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false

- name: Wait until the same backend servers are up as before
  dbfleet.upgrade.haproxy_info:
    url: "{{ cloudant_lb_endpoint.stats_url }}"
    username: "{{ cloudant_lb_stats_user or omit }}"
    password: "{{ cloudant_lb_stats_password or omit }}"
    backend: "{{ cloudant_lb_stats_backend or omit }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
  register: __cloudant_lb_own
  until: cloudant_lb_mark | dbfleet.upgrade.cloudant_lb('lost', __seen) | length == 0
  retries: "{{ cloudant_lb_ready_timeout }}"
  delay: 1
  failed_when: false
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
    __seen: "{{ ([inventory_hostname] | dbfleet.upgrade.cloudant_lb('balancers', [__cloudant_lb_own], [{'rc': 0}], [{'rc': 0}], []))[0] }}"

- name: Record the comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ cloudant_lb_mark | dbfleet.upgrade.cloudant_lb('compared', __seen) }}"
  vars:
    __seen: "{{ ([inventory_hostname] | dbfleet.upgrade.cloudant_lb('balancers', [__cloudant_lb_own], [{'rc': 0}], [{'rc': 0}], []))[0] }}"

- name: Require the same backend servers
  ansible.builtin.fail:
    msg: "Through this balancer: {{ fleet_fingerprint.sentence }}. It gets no traffic until that is fixed."
  when: fleet_fingerprint.differences | length > 0

---
# Sets cloudant_lb_seen: this balancer first, then its peers, including those outside the run.
- name: Read each balancer's statistics
  dbfleet.upgrade.haproxy_info:
    url: "{{ hostvars[item].cloudant_lb_endpoint.stats_url | default(hostvars[item].cloudant_lb_stats_url) | default('')
      | dbfleet.upgrade.cloudant_db('without_login') }}"
    username: "{{ hostvars[item].cloudant_lb_stats_user | default(cloudant_lb_stats_user) or omit }}"
    password: "{{ hostvars[item].cloudant_lb_stats_password | default(cloudant_lb_stats_password) or omit }}"
    backend: "{{ hostvars[item].cloudant_lb_stats_backend | default(cloudant_lb_stats_backend) or omit }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
  loop: "{{ cloudant_lb_names }}"
  register: __cloudant_lb_statistics
  failed_when: false
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false

- name: Read each balancer's IP addresses
  ansible.builtin.command:
    argv: [ip, -o, addr, show]
  loop: "{{ cloudant_lb_names }}"
  register: __cloudant_lb_addresses
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item }}"

- name: Check keepalived on each balancer
  ansible.builtin.command:
    argv: [pgrep, -x, keepalived]
  loop: "{{ cloudant_lb_names }}"
  register: __cloudant_lb_takers
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item }}"

- name: Record the balancers' states
  ansible.builtin.set_fact:
    cloudant_lb_seen: "{{ cloudant_lb_names | dbfleet.upgrade.cloudant_lb('balancers', __statistics, __addresses, __takers, __wanted) }}"
  vars:
    __statistics: "{{ __cloudant_lb_statistics.results }}"
    __takers: "{{ __cloudant_lb_takers.results }}"
    __addresses: "{{ __cloudant_lb_addresses.results }}"
    __wanted: "{{ cloudant_lb_virtual_url | dbfleet.upgrade.cloudant_lb('addresses_of') }}"

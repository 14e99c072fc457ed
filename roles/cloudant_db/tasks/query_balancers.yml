---
# Failures are reported by the callers.
- name: Query the load balancers
  dbfleet.upgrade.haproxy_info:
    url: "{{ item.stats_url }}"
    username: "{{ cloudant_db_balancer_list[item.index].stats_user | default(omit) }}"
    password: "{{ cloudant_db_balancer_list[item.index].stats_password | default(omit) }}"
    backend: "{{ cloudant_db_balancer_list[item.index].backend }}"
    validate_certs: "{{ cloudant_db_balancer_list[item.index].validate_certs | default(omit) }}"
    ca_path: "{{ cloudant_db_balancer_list[item.index].ca_path | default(omit) }}"
  loop: "{{ cloudant_db_balancer_list | dbfleet.upgrade.cloudant_db('loop_items') }}"
  loop_control:
    label: "{{ item.stats_url }}"
  register: __cloudant_db_balancers
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

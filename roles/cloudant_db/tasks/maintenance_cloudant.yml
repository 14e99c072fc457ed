---
# CAST knows which key each version reads. Peers cannot read the flag of 1.0.0.5.
- name: Set maintenance mode with CAST
  dbfleet.upgrade.cloudant_maintenance:
    state: "{{ cloudant_db_state }}"
    via: cast
    port: "{{ cloudant_db_port }}"
    node: "{{ cloudant_db_node.name or omit }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    wait: "{{ cloudant_db_maintenance_wait }}"

- name: Wait until the load balancers show the new state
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
  register: __cloudant_db_shown
  until: __cloudant_db_shown | dbfleet.upgrade.cloudant_db('not_shown', cloudant_db_servers, cloudant_db_state) | length == 0
  retries: "{{ cloudant_db_maintenance_wait }}"
  delay: 1
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

# CAST has no nolb mode that would drain the node first.
- name: Leave maintenance mode if a load balancer still sends requests
  dbfleet.upgrade.cloudant_maintenance:
    state: disabled
    via: cast
    port: "{{ cloudant_db_port }}"
    node: "{{ cloudant_db_node.name or omit }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    wait: "{{ cloudant_db_maintenance_wait }}"
  when:
    - cloudant_db_state == 'enabled'
    - __cloudant_db_shown.results | map('dbfleet.upgrade.cloudant_db', 'not_shown', cloudant_db_servers, cloudant_db_state) | select | length > 0

- name: Require the new state on every load balancer
  ansible.builtin.fail:
    msg: "{{ item | dbfleet.upgrade.cloudant_db('not_shown', cloudant_db_servers, cloudant_db_state) }}"
  loop: "{{ __cloudant_db_shown.results }}"
  loop_control:
    label: "{{ item.item.stats_url }}"
  when: item | dbfleet.upgrade.cloudant_db('not_shown', cloudant_db_servers, cloudant_db_state) | length > 0

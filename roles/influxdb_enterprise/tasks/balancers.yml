---
# Sets the node's server to influxdb_enterprise_state, or by default only checks that this is possible.
- name: Set the node's server in the balancers to {{ influxdb_enterprise_state }}
  dbfleet.upgrade.haproxy_server:
    url: "{{ item.stats_url }}"
    username: "{{ influxdb_enterprise_selected_balancers[__influxdb_enterprise_index].stats_user | default(omit) }}"
    password: "{{ influxdb_enterprise_selected_balancers[__influxdb_enterprise_index].stats_password | default(omit) }}"
    validate_certs: "{{ influxdb_enterprise_selected_balancers[__influxdb_enterprise_index].validate_certs | default(omit) }}"
    ca_path: "{{ influxdb_enterprise_selected_balancers[__influxdb_enterprise_index].ca_path | default(omit) }}"
    backend: "{{ item.backend }}"
    server: "{{ [influxdb_enterprise_server] if influxdb_enterprise_server else [influxdb_enterprise_address, inventory_hostname] }}"
    state: "{{ influxdb_enterprise_state }}"
    wait: "{{ influxdb_enterprise_settle_limit }}"
  loop: "{{ influxdb_enterprise_selected_balancers | dbfleet.upgrade.influxdb_enterprise('balancer_names') }}"
  loop_control:
    index_var: __influxdb_enterprise_index
    label: "{{ item.stats_url }}"
  register: __influxdb_enterprise_balancers
  check_mode: "{{ influxdb_enterprise_check_only }}"
  changed_when: __influxdb_enterprise_balancers is changed and not influxdb_enterprise_check_only
  failed_when: __influxdb_enterprise_balancers is failed and not influxdb_enterprise_check_only
  delegate_to: "{{ influxdb_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

---
# Registers __influxdb_enterprise_handoff, also on failure. Waits while queues drain in a healthy cluster, or until the queues for
# the member id in influxdb_enterprise_awaited are empty.
- name: Query the hinted handoff queues
  dbfleet.upgrade.influxdb_hinted_handoff_info:
    data_nodes: "{{ influxdb_enterprise_members | dbfleet.upgrade.influxdb_enterprise('addresses', 'data') }}"
    ssl: "{{ influxdb_enterprise_members | dbfleet.upgrade.influxdb_enterprise('speaks_https', 'data') }}"
    validate_certs: "{{ influxdb_enterprise_validate_certs }}"
    ca_path: "{{ influxdb_enterprise_ca_path or omit }}"
    username: "{{ influxdb_enterprise_admin_user or omit }}"
    password: "{{ influxdb_enterprise_admin_password or omit }}"
    timeout: "{{ influxdb_enterprise_timeout }}"
    node_id: "{{ influxdb_enterprise_awaited | default(omit) }}"
    looks: "{{ 1 if influxdb_enterprise_awaited is undefined else omit }}"
    stall_timeout: "{{ 0 if 'data' not in influxdb_enterprise_members | map(attribute='kind')
      else influxdb_enterprise_handoff_limit if influxdb_enterprise_awaited is defined
      else influxdb_enterprise_settle_limit if {} | dbfleet.upgrade.influxdb_enterprise('is_draining', __influxdb_enterprise_cluster) else 0 }}"
  register: __influxdb_enterprise_handoff
  failed_when: false
  delegate_to: "{{ influxdb_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

---
# Registers __influxdb_enterprise_handoff, also on failure. Retries while queues drain in a healthy cluster, or until the queues for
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
  register: __influxdb_enterprise_handoff
  failed_when: false
  until: __influxdb_enterprise_handoff.drained | default(false) or (influxdb_enterprise_awaited is undefined
    and not __influxdb_enterprise_handoff | dbfleet.upgrade.influxdb_enterprise('is_draining', __influxdb_enterprise_cluster))
    or 'data' not in influxdb_enterprise_members | map(attribute='kind')
  retries: "{{ (influxdb_enterprise_settle_limit if influxdb_enterprise_awaited is undefined else influxdb_enterprise_handoff_limit) | int // 5 }}"
  delay: 5
  delegate_to: "{{ influxdb_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

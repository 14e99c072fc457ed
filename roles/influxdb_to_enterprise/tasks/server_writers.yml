---
- name: List the clients that write to the server
  dbfleet.upgrade.influxdb_writers_info:
    data_nodes: ["{{ influxdb_to_enterprise_server }}"]
    seconds: "{{ influxdb_to_enterprise_watch_seconds }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_server_connection }}"
  register: __influxdb_to_enterprise_server_writers
  delegate_to: "{{ influxdb_api_delegate | default('localhost') }}"
  become: false
  vars:
    ansible_become: false

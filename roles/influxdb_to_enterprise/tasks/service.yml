---
# Callers handle a failure.
- name: Query the service of the server
  dbfleet.upgrade.influxdb_info:
    host: "{{ influxdb_to_enterprise_server.host }}"
    port: "{{ influxdb_to_enterprise_server.port }}"
    gather: [service]
    databases: "{{ influxdb_to_enterprise_move.metadata.databases }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_server_connection }}"
  register: __influxdb_to_enterprise_server_service
  failed_when: false
  delegate_to: "{{ influxdb_api_delegate | default('localhost') }}"
  become: false
  vars:
    ansible_become: false

- name: Query the service of each data node
  dbfleet.upgrade.influxdb_info:
    host: "{{ item.host }}"
    port: "{{ item.port }}"
    gather: [service]
    databases: "{{ influxdb_to_enterprise_move.metadata.databases }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_connection }}"
  loop: "{{ influxdb_to_enterprise_move.data_nodes }}"
  register: __influxdb_to_enterprise_services
  failed_when: false
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

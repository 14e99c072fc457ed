---
# With influxdb_to_enterprise_dry_run, nothing is created. Registers __influxdb_to_enterprise_metadata.
- name: Create the server's metadata in the cluster
  dbfleet.upgrade.influxdb_metadata:
    host: "{{ influxdb_to_enterprise_move.data_nodes[0].host }}"
    port: "{{ influxdb_to_enterprise_move.data_nodes[0].port }}"
    metadata: "{{ influxdb_to_enterprise_move.metadata }}"
    replication: "{{ influxdb_to_enterprise_move.copies }}"
    passwords: "{{ influxdb_to_enterprise_passwords | dbfleet.upgrade.fleet('as_dict') }}"
    continuous_queries: "{{ influxdb_to_enterprise_with_queries }}"
    write_limits: "{{ influxdb_to_enterprise_with_limits }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_connection }}"
  check_mode: "{{ influxdb_to_enterprise_dry_run or ansible_check_mode }}"
  register: __influxdb_to_enterprise_metadata
  failed_when: __influxdb_to_enterprise_metadata.msg is defined and not influxdb_to_enterprise_dry_run
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

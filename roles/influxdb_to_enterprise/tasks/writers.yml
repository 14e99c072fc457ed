---
- name: Watch the server
  ansible.builtin.import_tasks: server_writers.yml

- name: Wait until the same clients write to the cluster
  dbfleet.upgrade.influxdb_writers_info:
    data_nodes: "{{ influxdb_to_enterprise_move.data_nodes }}"
    seconds: "{{ influxdb_to_enterprise_watch }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_connection }}"
  register: __influxdb_to_enterprise_cluster_writers
  failed_when: __influxdb_to_enterprise_cluster_writers.msg is defined
  until: __influxdb_to_enterprise_server_writers
    | dbfleet.upgrade.influxdb_to_enterprise('missing_writers', __influxdb_to_enterprise_cluster_writers) | length == 0
  retries: "{{ influxdb_to_enterprise_wait | int // influxdb_to_enterprise_watch | int }}"
  delay: 0
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

---
- name: Inspect the shards and series files
  dbfleet.upgrade.influxdb_shard_info:
    meta_dir: "{{ influxdb_enterprise_node.settings.meta_dir }}"
    data_dir: "{{ influxdb_enterprise_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_enterprise_node.settings.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_enterprise_indexes
  failed_when: false

- name: Record the index findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('index_findings',
      __influxdb_enterprise_indexes, fleet_target_version, __influxdb_enterprise_direction)) }}"

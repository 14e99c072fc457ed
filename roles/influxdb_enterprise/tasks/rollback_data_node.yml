---
# The meta nodes run the old version on the old metadata. Shards that it does not list are moved aside.
- name: Wait until the meta nodes have a leader
  ansible.builtin.include_tasks: query_cluster.yml
  vars:
    influxdb_enterprise_awaited: ""

- name: Require a meta leader
  ansible.builtin.fail:
    msg: "{{ __influxdb_enterprise_cluster.msg }}"
  when: __influxdb_enterprise_cluster.shards is not defined

- name: List the shards of the data node
  dbfleet.upgrade.influxdb_shard_info:
    meta_dir: "{{ influxdb_enterprise_node.settings.meta_dir }}"
    data_dir: "{{ influxdb_enterprise_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_enterprise_node.settings.wal_dir }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_enterprise_shards

- name: Roll back the data node
  ansible.builtin.include_tasks: swap_back.yml
  vars:
    influxdb_enterprise_unreadable: "{{ influxdb_enterprise_added + (influxdb_enterprise_node
      | dbfleet.upgrade.influxdb_enterprise('unknown_shards', __influxdb_enterprise_shards, __influxdb_enterprise_cluster)) }}"

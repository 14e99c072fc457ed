---
- name: Check that the target version responds
  ansible.builtin.include_tasks: require_version.yml
  vars:
    influxdb_legacy_wanted: "{{ fleet_plan_node.to }}"

- name: Create and verify the shard spaces
  vars:
    influxdb_legacy_requested: "{{ influxdb_legacy_node.server.metadata.databases | dbfleet.upgrade.influxdb_legacy('wished',
      influxdb_legacy_shard_spaces | dbfleet.upgrade.fleet('as_dict'), influxdb_legacy_node.settings) }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"
  block:
    - name: Create the shard spaces, the least specific first
      dbfleet.upgrade.influxdb_shard_space:
        database: "{{ item.databases }}"
        name: "{{ item.name }}"
        regex: "{{ item.regex }}"
        retention_policy: "{{ item.retentionPolicy }}"
        shard_duration: "{{ item.shardDuration }}"
        replication_factor: "{{ item.replicationFactor }}"
        split: "{{ item.split }}"
      loop: "{{ influxdb_legacy_requested | dbfleet.upgrade.influxdb_legacy('in_order_of_creation') }}"
      loop_control:
        label: "{{ item.name }} ({{ item.regex }})"

    - name: Read the shard spaces back
      dbfleet.upgrade.influxdb_shard_space_info:
      register: __influxdb_legacy_shown

    - name: Require the planned spaces in the planned order
      ansible.builtin.fail:
        msg: "{{ __influxdb_legacy_differences | join('; ') }}. No point was migrated."
      when: __influxdb_legacy_differences | length > 0
      vars:
        __influxdb_legacy_differences: "{{ influxdb_legacy_requested | dbfleet.upgrade.influxdb_legacy('not_as_wished', __influxdb_legacy_shown.spaces) }}"

---
- name: Find the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_legacy_package }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
    backup_id: "{{ fleet_plan_node.backup_id }}"
  register: __influxdb_legacy_old

- name: Restore the old version
  dbfleet.upgrade.node_swap:
    state: restored
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_legacy_service }}"
    stop_first: true
    preserve: "{{ [] if influxdb_legacy_closed | bool else [influxdb_legacy_config_path] }}"
    rollback_package: "{{ __influxdb_legacy_old | dbfleet.upgrade.fleet('swap_package') }}"
    ready: "{{ influxdb_legacy_own_address | dbfleet.upgrade.influxdb_legacy('ready', fleet_plan_node.to, influxdb_legacy_ready_timeout,
      influxdb_legacy_ca_path) }}"
    rollback_ready: "{{ influxdb_legacy_own_address | dbfleet.upgrade.influxdb_legacy('ready', fleet_plan_node.from, influxdb_legacy_ready_timeout,
      influxdb_legacy_ca_path) }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_legacy_swap

# Shards without a backup keep their markers, and a second attempt would skip them.
- name: Remove the markers of 0.8 from the shards of 0.7
  ansible.builtin.command:
    argv: [find, "{{ influxdb_legacy_node.settings.storage_dir }}/shard_db", -mindepth, "2", -maxdepth, "2", -name, MIGRATED, -type, f, -print, -delete]
  register: __influxdb_legacy_markers
  changed_when: __influxdb_legacy_markers.stdout | length > 0
  when: influxdb_legacy_migrates | bool

- name: Record the rollback result
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.influxdb_legacy('swaps', __influxdb_legacy_swap) }}"

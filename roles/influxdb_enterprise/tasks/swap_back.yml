---
# influxdb_enterprise_unreadable lists the files that the old version would misread.
- name: Restore the old version
  dbfleet.upgrade.node_swap:
    state: restored
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ influxdb_enterprise_node.service.name }}"
    preserve:
      - "{{ influxdb_enterprise_node.config_path }}"
    keep:
      - "{{ influxdb_enterprise_node.settings.meta_dir }}"
    folders: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('folders') }}"
    storage: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('storage', fleet_plan_node.from, fleet_plan_node.to,
      influxdb_enterprise_compaction_guard | bool) or omit }}"
    left_by_new: "{{ influxdb_enterprise_unreadable }}"
    stop_first: "{{ influxdb_enterprise_rewritten }}"
    rollback_package: "{{ __influxdb_enterprise_old | dbfleet.upgrade.fleet('swap_package') }}"
    snapshot: "{{ (influxdb_enterprise_node | dbfleet.upgrade.influxdb('snapshot_option')) if influxdb_uses_snapshot else omit }}"
    ready: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('ready', fleet_plan_node.to, influxdb_enterprise_ready_timeout) }}"
    rollback_ready: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('ready', fleet_plan_node.from, influxdb_enterprise_ready_timeout) }}"
    roll_forward: "{{ hostvars['localhost'].fleet_run.direction == 'rollback' and fleet_rollback == 'auto' }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_enterprise_swap

- name: Record the rollback
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.influxdb_enterprise('swaps', __influxdb_enterprise_swap) }}"

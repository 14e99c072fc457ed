---
- name: Install the version
  dbfleet.upgrade.node_swap:
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ cloudant_db_service }}"
    package: "{{ fleet_new_package | dbfleet.upgrade.fleet('swap_package') }}"
    rollback_package: "{{ (fleet_old_package | dbfleet.upgrade.fleet('swap_package')) if fleet_old_package else omit }}"
    displaced: "{{ fleet_displaced_packages }}"
    preserve: "{{ cloudant_db_preserved }}"
    stop_first: true
    ready: "{{ cloudant_db_here | dbfleet.upgrade.cloudant_db('ready', fleet_plan_node.to, cloudant_db_ready_timeout) }}"
    rollback_ready: "{{ cloudant_db_here | dbfleet.upgrade.cloudant_db('ready', fleet_plan_node.from, cloudant_db_ready_timeout) }}"
    rollback: "{{ fleet_rollback }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __cloudant_db_swap
  check_mode: "{{ cloudant_db_is_trial }}"
  changed_when: __cloudant_db_swap is changed and not cloudant_db_is_trial

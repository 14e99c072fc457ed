---
- name: Find the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ cloudant_lb_package }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
    backup_id: "{{ fleet_plan_node.backup_id }}"
  register: __cloudant_lb_old

- name: Restore the old version
  dbfleet.upgrade.node_swap:
    state: restored
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ cloudant_lb_service }}"
    stop_first: true
    rollback_package: "{{ __cloudant_lb_old | dbfleet.upgrade.fleet('swap_package') }}"
    preserve: "{{ cloudant_lb_config_files }}"
    ready:
      url: "{{ cloudant_lb_endpoint.url }}"
      ca_path: "{{ cloudant_lb_ca_path or omit }}"
      timeout: "{{ cloudant_lb_ready_timeout }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __cloudant_lb_swap

- name: Record the result of the rollback
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.cloudant_lb('swaps', __cloudant_lb_swap) }}"

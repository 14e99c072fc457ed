---
- name: Install the version
  dbfleet.upgrade.node_swap:
    id: "{{ fleet_plan_node.backup_id }}"
    state_dir: "{{ fleet_state_dir }}"
    service: "{{ cloudant_lb_service }}"
    stop_first: true
    package: "{{ fleet_new_package | dbfleet.upgrade.fleet('swap_package') }}"
    rollback_package: "{{ (fleet_old_package | dbfleet.upgrade.fleet('swap_package')) if fleet_old_package else omit }}"
    displaced: "{{ fleet_displaced_packages }}"
    preserve: "{{ cloudant_lb_config_files }}"
    ready:
      url: "{{ cloudant_lb_endpoint.url }}"
      ca_path: "{{ cloudant_lb_ca_path or omit }}"
      timeout: "{{ cloudant_lb_ready_timeout }}"
    rollback: "{{ fleet_rollback }}"
    stall_timeout: "{{ fleet_swap_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __cloudant_lb_swap

- name: Record the result of the installation
  ansible.builtin.set_fact:
    fleet_swap: "{{ __cloudant_lb_swap }}"
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves, down for {{ __cloudant_lb_swap | dbfleet.upgrade.cloudant_lb('downtime') }}"

- name: Require that the new version started
  ansible.builtin.fail:
    msg: "{{ fleet_swap.error }}"
  when: fleet_swap.outcome not in ['swapped', 'unchanged']

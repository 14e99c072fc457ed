---
- name: Collect the node's settings
  ansible.builtin.import_tasks: settings.yml

- name: Validate fleet_accept
  dbfleet.upgrade.fleet_step: {step: fleet.check_accept}
  any_errors_fatal: true

- name: Start the run
  ansible.builtin.import_tasks: start.yml

- name: Look for the host's servers
  ignore_unreachable: true
  block:
    - name: Identify the products
      dbfleet.upgrade.fleet_step: {step: fleet.list_servers}

  rescue:
    - name: Record why the node could not be inspected
      dbfleet.upgrade.fleet_step: {step: fleet.record_inspection_failure}

- name: Inspect each server
  ansible.builtin.include_tasks: server_status.yml
  loop: "{{ __fleet_servers_turns }}"
  loop_control:
    loop_var: __fleet_turn

- name: Show and save the status
  dbfleet.upgrade.fleet_step: {step: fleet.report_status}
  register: __fleet_status
  run_once: true

- name: With fleet_status_strict, fail a node that is unhealthy or has drifted
  dbfleet.upgrade.fleet_step: {step: fleet.require_healthy}

- name: Group the nodes by their remaining hops
  ansible.builtin.group_by:
    key: fleet_hop_{{ item | regex_replace('[^0-9a-z]', '_') }}
  loop: "{{ __fleet_status.hops[inventory_hostname] }}"
  changed_when: false

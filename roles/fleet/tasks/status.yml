---
- name: Collect the node's settings
  ansible.builtin.import_tasks: settings.yml

- name: Validate fleet_accept
  dbfleet.upgrade.fleet_step: {step: fleet.check_accept}
  any_errors_fatal: true

- name: Start the run
  ansible.builtin.import_tasks: start.yml

- name: Inspect the node
  ignore_unreachable: true
  block:
    - name: Read the state directory, and identify the product
      dbfleet.upgrade.fleet_step: {step: fleet.read_state}

    - name: Detect the installation, without waiting for a change in progress
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: detect
      when: fleet_role | length > 0
      vars:
        fleet_swap_timeout: 0

    - name: Check what the next start needs
      dbfleet.upgrade.fleet_step: {step: fleet.check_start}

  rescue:
    - name: Record why the node could not be inspected
      dbfleet.upgrade.fleet_step: {step: fleet.record_inspection_failure}

- name: Record the node's status
  dbfleet.upgrade.fleet_step: {step: fleet.record_status}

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

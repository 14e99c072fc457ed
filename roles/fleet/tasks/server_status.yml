---
- name: Inspect the server
  ignore_unreachable: true
  block:
    - name: Read the state directory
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
    - name: Record why the server could not be inspected
      dbfleet.upgrade.fleet_step: {step: fleet.record_inspection_failure}

- name: Record the server's status
  dbfleet.upgrade.fleet_step: {step: fleet.record_status}

---
- name: Remove the report of an earlier run
  dbfleet.upgrade.fleet_step: {step: fleet.discard_report}
  run_once: true

- name: Validate and collect the node's settings
  block:
    # An import would validate the variables even if tags skip this playbook.
    - name: Collect the node's settings
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: settings
      # In groups, because Ansible keeps a copy of the argument spec for each host until all have validated it.
      # The memory is never returned, and makes every later fork slower.
      loop:
        - "{{ ansible_play_hosts_all.index(inventory_hostname) // 25 + 1 }}"
      loop_control:
        loop_var: __fleet_settings_group

  rescue:
    - name: Record why the settings are not valid
      dbfleet.upgrade.fleet_step: {step: fleet.record_settings_failure}

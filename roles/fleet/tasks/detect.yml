---
- name: Detect and check
  block:
    - name: Connect, and identify the machine and its product
      dbfleet.upgrade.fleet_step: {step: fleet.connect}

    - name: Skip a node that is unreachable or locked by another run
      ansible.builtin.include_tasks: unavailable.yml
      when: fleet_unreachable | length > 0 or fleet_findings | length > 0

    - name: Detect the installation
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: detect

    - name: Run the path's checks
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: preflight
        rolespec_validate: false

    # One condition for all, because even a skipped task costs a process for each host.
    - name: Check the hooks, the peers and the full backup, and run the preflight hook
      ansible.builtin.include_tasks: optional_checks.yml
      when: fleet_hook_files | length > 0 or fleet_preflight_tasks | length > 0 or fleet_peers | length > 0 or __fleet_backs_up

  rescue:
    - name: Report the check that could not run
      dbfleet.upgrade.fleet_step: {step: fleet.record_inspection_failure}

- name: Show the result of the checks
  dbfleet.upgrade.fleet_step: {step: fleet.finish_preflight}

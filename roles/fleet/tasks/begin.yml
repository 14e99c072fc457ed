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

  rescue:
    - name: Record why the settings are not valid
      dbfleet.upgrade.fleet_step: {step: fleet.record_settings_failure}

---
# A package URL may hold credentials. Input errors appear in the report.
- name: Select the hosts, validate their settings and read the packages
  dbfleet.upgrade.fleet_step: {step: fleet.start_run}
  no_log: true
  run_once: true
  delegate_to: localhost
  delegate_facts: true
  vars:
    __fleet_matched: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default(fleet_group | default('all'))) }}"

---
- name: Collect the settings and reset the results
  dbfleet.upgrade.fleet_step: {step: fleet.collect_settings}
  no_log: "{{ [fleet_package, fleet_rollback_package] | string is search('://[^ ]*[@?]') }}"
  vars:
    __fleet_package_version: from-package

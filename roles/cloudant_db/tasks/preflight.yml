---
- name: Check the cluster, load balancers, configuration and packages
  dbfleet.upgrade.fleet_step: {step: cloudant_db.preflight}
  no_log: true  # the configuration and the log hold credentials
  check_mode: false  # weatherreport and the other commands only read
  changed_when: false

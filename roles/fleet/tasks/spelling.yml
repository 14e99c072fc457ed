---
- name: Warn about misspelled variables
  dbfleet.upgrade.fleet_step: {step: fleet.check_spelling}
  run_once: true

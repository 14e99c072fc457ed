---
- name: Require a healthy cluster, copy the configuration and unit files, and record members, _security and disk formats
  dbfleet.upgrade.fleet_step: {step: cloudant_db.back_up}

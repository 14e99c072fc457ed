---
- name: Require a healthy cluster, and copy the configuration and unit files
  dbfleet.upgrade.fleet_step: {step: cloudant_db.back_up_files}

- name: Record members, _security and disk formats
  dbfleet.upgrade.fleet_step: {step: cloudant_db.record_cluster}

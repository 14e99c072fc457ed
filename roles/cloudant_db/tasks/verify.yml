---
- name: Require that the target version serves
  dbfleet.upgrade.fleet_step: {step: cloudant_db.verify}

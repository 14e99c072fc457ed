---
- name: Stage the packages or the installer, and run the installation in check mode
  dbfleet.upgrade.fleet_step: {step: cloudant_db.stage}

---
# Only a downgrade gets here. A rollback of our own upgrade has its package on the node.
- name: Stage both packages, and try the old version on a clone of the databases
  dbfleet.upgrade.fleet_step: {step: cloudant_db.stage_downgrade}

---
- name: Read the migration state, query both clusters and select the databases
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.detect}

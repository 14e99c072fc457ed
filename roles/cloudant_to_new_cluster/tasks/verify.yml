---
- name: Check that the cluster in use responds
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.verify}

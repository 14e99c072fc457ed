---
- name: Compare the databases
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.compare_databases}

- name: Copy missing documents, and record the verified databases
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.assess_comparison}

- name: Fail if the clusters differ or were not fully compared
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.require_verified}

---
- name: Record the batch as finished
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.finish_batch}

- name: Remove the replication documents
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.remove_replications}

---
- name: Record the batch, and remove the validation exemptions of an interrupted run
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.begin_batch}

- name: Replicate the smallest database
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.replicate_smallest}

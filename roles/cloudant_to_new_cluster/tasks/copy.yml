---
- name: Replicate the pending databases
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.replicate_pending}

- name: Fail if the new cluster rejected documents
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.require_no_rejections}

- name: Copy security objects, limits and local documents
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.copy_metadata}

- name: Build the views of both clusters
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.build_views}

- name: Check that writes to the old cluster have stopped
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.require_no_writes}

---
- name: Resolve the node's address
  dbfleet.upgrade.fleet_step: {step: cloudant_db.resolve_address}

- name: Check whether the node may be in maintenance mode
  dbfleet.upgrade.fleet_step: {step: cloudant_db.find_stranded}

- name: Return the node to service
  when: cloudant_db_stranded | length > 0
  block:
    - name: Require consent to skip the comparison, and wait until the node has caught up
      dbfleet.upgrade.fleet_step: {step: cloudant_db.await_sync}

    - name: Disable maintenance mode, through a peer if there is one
      dbfleet.upgrade.fleet_step: {step: cloudant_db.release_stranded}

    - name: Report the recovery
      dbfleet.upgrade.fleet_step: {step: cloudant_db.report_recovery}
  rescue:
    - name: Report the failed recovery
      dbfleet.upgrade.fleet_step: {step: cloudant_db.report_failed_recovery}

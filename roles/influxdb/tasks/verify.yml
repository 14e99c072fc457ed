---
- name: Check the version, and compare the service with the baseline
  dbfleet.upgrade.fleet_step: {step: influxdb.verify_service}

- name: Verify the data against the snapshot
  dbfleet.upgrade.fleet_step: {step: influxdb.verify_data}

- name: Fail unless the data is verified
  dbfleet.upgrade.fleet_step: {step: influxdb.require_verified}
  when: fleet_plan_node.state == 'upgrade'

- name: Backfill the intervals that continuous queries have missed
  dbfleet.upgrade.fleet_step: {step: influxdb.make_up_queries}

---
- name: Check the version, and compare the service with the baseline and the data with the snapshot
  dbfleet.upgrade.fleet_step: {step: influxdb.verify}

- name: Wait for writers to resend, and backfill what continuous queries have missed
  dbfleet.upgrade.fleet_step: {step: influxdb.make_up_queries}

---
- name: Check the version, and compare the service and its clients with the baseline
  dbfleet.upgrade.fleet_step: {step: influxdb2.verify_service}

- name: Verify the data and the metadata against the snapshot
  dbfleet.upgrade.fleet_step: {step: influxdb2.verify_data}

- name: Wait for writers to resend, and bring the scheduled work up to date
  dbfleet.upgrade.fleet_step: {step: influxdb2.make_up_tasks}

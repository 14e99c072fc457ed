---
- name: Locate the rollback package, and record the service and the data
  dbfleet.upgrade.fleet_step: {step: influxdb.prepare_rollback}

- name: Restore the old version
  dbfleet.upgrade.fleet_step: {step: influxdb.restore}

- name: Verify the old version
  ansible.builtin.include_tasks: verify.yml

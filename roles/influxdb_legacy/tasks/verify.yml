---
- name: Check that the target version responds, and that all 0.7 shards are migrated
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.verify_version}

- name: Verify the data and the service
  ansible.builtin.include_tasks: compare.yml
  when: fleet_plan_node.state == 'upgrade'

- name: Store the verification record, and remove the upgrade marker
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.record_verified}
  when: fleet_plan_node.state == 'upgrade'

- name: Remove or measure the old shards
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.clean_up}

---
- name: Record the service, and mark the change as unfinished
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.prepare_rollback}

- name: Require all members to roll back, before any of them stops
  dbfleet.upgrade.fleet_step: {step: fleet.wait_for_cluster}
  vars:
    fleet_step: rollback begun

- name: Stop every node of the cluster
  ansible.builtin.include_tasks: stop.yml
  when: influxdb_legacy_procedure.stops

- name: Restore the old version, its data and its configuration
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.restore}

- name: Start a node whose swap never began
  ansible.builtin.include_tasks: restart.yml
  when: influxdb_legacy_restarts

- name: Record the rollback result
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.record_restored}

- name: Require all members to be rolled back, and the old version to respond
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.verify_old_version}

- name: Verify the data and the service
  ansible.builtin.include_tasks: compare.yml

- name: Remove the upgrade marker and the verification record
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.finish_rollback}

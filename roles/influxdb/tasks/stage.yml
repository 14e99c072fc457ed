---
- name: Stage the target and rollback packages
  dbfleet.upgrade.fleet_step: {step: influxdb.stage_packages}

- name: Start the old version if a newer one was installed over raft.db
  dbfleet.upgrade.fleet_step: {step: influxdb.start_old_version}
  when: influxdb_node.installed_over_raft | length > 0

- name: Prepare a change that has not begun
  when: influxdb_node.resume is none
  block:
    - name: Stage the new configuration
      dbfleet.upgrade.fleet_step: {step: influxdb.stage_config}

    - name: Test that the version starts with the configuration
      dbfleet.upgrade.fleet_step: {step: influxdb.test_start}

    - name: Stage influx_tsm, and rehearse the conversion of b1 and bz1 shards
      dbfleet.upgrade.fleet_step: {step: influxdb.stage_converter}
      when: influxdb_convert_shards | bool and influxdb_node.shards.b1 | length > 0

    - name: Try the restart on a clone, and compare it with the live server
      dbfleet.upgrade.fleet_step: {step: influxdb.try_restart}
      when: influxdb_tries

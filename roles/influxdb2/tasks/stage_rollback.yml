---
# With the old version already back, only its snapshot is left to restore.
- name: Try the old version before the node changes
  when: fleet_recovery.unfinished | default(none) is none
  block:
    - name: Locate the rollback package, and test it with the configuration
      dbfleet.upgrade.fleet_step: {step: influxdb2.stage_old_version}

    - name: Try the restart on a clone, and compare it with the live server
      dbfleet.upgrade.fleet_step: {step: influxdb2.try_restart}
      when: influxdb_tries

    - name: Save the problems that predate the rollback
      dbfleet.upgrade.fleet_step: {step: influxdb2.save_known_problems}

---
- name: Run the trial
  check_mode: "{{ ansible_check_mode or fleet_plan_only | bool }}"
  block:
    - name: Lock a node that can be rehearsed
      dbfleet.upgrade.fleet_step: {step: influxdb_rehearse.lock}

    - name: Run the trial and remove it
      block:
        - name: Check memory and disk space, and stage the package and the configuration
          dbfleet.upgrade.fleet_step: {step: influxdb_rehearse.stage}

        - name: Try the restart on a clone, and compare it with the live server
          dbfleet.upgrade.fleet_step: {step: influxdb_rehearse.try_restart}

      always:
        - name: Remove the trial
          dbfleet.upgrade.fleet_step: {step: influxdb_rehearse.clean_up}

  always:
    - name: Unlock the node
      dbfleet.upgrade.fleet_step: {step: fleet.unlock}

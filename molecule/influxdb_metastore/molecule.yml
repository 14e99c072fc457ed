---
# Upgrades a node from 0.11.1 to 1.4.3, with authentication on and a data directory recorded from a real server.
ansible:
  env:
    LAB_UP: --nodes 1 --version 0.11.1 --data recorded --auth
    LAB_PACKAGES: influxdb
provisioner:
  inventory:
    group_vars:
      all:
        fleet_target_version: "1.4.3"
        fleet_package:
          file: "{{ lab_packages }}/influxdb_1.4.3_amd64.deb"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
scenario:
  test_sequence:
    - create
    - converge
    - idempotence
    - verify
    - destroy

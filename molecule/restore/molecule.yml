---
# Backs up and upgrades a node, destroys its data, configuration and state directory, and restores it.
ansible:
  env:
    LAB_UP: --nodes 1 --auth --data production
provisioner:
  inventory:
    group_vars:
      all:
        fleet_target_version: "1.4.3"
        fleet_package:
          file: "{{ lab_packages }}/influxdb_1.4.3_amd64.deb"
        fleet_backup_dir: /mnt/backups
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, destroy]

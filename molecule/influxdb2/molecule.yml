---
# Upgrades two nodes to 2.9.1 while clients write: influx1 from 2.7.12 (deb), and old1 from 1.8.10 with authentication (rpm).
ansible:
  env:
    LAB_UP: --product influxdb2 --data production and --version 1.8.10 --image rhel8 --auth --data production --prefix old
provisioner:
  inventory:
    group_vars:
      all:
        # The lab's inventories add influxdb_token, influxdb_admin_user and influxdb_admin_password.
        influxdb_org: lab
        # The simulator of 2.x has no Flux, so the trial verifies no task.
        fleet_accept: [continuous-queries, passwords-short]
        fleet_target_version: "2.9.1"
        fleet_package:
          deb:
            file: "{{ lab_packages }}/influxdb2_2.9.1-1_amd64.deb"
          rpm:
            file: "{{ lab_packages }}/influxdb2-2.9.1-1.x86_64.rpm"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"

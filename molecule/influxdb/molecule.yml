---
# Upgrades three nodes (the last uses rpm) from 1.3.9 to 1.4.3, with data, users, grants, policies, a continuous query and a subscription.
ansible:
  env:
    LAB_UP: --mix debian12=2,rhel8=1 --data production
provisioner:
  inventory:
    group_vars:
      all:
        fleet_target_version: "1.4.3"
        fleet_package:
          deb:
            file: "{{ lab_packages }}/influxdb_1.4.3_amd64.deb"
          rpm:
            file: "{{ lab_packages }}/influxdb-1.4.3.x86_64.rpm"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"

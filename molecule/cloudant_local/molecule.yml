---
# Upgrades three database nodes and two load balancers from Cloudant Local 1.0.0.5 to 1.1.0, without traffic.
ansible:
  env:
    LAB_UP: --product cloudant --nodes 3 --balancers 2
provisioner:
  inventory:
    group_vars:
      all:
        fleet_target_version: "1.1.0"
        fleet_package:
          file: "{{ lab_packages }}/cloudant-1.1.0-984-debian12-x86_64.bin"
        fleet_accept: [one-way, package-unproved]
        cloudant_db_traffic_is_off: true
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
verifier:
  options:
    hosts: ansible://cloudant_db,cloudant_lb

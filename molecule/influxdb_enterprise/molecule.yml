---
# Rolling upgrade of InfluxDB Cluster from 1.1.2 to 1.2.0: three meta nodes, and two data nodes with data behind a balancer.
ansible:
  env:
    LAB_UP: --product influxdb-data --nodes 2 --balancers 1
provisioner:
  inventory:
    group_vars:
      all:
        fleet_target_version: "1.2.0"
        fleet_package:
          file: "{{ lab_packages }}/{{ influxdb_enterprise_package }}_1.2.0_amd64.deb"
        fleet_rollback_package:
          file: "{{ lab_packages }}/{{ influxdb_enterprise_package }}_1.1.2_amd64.deb"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
verifier:
  options:
    hosts: ansible://influxdb_enterprise

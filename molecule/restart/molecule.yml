---
# Restarts an InfluxDB server for a changed setting. The second run leaves it alone.
ansible:
  env:
    LAB_UP: --nodes 1 --quick
    LAB_PACKAGES: influxdb
provisioner:
  inventory:
    group_vars:
      all:
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
scenario:
  test_sequence:
    - create
    - prepare
    - converge
    - idempotence
    - verify
    - destroy

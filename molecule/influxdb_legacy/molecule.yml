---
# Upgrades a two-node cluster and a standalone node from 0.7.3 to 0.8.3, each with data and continuous writes.
ansible:
  env:
    LAB_UP: --product influxdb_legacy --nodes 3 --cluster one,one,solo
provisioner:
  inventory:
    group_vars:
      influxdb_legacy:
        fleet_target_version: "0.8.3"
        fleet_canary: 0
        fleet_package:
          file: "{{ lab_packages }}/influxdb_0.8.3_amd64.deb"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
        # An administrator whose password occurs in no other text.
        influxdb_legacy_admin_user: fleet
        influxdb_legacy_admin_password: lab-fleet-pw
        fleet_accept: [shard-space-lengths]  # the tests tell the spaces apart by their durations
        # The other databases get the equivalent of [sharding].
        influxdb_legacy_shard_spaces:
          metrics:
            - {name: written, regex: "/^written by/", shardDuration: 1d}
            - {name: capitals, regex: "/^[A-Z].*/", shardDuration: 30d}
            - {name: rest, regex: "/.*/"}
verifier:
  options:
    hosts: ansible://influxdb_legacy

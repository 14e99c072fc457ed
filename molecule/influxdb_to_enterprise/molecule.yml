---
# Migrates a 1.8.10 server to a cluster of two data nodes, while a client writes: to the server, then to both, then to the cluster.
# Before that, the server joins the cluster and is rolled back (join.yml).
ansible:
  env:
    LAB_UP: --version 1.8.10 --auth --prefix old and --product influxdb-data --version 1.2.0 --nodes 2 --data none
provisioner:
  inventory:
    group_vars:
      all:
        influxdb_to_enterprise_passwords: {admin: of-the-admin, reader: of-the-reader, writer: of-the-writer, we ird: odd}
        # The simulator has no authentication, and the lab's data has a subscription.
        fleet_accept: [access-anonymous, access-network, subscriptions]
        influxdb_to_enterprise_watch: 2
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"

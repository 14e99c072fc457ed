---
argument_specs:
  main:
    short_description: Remove the backups, snapshots and packages of verified changes
    description:
      - Runs M(dbfleet.upgrade.node_cleanup), unless a host of the same cluster in the play is unreachable or still needs its backups.
      - Reads C(fleet_state_dir), C(fleet_product), C(fleet_cluster) and C(fleet_accept) as P(dbfleet.upgrade.fleet#role) does.
    author: dbfleet contributors
    options:
      cleanup_remove_newer_data:
        description: Also remove the data that a rollback moved aside. It may exist nowhere else.
        type: bool
        default: false
      cleanup_data_dirs:
        description: Live data directories to look beside, in addition to those that the changes recorded.
        type: list
        elements: path
        default: []
